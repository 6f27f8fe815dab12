# Sidekiq's jobs. Started by ../pools.py: jobs.rb PORT put COUNT, or jobs.rb PORT count
require "sidekiq"
require "sidekiq/api"

Redis.silence_deprecations = true
url = "redis://127.0.0.1:#{ENV["PORT"] ||= ARGV[0]}/0"
Sidekiq.configure_client { |config| config.redis = { url: url } }
Sidekiq.configure_server { |config| config.redis = { url: url } }

class Mail
  include Sidekiq::Worker
  def perform(number, _text) = Sidekiq.redis { |redis| redis.sadd("mails sent", number) }
end

if $PROGRAM_NAME == __FILE__ && ARGV[1] == "put"
  Integer(ARGV[2]).times { |number| Mail.perform_async(number, "x" * 500) }
elsif $PROGRAM_NAME == __FILE__
  worker = spawn("sidekiq", "--require", File.expand_path(__FILE__), out: $stderr)
  over = Time.now + 120
  sleep 0.1 until (Sidekiq::ProcessSet.new.size > 0 && Sidekiq::Queue.new.size == 0) || Time.now > over
  Process.kill("TERM", worker)
  Process.wait(worker)
  puts "found #{Sidekiq.redis { |redis| redis.scard("mails sent") }}"
end
