# writer.rb PORT...: the same as writer.py, with redis-rb.
require "redis"

$stdout.sync = true
sentinels = ARGV.map { |port| { host: "127.0.0.1", port: port.to_i } }
master = Redis.new(url: "redis://mymaster", sentinels: sentinels, role: :master, timeout: 0.5)
$stdin.each_line do |line|
  master.set("redis-rb", line.strip)
  puts master.info("server")["tcp_port"]
rescue Redis::BaseError
  sleep 0.02
  retry
end
