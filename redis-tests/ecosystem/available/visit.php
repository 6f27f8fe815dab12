<?php
// visit.php HOST PORT [SESSION]: one visit, with PHP's own sessions in the server. Prints the session and its visits.
ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://$argv[1]:$argv[2]");
ini_set('session.use_cookies', '0');
if (isset($argv[3])) session_id($argv[3]);
session_start();
$_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
session_write_close();
echo session_id(), ' ', $_SESSION['visits'], "\n";
