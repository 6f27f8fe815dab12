# sidekiq.rb PORT NAME COUNT: so many jobs go through a Sidekiq whose keys begin with that name. Started by standalone.py.
require "sidekiq"

if $PROGRAM_NAME == __FILE__
  ENV["JOBS_PORT"], ENV["JOBS_NAME"], count = ARGV
end
SERVER = { url: "redis://127.0.0.1:#{ENV.fetch("JOBS_PORT")}/0", namespace: ENV.fetch("JOBS_NAME") }.freeze
Sidekiq.logger.level = Logger::ERROR
Redis.silence_deprecations = true
Sidekiq.configure_client { |config| config.redis = SERVER.dup }
Sidekiq.configure_server do |config|
  config.redis = SERVER.dup
end

class Job
  include Sidekiq::Worker
  def perform(is_last) = is_last && Sidekiq.redis { |r| r.rpush("done", 1) }
end

if $PROGRAM_NAME == __FILE__
  worker = spawn("sidekiq", "--require", File.expand_path(__FILE__), "--concurrency", "10", chdir: __dir__, out: $stderr)
  begin
    Integer(count).downto(1) { |left| Job.perform_async(left == 1) }
    Sidekiq.redis { |r| r.blpop("done", timeout: 120) } or raise "the jobs were not done"
  ensure
    Process.kill("KILL", worker)
    Process.wait(worker)
  end
end
