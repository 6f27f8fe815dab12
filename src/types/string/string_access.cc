#include "types/string/string.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "command/value_type.h"
#include "command/yield/yielder.h"
#include "resp/errors.h"
#include "store/private_value.h"

namespace torc {

StringKey ReadString(CommandContext& context, const KeyRef& key) {
  Entry* entry = context.Read(key);
  if (RefuseOtherType(context, entry, ValueType::kString)) return {.wrong_type = true};
  return {.entry = entry};
}

WritableString WriteString(CommandContext& context, const KeyRef& key) {
  const Keyspace::Found found = context.Write(key);
  WritableString out{.place = {&context.Owner(key), context.session.db, key, found}};
  out.wrong_type = RefuseOtherType(context, found.entry, ValueType::kString);
  return out;
}

WritableString WriteStringPart(CommandContext& context, const KeyRef& key) {
  const Keyspace::Found found = context.WritePart(key);
  return {.wrong_type = RefuseOtherType(context, found.entry, ValueType::kString),
          .place = {&context.Owner(key), context.session.db, key, found}};
}

void MakeRoomInSlices(CommandContext& context, WritableString* string, size_t size_bytes) {
  constexpr size_t kBytesPerElement = 64;
  const Entry* const entry = string->entry();
  if (entry == nullptr || !ResizeCopies(*entry, size_bytes)) return;
  const std::string_view old = StringView(*entry).text();
  Yielder yielder(context);
  if (!yielder.IsLong(old.size() / kBytesPerElement)) return;
  size_bytes = std::max(size_bytes, old.size());
  const size_t slack_bytes = size_bytes > old.size() ? kBlobSlackBytesMax : 0;
  void* const box = NewZeroStringBox(size_bytes, size_bytes + slack_bytes);
  PrivateValue longer(string->place.keyspace, ValueType::kString,
                      static_cast<uint8_t>(StringEncoding::kRaw), box);
  for (size_t at = 0; at < old.size(); at += kCopyStepBytes) {
    const std::string_view step = old.substr(at, kCopyStepBytes);
    std::memcpy(StringBoxBytes(box) + at, step.data(), step.size());
    yielder.Step(kCopyStepUnits);
  }
  string->place.found = context.Find(string->place.key);
  TORC_CHECK(string->place.found, "a held key stays");
  longer.SwapWith(string->place.db, string->place.key, string->place.found);
}

void ReplayString(CommandContext& context, std::string_view key, std::string_view value,
                  int64_t expiry_ms) {
  if (!context.recording()) return;
  ReplayForm form{"SET", std::string(key), std::string(value)};
  if (expiry_ms != Entry::kNoExpiry) {
    form.insert(form.end(), {"PXAT", std::to_string(expiry_ms)});
  }
  context.Replay(std::move(form));
}

void ReplayItemHeader(CommandContext& context, std::string_view key, const ItemHeader& header) {
  if (!context.recording()) return;
  context.Replay({"MC.MARK", std::string(key), std::to_string(header.flags),
                  std::to_string(header.cas), std::to_string(header.marks)});
}

bool CheckStringSize(CommandContext& context, uint64_t offset, uint64_t added) {
  if (context.session.internal) return true;  // it was allowed when it was logged
  const auto limit = static_cast<uint64_t>(context.services.process->options->proto_max_bulk_bytes);
  if (offset <= limit && added <= limit - offset) return true;
  context.reply.Error(errors::kStringTooLong);
  return false;
}

}  // namespace torc
