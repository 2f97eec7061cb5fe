<?php
// Laravel's queue and cache tags, unmodified, as a worker or a producer of queues_test.py. With each
// job the producer puts a tagged entry into the cache.
declare(strict_types=1);

require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Events/autoload.php';
require 'Illuminate/Queue/autoload.php';

use Illuminate\Cache\RedisStore;
use Illuminate\Cache\Repository;
use Illuminate\Contracts\Debug\ExceptionHandler;
use Illuminate\Events\Dispatcher;
use Illuminate\Queue\Capsule\Manager;
use Illuminate\Queue\Worker;
use Illuminate\Queue\WorkerOptions;
use Illuminate\Redis\RedisManager;

function note(string $line): void
{
    file_put_contents('ledger', "$line\n", FILE_APPEND);
}

class Job
{
    public function fire($job, int $number): void
    {
        note("done $number");
        $job->delete();
    }
}

class Reporter implements ExceptionHandler
{
    public function report(Throwable $e) { fwrite(STDERR, "$e\n"); }
    public function shouldReport(Throwable $e) { return true; }
    public function render($request, Throwable $e) {}
    public function renderForConsole($output, Throwable $e) {}
}

function produce(Manager $queue, RedisManager $redis): void
{
    $cache = new Repository(new RedisStore($redis, 'cache'));
    $tagged = $cache->tags(['jobs', 'numbers']);
    $client = $redis->connection()->client();
    $keys = [];  // of the acknowledged entries, by number
    while (($line = fgets(STDIN)) !== false) {
        $line = trim($line);
        if ($line === 'unfinished') {
            echo $queue->getConnection()->size(), "\n";
        } elseif ($line === 'tagged') {
            echo count(array_filter(array_keys($keys), fn ($n) => $tagged->get("$n") === "v$n")), "\n";
        } elseif ($line === 'left after a flush') {
            $tagged->flush();
            echo count(array_filter($keys, [$cache, 'has'])), "\n";
        } else {
            // phpredis does not throw on NOQUORUM, and Laravel ignores the false that it returns.
            $client->clearLastError();
            $tagged->put($line, "v$line", 1000);
            $queue->getConnection()->push(Job::class, (int) $line);
            $error = $client->getLastError();
            if ($error === null) {
                $keys[$line] = $tagged->taggedItemKey($line);
            }
            note($error === null ? "acknowledged $line" : "refused $line $error");
        }
    }
}

[, $role, $port] = $argv;
$redis = new RedisManager(null, 'phpredis', ['default' => ['host' => '127.0.0.1', 'port' => $port]]);
$queue = new Manager();
$queue->getContainer()->instance('redis', $redis);
$queue->addConnection(['driver' => 'redis', 'queue' => 'jobs', 'block_for' => 1]);

if ($role === 'work') {
    $worker = new Worker($queue->getQueueManager(), new Dispatcher(), new Reporter(), fn () => false);
    exit($worker->daemon('default', 'jobs', new WorkerOptions(sleep: 0, maxTries: 0)));
}
produce($queue, $redis);
