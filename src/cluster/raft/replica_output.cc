#include "cluster/raft/replica_output.h"

#include <iterator>
#include <utility>

namespace torc::cluster {
namespace {

template <typename Visit>
void ForEachList(const Visit& visit) {
  visit(&Output::writes);
  visit(&Output::messages);
  visit(&Output::store_steps);
  visit(&Output::commits);
  visit(&Output::outcomes);
  visit(&Output::snapshot_sends);
  visit(&Output::lost);
  visit(&Output::elected);
  visit(&Output::yielded);
  visit(&Output::hand_overs);
}

}  // namespace

void Output::Clear() {
  ForEachList([this](auto list) { (this->*list).clear(); });
  has_forgotten = has_committed_change = has_sent = false;
}

void Output::MoveTo(Output* to) {
  ForEachList([this, to](auto list) {
    auto& items = this->*list;
    auto& all = to->*list;
    if (all.empty()) return all.swap(items);
    all.insert(all.end(), std::make_move_iterator(items.begin()),
               std::make_move_iterator(items.end()));
  });
  to->has_forgotten |= has_forgotten;
  to->has_committed_change |= has_committed_change;
  to->has_sent |= has_sent;
  Clear();
}

}  // namespace torc::cluster
