# ruby_clients.rb write|read ADDRESS...: Dalli, and Rails's cache on it.
require "dalli"
require "active_support"
require "active_support/core_ext/numeric/time"
require "active_support/cache/mem_cache_store"

def expect(found, wanted)
  raise "#{found.inspect[0, 200]} is not #{wanted.inspect[0, 200]}" unless found == wanted
end

phase, *servers = ARGV
values = { "text" => "é", "object" => { list: [1, 2.5] }, "large" => "x" * 500_000 }

dalli = Dalli::Client.new(servers, namespace: "dalli", socket_timeout: 10)
if phase == "write"
  dalli.multi { values.each { |key, value| dalli.set(key, value, 1000) } }
  expect(dalli.incr("number", 1, 0, 7), 7)
end
expect(dalli.get_multi(*values.keys, "none"), values)
value, cas = dalli.get_cas("text")
expect(!!dalli.set_cas("text", value, cas), true)
expect(!!dalli.set_cas("text", "late", cas), false)
expect([dalli.incr("number", 2), dalli.decr("number", 2)], [9, 7])
expect([dalli.add("text", ""), dalli.touch("text", 2000), dalli.gat("text", 2000)], [false, true, "é"])
expect(dalli.stats.size, servers.size)

rails = ActiveSupport::Cache::MemCacheStore.new(*servers, namespace: "rails", socket_timeout: 10)
if phase == "write"
  rails.write_multi(values, expires_in: 1.hour)
  rails.write("number", 7, raw: true)
end
expect(rails.read_multi(*values.keys), values)
expect(rails.fetch("fetched") { phase }, "write")
expect([rails.increment("number"), rails.decrement("number")], [8, 7])
expect(!!rails.write("text", "other", unless_exist: true), false)
