<?php
// The site of applications.py. Each request names the port of its object cache.
define('DB_NAME', 'wordpress');
define('DB_USER', 'root');
define('DB_PASSWORD', '');
define('DB_HOST', 'localhost:' . getenv('DB_SOCKET'));
define('WP_HOME', 'http://127.0.0.1:' . getenv('SITE_PORT'));
define('WP_SITEURL', WP_HOME);
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
define('WP_REDIS_PORT', (int) ($_SERVER['HTTP_CACHE_PORT'] ?? getenv('CACHE_PORT')));
define('WP_REDIS_DISABLED', WP_REDIS_PORT === 0);
// A slow flush is to be timed, not cut off after the default of one second.
define('WP_REDIS_READ_TIMEOUT', PHP_SAPI === 'cli' ? 30 : 1);
$table_prefix = 'wp_';
defined('ABSPATH') || define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
