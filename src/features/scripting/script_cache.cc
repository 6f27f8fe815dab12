#include "features/scripting/script_cache.h"

#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/hash.h"
#include "base/text.h"
#include "features/scripting/lua_entry.h"
#include "features/scripting/sandbox.h"
#include "features/scripting/script_flags.h"

namespace torc {

ScriptCache::ScriptCache(const int64_t* scripts_max, const int64_t* memory_bytes_max,
                         const ProcessServices* process)
    : scripts_max_(scripts_max), memory_bytes_max_(memory_bytes_max), process_(process) {}

ScriptCache::~ScriptCache() = default;

size_t ScriptCache::Hash::operator()(std::string_view text) const {
  return HashBytes(text, 0);
}

LuaVm& ScriptCache::vm(size_t shard) {
  std::unique_ptr<LuaVm>& made = vms_[shard];
  if (made != nullptr) return *made;
  made = std::make_unique<LuaVm>(LuaVm::Kind::kScripts, memory_bytes_max_);
  // Or scripts on different shards would draw the same numbers.
  const LuaVm::Grace grace(*made);
  if (shard > 0) SeedMathRandom(made->lua(), static_cast<uint32_t>(shard) * 0x9e3779b9);
  return *made;
}

int CompileScript(LuaVm& vm, std::string_view body) {
  const std::string_view code = body.substr(ParseScriptHeader(body).code_begin);
  return vm.Compile(code.data(), code.size(), "@user_script");
}

int ScriptCache::FunctionOf(const CachedScript& script, size_t shard) {
  int& function = script.functions[shard];
  if (function == LuaVm::kNoRef) function = CompileScript(vm(shard), script.body);
  TORC_CHECK(function != LuaVm::kNoRef, "what one interpreter has compiled, all do");
  return function;
}

size_t ScriptCache::vm_bytes() const {
  size_t bytes = 0;
  for (const auto& made : vms_) bytes += made == nullptr ? 0 : made->allocated_bytes();
  return bytes;
}

size_t ScriptCache::BytesOf(const CachedScript& script) {
  return sizeof(CachedScript) + script.sha.capacity() * 2 + script.body.capacity();
}

CachedScript* ScriptCache::Get(std::string_view body, Source source, std::string* error) {
  const auto found = by_body_.find(body);
  CachedScript* script = found != by_body_.end() ? found->second : Compile(body, error);
  if (script != nullptr) Touch(*script, source);
  return script;
}

CachedScript* ScriptCache::Find(std::string_view sha) {
  auto* const script = const_cast<CachedScript*>(Peek(sha));
  if (script != nullptr) Touch(*script, Source::kEval);
  return script;
}

const CachedScript* ScriptCache::Peek(std::string_view sha) const {
  const auto digest = Lowercase(sha);
  const auto found = by_sha_.find(std::string_view(digest));
  return found == by_sha_.end() ? nullptr : found->second.get();
}

const CachedScript* ScriptCache::PeekText(std::string_view body) const {
  const auto found = by_body_.find(body);
  return found == by_body_.end() ? nullptr : found->second;
}

CachedScript* ScriptCache::Compile(std::string_view body, std::string* error) {
  ScriptHeader header = ParseScriptHeader(body);
  if (!header.error.empty()) {
    *error = std::move(header.error);
    return nullptr;
  }
  const int function = CompileScript(vm(0), body);
  if (function == LuaVm::kNoRef) {
    lua_State* const lua = vm(0).lua();
    *error = "ERR Error compiling script (new function): " + std::string(TextAt(lua, -1));
    lua_pop(lua, 1);
    return nullptr;
  }
  auto script = std::make_unique<CachedScript>();
  const auto digest = Sha1Hex(body);
  script->sha.assign(digest.begin(), digest.end());
  script->body = std::string(body);
  script->flags = header.flags;
  script->has_shebang = header.has_shebang;
  script->functions.assign(process_->shards.size(), LuaVm::kNoRef);
  script->functions[0] = function;
  script->recent = recent_.insert(recent_.end(), script.get());
  allocated_bytes_ += BytesOf(*script);
  CachedScript* const kept = script.get();
  by_body_.emplace(kept->body, kept);
  by_sha_.emplace(kept->sha, std::move(script));
  return kept;
}

void ScriptCache::Touch(CachedScript& script, Source source) {
  if (script.loaded) return;
  if (source == Source::kEval) return recent_.splice(recent_.end(), recent_, script.recent);
  recent_.erase(script.recent);
  script.loaded = true;
}

void ScriptCache::Trim() {
  const auto kept_max = static_cast<size_t>(*scripts_max_);
  while (kept_max != 0 && recent_.size() > kept_max) {
    CachedScript& oldest = *recent_.front();
    if (oldest.is_used.exchange(false)) {
      Touch(oldest, Source::kEval);
    } else {
      Remove(oldest);
      ++evicted_;
    }
  }
}

void ScriptCache::Remove(CachedScript& script) {
  for (size_t shard = 0; shard < script.functions.size(); ++shard) {
    if (script.functions[shard] != LuaVm::kNoRef) vms_[shard]->Release(script.functions[shard]);
  }
  recent_.erase(script.recent);
  allocated_bytes_ -= BytesOf(script);
  by_body_.erase(script.body);
  by_sha_.erase(by_sha_.find(std::string_view(script.sha)));
}

bool ScriptCache::WasFlushed(std::string_view sha) const {
  return !flushed_.empty() && flushed_.contains(Hash()(Lowercase(sha)));
}

void ScriptCache::Flush() {
  constexpr size_t kFlushedMax = 10'000;
  if (flushed_.size() + by_sha_.size() > kFlushedMax) flushed_.clear();
  for (auto at = by_sha_.begin(); at != by_sha_.end() && flushed_.size() < kFlushedMax; ++at) {
    flushed_.insert(Hash()(at->first));
  }
  recent_.clear();
  by_body_.clear();
  by_sha_.clear();
  allocated_bytes_ = 0;
  vms_ = {};
}

}  // namespace torc
