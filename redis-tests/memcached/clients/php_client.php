<?php
// php_client.php write|read ADDRESS...: php-memcached in both protocols.
function expect($found, $wanted) {
    if ($found !== $wanted) throw new Exception(substr(var_export([$found, $wanted], true), 0, 400));
}

foreach ([false, true] as $binary) {
    $client = new Memcached();
    $client->setOptions([Memcached::OPT_BINARY_PROTOCOL => $binary, Memcached::OPT_PREFIX_KEY => "php$binary:",
                         Memcached::OPT_DISTRIBUTION => Memcached::DISTRIBUTION_CONSISTENT]);
    $client->addServers(array_map(fn($address) => explode(":", $address), array_slice($argv, 2)));
    $values = ["text" => "é", "number" => 7, "float" => 2.5, "array" => ["list" => [1, true]], "large" => str_repeat("x", 500000)];
    if ($argv[1] == "write") expect($client->setMulti($values, 1000), true);
    expect($client->getMulti(array_keys($values), Memcached::GET_PRESERVE_ORDER), $values);
    $cas = $client->get("text", null, Memcached::GET_EXTENDED)["cas"];
    expect([$client->cas($cas, "text", "é"), $client->cas($cas, "text", "late")], [true, false]);
    expect($client->getResultCode(), Memcached::RES_DATA_EXISTS);
    expect([$client->increment("number", 2), $client->decrement("number", 2)], [9, 7]);
    expect([$client->add("text", ""), $client->touch("text", 2000), $client->get("none")], [false, true, false]);
    expect(count($client->getStats()), $argc - 2);
}
