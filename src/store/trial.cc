#include "store/trial.h"

#include <span>

#include "store/keyspace.h"

namespace torc {

void Trial::Begin(Keyspace* keyspace, EffectFeed* feed) {
  keyspace_ = keyspace;
  feed_ = feed;
  UndoLog* const undo = keyspace->undo().log();
  if (undo == nullptr) {
    keyspace->undo().SetUndo(&own_undo_);
  } else if (!undo->empty()) {
    keyspace->undo().Forget(undo->TakeAll());  // of commands that changed nothing
  }
  stats_before_ = keyspace->stats();
  feed->Divert(this);
}

void Trial::Keep() {
  feed_->Divert(nullptr);
  if (!effects_.empty()) EmitHeld();
  if (!own_undo_.empty()) keyspace_->undo().Forget(own_undo_.TakeAll());
  End();
}

void Trial::TakeBack() {
  keyspace_->undo().Undo(keyspace_->undo().log()->TakeAll());
  feed_->Divert(nullptr);
  keyspace_->stats() = stats_before_;
  End();
}

void Trial::End() {
  constexpr size_t kKeptBytesMax = size_t{16} << 10;
  constexpr size_t kKeptTextsMax = 1024;
  if (keyspace_->undo().log() == &own_undo_) keyspace_->undo().SetUndo(nullptr);
  if (bytes_.size() > kKeptBytesMax || texts_.size() > kKeptTextsMax) *this = {};
  effects_.clear();
  events_.clear();
  texts_.clear();
  bytes_.Clear();
}

void Trial::Hold(std::string_view text) {
  texts_.push_back(text);
  bytes_.Append(text);
}

void Trial::OnEffect(const Effect& effect) {
  effects_.push_back({effect, effect.args.size(), effect.events.size()});
  for (const std::string_view arg : effect.args) Hold(arg);
  for (const KeyEvent& event : effect.events) {
    events_.push_back({event, event.parts.size()});
    Hold(event.key);
    for (const std::string_view part : event.parts) Hold(part);
  }
}

void Trial::EmitHeld() {
  const char* at = bytes_.data();
  for (std::string_view& text : texts_) {
    text = {at, text.size()};
    at += text.size();
  }
  std::span<const std::string_view> texts = texts_;
  const auto take = [&texts](size_t count) {
    const auto taken = texts.first(count);
    texts = texts.subspan(count);
    return taken;
  };
  auto next_event = events_.begin();
  for (HeldEffect& held : effects_) {
    held.effect.args = take(held.arg_count);
    emitted_events_.clear();
    for (size_t i = 0; i < held.event_count; ++i, ++next_event) {
      KeyEvent& event = emitted_events_.emplace_back(next_event->event);
      event.key = take(1).front();
      event.parts = take(next_event->part_count);
    }
    held.effect.events = emitted_events_;
    feed_->Emit(held.effect);
  }
}

}  // namespace torc
