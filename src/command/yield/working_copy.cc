#include "command/yield/working_copy.h"

#include "base/check.h"

namespace torc {

WorkingCopy::WorkingCopy(CommandContext& context, Yielder& yielder, const KeyRef& key,
                         Keyspace::Found found, std::optional<uint64_t> work)
    : context_(&context), yielder_(&yielder), key_(key), found_(found) {
  Keyspace& owner = context.Owner(key);
  const Entry& entry = *found.entry;
  if (!yielder.IsLong(work ? *work : owner.ops(entry).length(entry))) return;
  TORC_DCHECK(entry.boxed(), "a value is one box");
  copy_.emplace(&owner, entry);
}

Keyspace::Found WorkingCopy::Commit() {
  if (!copy_) return found_;
  // The table may have changed around it, the entry has not.
  found_ = context_->Find(key_);
  TORC_CHECK(found_, "a held key stays");
  copy_->SwapWith(context_->session.db, key_, found_);
  copy_.reset();
  return found_;
}

}  // namespace torc
