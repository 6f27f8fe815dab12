# Rails' cache store, on the server that listens at TORC_TEST_PORT. Started by ecosystem_test.py.
require "active_support"
require "active_support/cache"
require "active_support/cache/redis_cache_store"
require "connection_pool"
require "securerandom"

Redis.silence_deprecations = true
DB = Integer(ENV.fetch("TORC_TEST_DB", 0))

# Without an error_handler Rails turns a failed connection into a miss.
def store(**options)
  ActiveSupport::Cache.lookup_store(:redis_cache_store, url: "redis://127.0.0.1:#{Integer(ENV.fetch("TORC_TEST_PORT"))}/#{DB}",
                                    pool_size: 4, error_handler: ->(exception:, **) { raise exception }, **options)
end

def check(name)
  cache = store
  cache.clear
  yield cache
  puts "ok #{name}"
end

def expect(found, wanted)
  raise "found #{found.inspect} where #{wanted.inspect} was expected" unless found == wanted
end

PRODUCTS = Array.new(200) { |id| ["product/#{id}", { id: id, name: "Product #{id}" }] }.to_h

check "a value is computed once" do |cache|
  expect Array.new(3) { |turn| cache.fetch("page", expires_in: 100) { turn } }, [0, 0, 0]
  expect cache.redis.with { |redis| redis.ttl("page") }.between?(1, 100), true
  expect cache.write("page", 1, unless_exist: true), false
  large = SecureRandom.bytes(300_000)
  cache.write("large", large)
  expect cache.read("large"), large
end

check "a collection is written, read and deleted at once" do |cache|
  cache.write_multi(PRODUCTS)
  expect cache.read_multi(*PRODUCTS.keys, "product/none"), PRODUCTS
  gone = PRODUCTS.keys.first(50)
  expect cache.delete_multi(gone.dup), 50
  missed = []
  expect cache.fetch_multi(*PRODUCTS.keys) { |key| missed << key; PRODUCTS[key] }, PRODUCTS
  expect missed, gone
end

check "keys are deleted by a pattern" do |cache|
  cache.write_multi(PRODUCTS.merge("other" => 1))
  cache.delete_matched("product/*")
  expect cache.read_multi(*PRODUCTS.keys, "other"), { "other" => 1 }
end

check "a namespace is cleared by itself, and then everything" do |cache|
  shop = store(namespace: "shop")
  [cache, shop].each { |each| each.write_multi(PRODUCTS) }
  shop.clear
  expect shop.read_multi(*PRODUCTS.keys), {}
  expect cache.read_multi(*PRODUCTS.keys), PRODUCTS
  cache.clear
  expect cache.read_multi(*PRODUCTS.keys), {}
end

check "a value that follows a miss and a delete keeps its time" do |cache|
  expect cache.read("page"), nil
  cache.delete("page")
  cache.write("page", 1, expires_in: 100)
  expect cache.redis.with { |redis| redis.ttl("page") } > 90, true
end

check "a flag that nobody sets is missing for every reader" do |cache|
  expect Array.new(4) { Thread.new { Array.new(20) { cache.read("banned") } } }.flat_map(&:value).uniq, [nil]
end

check "threads count in one counter" do |cache|
  counts = Array.new(4) { Thread.new { Array.new(50) { cache.increment("visits", 1, expires_in: 100) } } }.flat_map(&:value)
  expect counts.sort, (1..200).to_a
  expect cache.decrement("visits", 10), 190
end
puts "done"
