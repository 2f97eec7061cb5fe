<?php
// phpredis's cluster client as map_changes_test.py drives it: client.php PORT KEYS. It reads a word
// a line, and answers each with a line of numbers.

$cluster = new RedisCluster(null, ["127.0.0.1:$argv[1]"], 20, 20);
echo count($cluster->_masters()), "\n";
while (($word = fgets(STDIN)) !== false) {
    if (trim($word) === 'get') {
        $found = 0;
        for ($i = 0; $i < $argv[2]; $i++) {
            $found += $cluster->get("key:$i") === 'v' ? 1 : 0;
        }
        echo $found, ' ', count($cluster->_masters()), "\n";
        continue;
    }
    $keys = [];
    foreach ($cluster->_masters() as $master) {
        $cursor = null;
        do {
            array_push($keys, ...($cluster->scan($cursor, $master, '*', 100) ?: []));
        } while ($cursor);
    }
    echo count(array_unique($keys)), ' ', count($keys), "\n";
}
