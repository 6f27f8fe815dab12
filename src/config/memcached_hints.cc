#include "config/memcached_hints.h"

namespace torc {
namespace {

struct MemcachedOption {
  char letter;
  std::string_view name;
  std::string_view advice;
};

constexpr MemcachedOption kMemcachedOptions[] = {
    {'p', "port", "use memcached-port, as in --memcached-port 11211"},
    {'m', "memory-limit",
     "use maxmemory with a unit, as in --maxmemory 64mb --maxmemory-policy allkeys-lru"},
    {'M', "disable-evictions", "use maxmemory-policy noeviction, which is the default"},
    {'l', "listen", "use bind, as in --bind 127.0.0.1"},
    {'c', "conn-limit", "use maxclients, as in --maxclients 1024"},
    {'t', "threads", "use threads, as in --threads 4"},
    {'I', "max-item-size", "use memcached-item-size-max, as in --memcached-item-size-max 2mb"},
    {'b', "listen-backlog", "use tcp-backlog"},
    {'d', "daemon", "use daemonize yes"},
    {'P', "pidfile", "use pidfile, as in --pidfile /run/torc.pid"},
    {'v', "verbose", "use loglevel verbose"},
    {'u', "user", "start Torc as that user"},
    {'s', "unix-socket",
     "memcached's clients need a memcached-port; unixsocket serves those of Redis"},
    {'U', "udp-port", "leave it out, since there is no UDP"},
    {'S', "enable-sasl", "use requirepass or user lines"},
    {'Y', "auth-file", "use requirepass or user lines"},
    {'Z', "enable-ssl", "use memcached-tls-port"},
    {'B', "protocol", "leave it out, since memcached-port speaks all of them"},
    {'f', "slab-growth-factor", "leave it out, since there are no slabs"},
    {'n', "slab-min-size", "leave it out, since there are no slabs"},
    {'k', "lock-memory", "leave it out"},
    {'r', "enable-coredumps", "leave it out"},
    {'R', "max-reqs-per-event", "leave it out"},
    {'L', "enable-largepages", "leave it out"},
    {'o', "extended", "leave it out; for extstore use tier-dir"}};

}  // namespace

std::string MemcachedHint(std::string_view word) {
  const bool is_short = word.size() >= 2 && word[0] == '-' && word[1] != '-';
  std::string_view name = word.substr(0, word.find('='));
  if (name.starts_with("--")) name.remove_prefix(2);
  for (const MemcachedOption& option : kMemcachedOptions) {
    if (is_short ? word[1] != option.letter : name != option.name) continue;
    return std::string("In place of memcached's option -") + option.letter + " (--" +
           std::string(option.name) + "): " + std::string(option.advice);
  }
  return {};
}

}  // namespace torc
