<?php
// Readers of one page through Laravel's cache, a process each. Started by ../pools.py: fill.php PORT READERS SECONDS
error_reporting(E_ALL & ~E_DEPRECATED);
require 'Illuminate/Redis/autoload.php';
require 'Illuminate/Cache/autoload.php';

[$port, $readers, $seconds] = array_map('intval', array_slice($argv, 1));
for ($i = 0; $i < $readers; ++$i) {
    if (pcntl_fork() !== 0) continue;
    $redis = new Illuminate\Redis\RedisManager(null, 'phpredis', ['default' => ['host' => '127.0.0.1', 'port' => $port, 'database' => 1]]);
    $cache = new Illuminate\Cache\Repository(new Illuminate\Cache\RedisStore($redis));
    for ($end = microtime(true) + $seconds; microtime(true) < $end;) {
        usleep(random_int(0, 200000));
        $cache->remember('page', 1, function () {
            echo 'fill ' . microtime(true) . "\n";
            usleep(200000);
            return 'page';
        });
    }
    exit(0);
}
while (pcntl_wait($status) > 0);
