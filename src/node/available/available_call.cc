#include "node/available/available_call.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "available/item_codec.h"
#include "base/parse_hex.h"
#include "base/text.h"
#include "command/expiry_args.h"
#include "command/spec/key_extraction.h"
#include "node/wire/call_keys.h"
#include "resp/errors.h"
#include "resp/reply_parts.h"
#include "types/string/string.h"

namespace torc::cluster {
namespace {

using available::ItemTable;
using available::KeyName;
using available::Kind;

constexpr std::string_view kItemTooLarge =
    "ERR an available key has values of up to 512 KB, and names of up to 64 KB";
constexpr std::string_view kTypeNotMerged =
    "ERR an available key is a string, a hash, a set or a sorted set (cluster-available-prefix)";
constexpr std::string_view kTooManyWriters =
    "ERR the key has been written by 512 lives of nodes: use another key, or delete this one "
    "and wait two minutes";
constexpr std::string_view kNoRoomForHints =
    "OOM this node stands in for the owners of the key, and has reached cluster-hint-memory";

bool FitsName(KeyName key, std::string_view part) {
  return key.text.size() + part.size() <= available::kNameBytesMax;
}

bool FitsValue(std::string_view value) {
  return value.size() <= available::kValueBytesMax;
}

}  // namespace

AvailableCall::AvailableCall(const Parts& parts, const CommandContext& outer)
    : parts_(parts),
      values_(*parts.values),
      how_(parts.command->spec.available),
      kind_(KindOfParts(*parts.command)),
      outer_feed_(*outer.services.feed),
      context_(*parts.command, outer.argv, outer.session, outer.reply, outer.now,
               values_.services(), &changes_) {
  context_.ShareKeyHint(outer);
}

KeyEvents AvailableCall::Run() {
  SettleKeys();
  if (how_.change == ItemChange::kNone) {
    TellSiblings();
    RunHandler();
  } else if (how_.change == ItemChange::kGetVersions) {
    GetVersions();
  } else {
    named_ = PartsNamedBy(how_.parts, context_.argv, &scratch_);
    if (const std::string_view refusal = Refusal(); !refusal.empty()) {
      context_.reply.Error(refusal);
    } else {
      how_.change == ItemChange::kSetVersion ? SetVersion() : Write();
      values_.SetWriter(AvailableValues::Writer::kOther);
    }
  }
  return std::move(changes_.events);
}

void AvailableCall::Settle(KeyName key) {
  // A copy of the key is still under way only if the caller could not wait for it.
  if (values_.copier().IsBusy(key)) values_.copier().Finish();
  if (values_.MayHaveDue(DbIndex(key.db), context_.Key(key.text).partition, context_.now))
    values_.Settle(key);
}

void AvailableCall::SettleKeys() {
  const Command& command = context_.command;
  if (command.Has(kReadsNoValue)) return;
  if (const uint32_t at = FirstKeyPosition(command, context_.argv.size());
      command.has_one_key && at != 0) {
    Settle(written_.emplace_back(KeyAt(at)));
    return;
  }
  for (const KeyArgument& key :
       KeysOf(command, context_.argv).value_or(std::vector<KeyArgument>())) {
    Settle(KeyAt(key.position));
    if ((key.use & kKeyReadOnly) == 0) written_.push_back(KeyAt(key.position));
  }
}

std::string_view AvailableCall::Refusal() const {
  if (how_.change == ItemChange::kRemove) return {};
  const bool adds = how_.change != ItemChange::kExpiry;
  if (adds && how_.change != ItemChange::kReplace && !std::ranges::all_of(context_.argv, FitsValue))
    return kItemTooLarge;
  for (const KeyName key : written_) {
    const auto fits = [&](std::string_view part) { return FitsName(key, part); };
    if (adds && (!fits({}) || !std::ranges::all_of(named_, fits))) return kItemTooLarge;
    if (adds && !values_.coordinator().HasRoomFor(key.text)) return kNoRoomForHints;
    if (fits({}) && !AdmitsWriter(key)) return kTooManyWriters;
  }
  return {};
}

bool AvailableCall::AdmitsWriter(KeyName key) const {
  const available::Coordinator& coordinator = values_.coordinator();
  if (coordinator.figures().writers_max < available::Item::kWritersGoal) [[likely]]
    return true;
  bool admits = true;
  const auto look = [&](const ItemTable::Entry& entry) {
    admits = admits && entry.item.Admits(coordinator.WriterOf(KeySlot(key.text)));
    return admits;
  };
  const auto look_up = [&](Kind kind, std::string_view part) {
    if (!FitsName(key, part)) return;
    if (const auto entry = coordinator.table().Look(MakeName(key, kind, part))) look(*entry);
  };
  if (how_.change == ItemChange::kReplace) coordinator.table().ForEachOf(key, Kind::kString, look);
  if (how_.parts == PartWords::kNone) look_up(Kind::kString, {});
  if (how_.parts == PartWords::kNone && how_.change == ItemChange::kExpiry)
    look_up(Kind::kDeadline, {});
  for (const std::string_view part : named_) look_up(kind_, part);
  return admits;
}

void AvailableCall::RunHandler() {
  EffectFeed& feed = *values_.services().feed;
  const bool gathers = values_.wants_events();
  if (gathers) {
    feed.Add(this);
    feed.set_wants_parts(outer_feed_.wants_parts());
    feed.set_wants_overwrites(outer_feed_.wants_overwrites());
    feed.set_announce_new_keys(outer_feed_.announce_new_keys());
    feed.set_new_keys(this);
  }
  const Command& command = context_.command;
  command.handler(context_, ArgCursor(context_.argv, command.container == nullptr ? 1 : 2));
  values_.keyspace().usage().EndWrites();
  if (!gathers) return;
  feed.Remove(this);
  feed.set_announce_new_keys(false);
  feed.set_new_keys(nullptr);
}

// --- From values to items

void AvailableCall::Write() {
  const Argv argv = context_.argv;
  std::string range;
  if (how_.parts == PartWords::kRange) {
    range = values_.Ask(context_.session.db, {how_.read, argv[1], argv[2], argv[3]});
    for (const std::string_view member : ElementsOf(range)) scratch_.push_back(TextOf(member));
    named_ = scratch_;
  }
  for (const KeyName key : written_) {
    if (how_.change == ItemChange::kReplace) {
      // The old value must be at hand, should the new one be refused.
      for (const Kind kind : {Kind::kString, Kind::kHash})
        values_.coordinator().TakeBack(key, kind);
    } else if (kind_ != Kind::kString && values_.Peek(key) == nullptr) {
      // That of a former key of this name, whose last member was removed.
      const bool adds = how_.change != ItemChange::kRemove && how_.change != ItemChange::kExpiry;
      if (adds) WriterOf(key).SetDeadline({});
    }
  }
  Buffer& out = *context_.reply.out();
  const size_t reply_from = out.size();
  RunHandler();
  const bool counts = how_.change == ItemChange::kIncrement ||
                      how_.change == ItemChange::kDecrement || IncrementsReal(how_, argv);
  // To add a member that is here is a write too: it outlasts a removal elsewhere.
  const bool adds_again = how_.change == ItemChange::kSet && kind_ > Kind::kHash && !counts &&
                          out.data()[reply_from] != '-' && !IsConditional(how_, argv);
  if (changes_.changes == 0 && !adds_again) return;
  values_.SetWriter(AvailableValues::Writer::kHandler);
  using What = ItemCopier::What;
  What what = how_.change == ItemChange::kExpiry ? What::kExpiry : What::kValue;
  if (kind_ == Kind::kZset && IsConditional(how_, argv)) what = What::kChangedScore;
  for (const KeyName key : written_) {
    if (counts) {
      Increment(key);
    } else if (how_.parts != PartWords::kNone) {
      values_.copier().CopyParts(key, kind_, named_, what);
    } else if (how_.change != ItemChange::kReplace) {
      values_.copier().CopyKey(key, what);
    } else if (const std::string_view refusal = Replace(key); !refusal.empty()) {
      values_.Rebuild(key);
      changes_.Clear();
      out.Truncate(reply_from);
      context_.reply.Error(refusal);
    }
  }
}

void AvailableCall::Increment(KeyName key) {
  const Argv argv = context_.argv;
  const std::string_view field = named_.empty() ? std::string_view() : named_[0];
  const std::string_view by =
      argv.size() == 2 ? "1" : argv[argv.size() - (kind_ == Kind::kZset ? 2 : 1)];
  const std::string result = PartOf(*values_.Peek(key), field).value_or(PartValue()).bytes;
  if (!IncrementsReal(how_, argv)) {
    const int64_t number = ParseInt64(by).value_or(0);
    WriterOf(key).Increment(kind_, field, how_.change == ItemChange::kDecrement ? -number : number,
                            result);
  } else {
    WriterOf(key).IncrementReal(kind_, field, std::strtod(std::string(by).c_str(), nullptr),
                                result);
  }
}

std::string_view AvailableCall::Replace(KeyName key) {
  const Entry* const entry = values_.Peek(key);
  if (entry == nullptr) {
    values_.copier().RemoveItems(key, Kind::kString);
    return {};
  }
  const std::optional<Kind> kind = KindOf(*entry);
  if (!kind) return kTypeNotMerged;
  if (kind == Kind::kString && IsItem(*entry))
    return "ERR an available key keeps no flags or CAS value";
  const Words names = PartNamesOf(*entry);
  for (const std::string& name : names) {
    if (!FitsName(key, name) || !FitsValue(PartOf(*entry, name)->bytes)) return kItemTooLarge;
  }
  values_.changes().NoteRemoved(key);
  values_.copier().RemoveItems(key, Kind::kString);
  if (kind != Kind::kString)
    values_.copier().CopyParts(key, *kind, ViewsOf(names), ItemCopier::What::kValue);
  values_.copier().CopyKey(key, ItemCopier::What::kValue);
  return {};
}

// --- Siblings

bool AvailableCall::ShowsSiblings() const {
  const RuleTable& rules = parts_.values->keyspace().pools().rules();
  return rules.Find(context_.session.db, context_.argv[1]).conflicts ==
         KeyRule::Conflicts::kSiblings;
}

size_t AvailableCall::SiblingCount() const {
  return WriterOf(KeyAt(1)).GetVersions(parts_.cluster).values.size();
}

void AvailableCall::TellSiblings() {
  const bool may_tell = context_.session.takes_attributes && context_.reply.protocol() == 3 &&
                        how_.tells_siblings && ShowsSiblings();
  const size_t count = may_tell ? SiblingCount() : 1;
  if (count < 2) return;
  context_.reply.Attribute(1);
  context_.reply.Bulk("siblings");
  context_.reply.Integer(static_cast<int64_t>(count));
}

void AvailableCall::GetVersions() {
  ReplyWriter& reply = context_.reply;
  const Entry* const entry = values_.Peek(KeyAt(1));
  if (entry != nullptr && entry->type() != ValueType::kString)
    return reply.Error(errors::kWrongType);
  available::KeyWriter::Versions versions = WriterOf(KeyAt(1)).GetVersions(parts_.cluster);
  if (versions.values.size() > 1 && !ShowsSiblings()) versions.values.resize(1);
  reply.Array(2);
  reply.Bulk(Hex(versions.context));
  reply.Array(versions.values.size());
  for (const std::string& value : versions.values) reply.Bulk(value);
}

void AvailableCall::SetVersion() {
  using available::Fault;
  ArgCursor args(context_.argv, 2);
  const KeyName key = KeyAt(1);
  const std::string seen = ParseHexBytes(args.Next()).value_or("");
  const std::string_view value = args.Next();
  UnixMs until;
  if (const std::optional<ExpiryArg> expiry = TakeExpiry(args)) {
    until = UnixMs(DeadlineMs(*expiry, context_.now, context_.command.spec.name, args));
  } else if (const Entry* const entry = args.Take("KEEPTTL") ? values_.Peek(key) : nullptr) {
    until = ExpiryOf(*entry);
  }
  if (!args.Done(context_.reply)) return;
  values_.SetWriter(AvailableValues::Writer::kCommand);
  Fault fault = WriterOf(key).SetVersion(parts_.cluster, seen, value, until);
  if (fault == Fault::kBadContext) {
    return context_.reply.Error(
        "ERR the context is damaged, or of another key or cluster: get one by GETVERSIONS");
  }
  if (!ShowsSiblings() && (fault == Fault::kTooManySiblings || SiblingCount() > 1))
    fault = WriterOf(key).Set(Kind::kString, {}, value, until);
  if (fault == Fault::kTooManySiblings) {
    return context_.reply.Error(
        "ERR the key has 15 values that this context has not seen: merge those of GETVERSIONS");
  }
  if (values_.wants_events()) {
    changes_.events.push_back({EventClass::kString, "set", std::string(key.text), DbIndex(key.db)});
  }
  context_.reply.Ok();
}

}  // namespace torc::cluster
