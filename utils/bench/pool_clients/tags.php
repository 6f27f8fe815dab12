<?php
// Symfony's tag-aware cache. Started by ../pools.py: tags.php PORT put|count COUNT
// It counts the items that could be saved, and are gone once their tag is invalidated.
error_reporting(E_ALL & ~E_DEPRECATED);
require 'Symfony/Component/Cache/autoload.php';

[, $port, $step, $count] = $argv;
$cache = new Symfony\Component\Cache\Adapter\RedisTagAwareAdapter(
    Symfony\Component\Cache\Adapter\RedisAdapter::createConnection("redis://127.0.0.1:$port/2"), 'shop');
$save = fn (string $key) => $cache->save($cache->getItem($key)->set(str_repeat('x', 500))->tag('posts')->expiresAfter(3600));
$keys = array_map(fn ($number) => "post$number", range(1, (int) $count));
if ($step === 'put') exit(count(array_filter($keys, $save)) === count($keys) ? 0 : "warning: it refuses to save\n");
$works = $save('last') && $cache->invalidateTags(['posts']);
echo 'found ', $works ? count(array_filter($keys, fn ($key) => !$cache->hasItem($key))) : 0, "\n";
