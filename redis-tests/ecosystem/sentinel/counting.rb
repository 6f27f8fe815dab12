# redis-rb and Sidekiq for sentinel_clients_test.py. The Sidekiq process loads this file for its job.
require "sidekiq"

Redis.silence_deprecations = true
sentinels = ENV.fetch("TORC_TEST_PORTS").split(",").map { |port| { host: "127.0.0.1", port: Integer(port) } }
primary = { url: "redis://cache", sentinels: sentinels, role: :master }
authority = ENV["TORC_TEST_AUTHORITY"]
primary.update(ssl: true, ssl_params: { ca_file: authority, verify_hostname: false }) if authority
Sidekiq.logger.level = Logger::FATAL
Sidekiq.redis = primary.dup

class Count
  include Sidekiq::Worker
  def perform = Sidekiq.redis { |redis| redis.incr("count:sidekiq") }
end

if $PROGRAM_NAME == __FILE__
  redis = Redis.new(primary)
  6000.times do
    sleep 0.1 # the pace of the load
    redis.incr("count:redis-rb")
    Count.perform_async
  rescue Redis::BaseConnectionError
    next
  end
end
