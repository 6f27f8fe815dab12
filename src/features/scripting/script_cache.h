#pragma once

// ScriptCache: the scripts of EVAL and SCRIPT LOAD, compiled, by SHA1.
//
// What SCRIPT LOAD brought stays until SCRIPT FLUSH. What EVAL alone brought is kept as long as it
// is among the most recently used: a client that sends each script with its arguments inside would
// otherwise fill the memory (Redis does so since 7.4).
//
// Each shard has an interpreter of its own, and compiles a script when it first runs it. The set of
// scripts changes only while all shards are borrowed.

#include <array>
#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "command/services.h"
#include "features/scripting/lua_vm.h"

namespace torc {

struct CachedScript {
  std::string sha;  // 40 lower-case digits
  std::string body;
  uint32_t flags = 0;
  bool has_shebang = false;
  // Any shard may change these three.
  mutable std::vector<int> functions;         // by shard, each in that shard's interpreter
  mutable std::atomic<bool> is_used = false;  // by a trial, which cannot move it in `recent`
  // So many runs take all shards without a trial, because the last trial has failed.
  mutable std::atomic<int> runs_alone = 0;
  bool loaded = false;                        // by SCRIPT LOAD
  std::list<CachedScript*>::iterator recent;  // unless loaded
};

// Returns a reference to the script's function in that interpreter, as LuaVm::Compile does.
int CompileScript(LuaVm& vm, std::string_view body);

class ScriptCache {
 public:
  // All must outlive the cache.
  ScriptCache(const int64_t* scripts_max, const int64_t* memory_bytes_max,
              const ProcessServices* process);
  ~ScriptCache();
  ScriptCache(const ScriptCache&) = delete;
  ScriptCache& operator=(const ScriptCache&) = delete;

  enum class Source : uint8_t { kEval, kLoad };
  // The script with this text, compiled now if it is new. Null: `error` says why not.
  CachedScript* Get(std::string_view body, Source source, std::string* error);
  // By its SHA1 in any case; null if there is none.
  CachedScript* Find(std::string_view sha);
  // The same without a trace, as any shard may ask.
  const CachedScript* Peek(std::string_view sha) const;
  const CachedScript* PeekText(std::string_view body) const;
  // Whether Flush has taken the script away; known of the last ten thousand or so.
  bool WasFlushed(std::string_view sha) const;
  // Forgets all scripts, and the interpreters with them. Not while one runs.
  void Flush();
  // Takes what is too many; not while one runs.
  void Trim();

  // The shard's interpreter, made now if there is none; and the script's function in it. For the
  // thread that works on that shard.
  LuaVm& vm(size_t shard);
  int FunctionOf(const CachedScript& script, size_t shard);
  size_t size() const { return by_sha_.size(); }
  size_t allocated_bytes() const { return allocated_bytes_; }  // beside the interpreters
  size_t vm_bytes() const;
  uint64_t evicted() const { return evicted_; }

 private:
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view text) const;
  };
  CachedScript* Compile(std::string_view body, std::string* error);
  void Touch(CachedScript& script, Source source);
  void Remove(CachedScript& script);
  static size_t BytesOf(const CachedScript& script);

  const int64_t* scripts_max_;
  const int64_t* memory_bytes_max_;
  const ProcessServices* process_;
  std::array<std::unique_ptr<LuaVm>, ShardSet::kShardsMax> vms_;
  std::unordered_map<std::string, std::unique_ptr<CachedScript>, Hash, std::equal_to<>> by_sha_;
  std::unordered_map<std::string_view, CachedScript*, Hash, std::equal_to<>> by_body_;
  std::list<CachedScript*> recent_;       // that EVAL alone knows, last used last
  std::unordered_set<uint64_t> flushed_;  // hashes of their SHA1
  size_t allocated_bytes_ = 0;
  uint64_t evicted_ = 0;
};

}  // namespace torc
