#include "node/coordinator/call_list.h"

#include <algorithm>

#include "command/index_control.h"
#include "node/coordinator/search_plans.h"

namespace torc::cluster {

Call& CallList::Add(Call call) {
  if (call.command != nullptr && call.command->Flushes())
    first_flush_ = std::min(first_flush_, calls_.size());
  return calls_.emplace_back(std::move(call));
}

std::string_view CallList::RefusalOfNext(const Command& command) const {
  const bool follows_change =
      changes_indexes_ ||
      (first_flush_ != SIZE_MAX && !parts_.state->services().process->indexes->empty());
  if (!follows_change || !ReadsIndexDefinitions(command)) return {};
  return "ERR On standalone-port this command cannot follow a change of indexes or a flush in the "
         "same transaction";
}

void CallList::Void(Call* call) {
  for (const auto& [partition, number] : call->numbers) parts_.attempt->Void(partition, number);
  call->numbers.clear();
}

void CallList::DropFrom(size_t index) {
  for (; calls_.size() > index; calls_.pop_back()) Void(&calls_.back());
  first_open_ = std::min(first_open_, index);
  if (first_flush_ >= index) first_flush_ = SIZE_MAX;
}

bool CallList::has_asked_last() const {
  return std::all_of(calls_.begin() + static_cast<ptrdiff_t>(first_open_), calls_.end(),
                     [](const Call& call) { return call.reply.has_value() || call.is_last_stage; });
}

bool CallList::Advance() {
  const auto is_oom = [](const std::string& answer) { return answer.starts_with("-OOM "); };
  // Before any step is added: what was tried behind a call that failed half way does not count.
  for (size_t i = first_open_; i < calls_.size(); ++i) {
    Call& call = calls_[i];
    const auto refusal = std::ranges::find_if(call.answers, is_oom);
    if (!call.checks_memory || refusal == call.answers.end()) continue;
    is_out_of_memory_ = !call.of_script;
    if (is_out_of_memory_) return false;
    call.reply = *refusal;
    call.answers.clear();
    Void(&call);
    DropFrom(i + 1);
  }
  bool has_asked = false;
  for (size_t i = first_open_; i < calls_.size(); ++i) {
    Call& call = calls_[i];
    if (!call.reply.has_value()) {
      Stage stage(parts_, &call);
      call.plan(stage);
    }
    if (call.reply.has_value()) {
      call.state.reset();
      if (i == first_open_) ++first_open_;
      continue;
    }
    has_asked = true;
    if (!call.is_last_stage) break;
  }
  return has_asked;
}

}  // namespace torc::cluster
