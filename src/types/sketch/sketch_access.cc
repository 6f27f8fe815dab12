#include "types/sketch/sketch_access.h"

#include <utility>

#include "command/value_type.h"
#include "resp/errors.h"
#include "types/sketch/sketch_type.h"

namespace torc {
namespace {

constexpr std::string_view kNoRoomForSketch =
    "OOM the filter or sketch would be larger than 'maxmemory'";

struct SketchKeyErrors {
  std::string_view missing;
  std::string_view existing;
};
// By SketchKind.
constexpr SketchKeyErrors kSketchKeyErrors[] = {
    {"ERR not found", "ERR item exists"},
    {"ERR not found", "ERR item exists"},
    {"CMS: key does not exist", "CMS: key already exists"},
    {"TopK: key does not exist", "TopK: key already exists"},
    {"ERR T-Digest: key does not exist", "ERR T-Digest: key already exists"}};

}  // namespace

SketchKey::SketchKey(CommandContext& context, std::string_view key, SketchKind kind, Use use)
    : context_(&context),
      key_(context.Key(key)),
      kind_(kind),
      entry_(use == Use::kRead ? context.Read(key_) : context.WritePart(key_).entry) {}

const PagedBytes* SketchKey::bytes() const {
  const bool fits =
      exists() && entry_->type() == ValueType::kModule && SketchKindOf(*entry_) == kind_;
  return fits ? &SketchBytesOf(*entry_) : nullptr;
}

bool SketchKey::RefuseOther() const {
  if (!exists() || bytes() != nullptr) return false;
  context_->reply.Error(errors::kWrongType);
  return true;
}

bool SketchKey::RefuseMissing() const {
  if (exists()) return RefuseOther();
  context_->reply.Error(kSketchKeyErrors[static_cast<size_t>(kind_)].missing);
  return true;
}

bool SketchKey::RefuseExisting() const {
  if (exists() && !RefuseOther())
    context_->reply.Error(kSketchKeyErrors[static_cast<size_t>(kind_)].existing);
  return exists();
}

bool SketchKey::Store(std::optional<PagedBytes> bytes) {
  CommandContext& context = *context_;
  if (!bytes) {
    context.reply.Error("ERR a filter or sketch may take 512 MB at most");
    return false;
  }
  if (bytes->size() > SizeBytesMax()) {
    context.reply.Error(kNoRoomForSketch);
    return false;
  }
  Keyspace& owner = context.Owner(key_);
  if (exists()) {
    TakeImage();
  } else {
    entry_ = owner.Put(context.session.db, key_, {},
                       {.type = ValueType::kModule,
                        .encoding = static_cast<uint8_t>(kind_),
                        .boxed = true,
                        .inline_bytes = Entry::kBoxBytes,
                        .clock = owner.pools().ClockOf(context.session.db, key_.text).Fresh()});
    entry_->set_value_box(new PagedBytes);
  }
  SketchBytesOf(*entry_) = *std::move(bytes);
  NoteChange();
  return true;
}

SketchEdit SketchKey::Edit() {
  const DbIndex db = context_->session.db;
  PagedBytes& bytes = SketchBytesOf(*entry_);
  UndoLog* const undo = context_->Owner(key_).undo().BeforePatch(db, key_.partition, entry_);
  if (undo == nullptr) return SketchEdit(&bytes);
  UndoPatch* const patch = undo->AddPatch(UndoImage::Kind::kBytes, db, key_.partition, key_.text);
  patch->size_bytes = bytes.size();
  return SketchEdit(&bytes, patch, [this] { TakeImage(); });
}

void SketchKey::TakeImage() {
  context_->Owner(key_).BeforeWrite(context_->session.db, key_.partition, entry_);
}

// Events have the names of their commands.
void SketchKey::NoteChange() {
  if (std::exchange(is_noted_, true)) return;
  context_->Changed(EventClass::kModule, context_->command.spec.name, key_.text);
}

uint64_t SketchKey::SizeBytesMax() const {
  const size_t limit_bytes = context_->services.eviction->budget().limit_bytes();
  return limit_bytes == 0 || context_->session.internal ? UINT64_MAX : limit_bytes;
}

void SketchKey::RefuseItems(Argv items) {
  context_->reply.Error(kNoRoomForSketch);
  if (!is_noted_) return;
  const Argv taken = context_->argv.first(context_->argv.size() - items.size());
  ReplayForm form(taken.begin(), taken.end());
  form[0] = context_->command.own_name();
  context_->Replay(std::move(form));
}

void CreateSketch(CommandContext& context, SketchKind kind, std::optional<PagedBytes> bytes) {
  SketchKey key(context, context.argv[1], kind, SketchKey::Use::kWrite);
  if (!key.RefuseExisting() && key.Store(std::move(bytes))) context.reply.Ok();
}

void ReplyFigures(ReplyWriter& reply, std::span<const SketchFigure> figures) {
  reply.Map(figures.size());
  for (const auto& [name, value] : figures) {
    reply.SimpleString(name);
    value ? reply.Integer(static_cast<int64_t>(*value)) : reply.Null();
  }
}

void ReplyChunk(ReplyWriter& reply, uint64_t iterator, std::string_view chunk) {
  reply.Array(2);
  reply.Integer(static_cast<int64_t>(iterator));
  chunk.data() == nullptr ? reply.Null() : reply.Bulk(chunk);
}

}  // namespace torc
