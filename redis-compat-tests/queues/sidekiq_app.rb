# Sidekiq, unmodified, as a worker or a producer of queues_test.py.
require 'sidekiq'
require 'sidekiq/api'

Redis.silence_deprecations = true # Debian's Sidekiq is older than its redis-rb.
$stdout.sync = true

def note(line)
  File.write('ledger', "#{line}\n", mode: 'a')
end

class Job
  include Sidekiq::Worker
  sidekiq_options queue: 'jobs'

  def perform(number)
    note("held #{number}") if File.exist?('hold')
    sleep 0.02 while File.exist?('hold')
    sleep 0.002
    note("done #{number}")
  end
end

def produce(line)
  return puts(Sidekiq::ProcessSet.new.size) if line == 'workers'
  return puts(Sidekiq::Stats.new.then { _1.enqueued + _1.retry_size }) if line == 'unfinished'

  begin
    Job.perform_async(Integer(line))
    note("acknowledged #{line}")
  rescue Redis::BaseError => e
    note("refused #{line} #{e.message}")
  end
end

unless Sidekiq.server?
  role, port = ARGV
  ENV['REDIS_URL'] = "redis://127.0.0.1:#{port}"
  exec('/usr/bin/sidekiq', '-r', __FILE__, *%w[-c 1 -q urgent -q jobs]) if role == 'work'
  $stdin.each_line(chomp: true) { produce(_1) }
end
