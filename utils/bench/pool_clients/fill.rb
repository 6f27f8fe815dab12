# Readers of one page through Rails' cache. Started by ../pools.py: fill.rb PORT READERS SECONDS [shared]
# Each has a store of its own, as a process has; with `shared` they are threads with one pool of connections.
require "active_support"
require "active_support/cache"
require "active_support/cache/redis_cache_store"
require "connection_pool"

port, readers, seconds = ARGV.first(3).map { Integer(_1) }
options = { url: "redis://127.0.0.1:#{port}/1", read_timeout: 5, error_handler: ->(exception:, **) { raise exception } }
shared = ActiveSupport::Cache.lookup_store(:redis_cache_store, pool_size: readers, **options) if ARGV[3]
over = Time.now + seconds
Array.new(readers) do
  cache = shared || ActiveSupport::Cache.lookup_store(:redis_cache_store, **options)
  Thread.new do
    while Time.now < over
      sleep rand * 0.2
      cache.fetch("page", expires_in: 1) do
        $stdout.write "fill #{Time.now.to_f}\n"
        sleep 0.2
        "page"
      end
    end
  end
end.each(&:join)
