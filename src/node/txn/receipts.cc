#include "node/txn/receipts.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "node/driver_bug.h"
#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

constexpr size_t kReceiptHeadBytes = sizeof(uint32_t) + sizeof(uint64_t);
constexpr size_t kReceiptOverheadBytes = 96;
// So much an account keeps for its next writes.
constexpr size_t kAccountSpareBytes = 512;

std::string ReceiptName(uint64_t sender, uint32_t index) {
  std::string name;
  ByteWriter writer(&name);
  writer.U64(sender);
  writer.U32(index);
  return name;
}

}  // namespace

Receipts::Accounts& Receipts::AccountsOf(PartitionId partition) {
  accounts_.resize(state_->groups.size());
  return accounts_[partition.value()];
}

void Receipts::Lead(PartitionId partition) {
  if (IsPlanted(DriverBug::kReceiptsNotRestored)) return;
  for (const std::string& name : store_.NamesOf(partition, kReceiptNameBytes)) {
    const std::string_view value = store_.Get(partition, name);
    TORC_CHECK(value.size() >= kReceiptHeadBytes, "a receipt that is committed can be read");
    ByteReader key(name);
    ByteReader head(value);
    const uint64_t sender = key.U64();
    oldest_.try_emplace(sender, 1);
    Account& account = AccountsOf(partition)[sender];
    const Record record{key.U32(), static_cast<uint32_t>(value.size() + kReceiptOverheadBytes)};
    account.round = std::max(account.round, head.U32());
    account.next_index = std::max(account.next_index, record.index + 1);
    account.size_bytes += record.size_bytes;
    account.records[head.U64()] = record;
  }
}

void Receipts::Follow(PartitionId partition) {
  if (!accounts_.empty()) AccountsOf(partition).clear();
}

Receipts::Place Receipts::Open(PartitionId partition, const Stamp& stamp) {
  uint64_t& oldest = oldest_[stamp.sender];
  oldest = std::max(oldest, stamp.oldest);
  Account& account = AccountsOf(partition)[stamp.sender];
  account.idle_looks = 0;
  account.unlogged.erase(account.unlogged.begin(), account.unlogged.lower_bound(oldest));
  return {partition, stamp.sender, oldest, &account};
}

Receipts::Recalled Receipts::Recall(PartitionId partition, const Stamp& stamp, EffectFeed* feed) {
  const Place place = Open(partition, stamp);
  Account& account = *place.account;
  if (stamp.round < account.round) return {Recalled::Kind::kVoid};
  if (stamp.is_repeat == 0) return {};
  if (std::exchange(account.round, stamp.round) < stamp.round) Write(place, 0, {}, feed);
  if (const auto found = account.unlogged.find(stamp.number); found != account.unlogged.end()) {
    return {Recalled::Kind::kRan, found->second};
  }
  const auto found = account.records.find(stamp.number);
  if (found == account.records.end()) return {};
  const std::string name = ReceiptName(stamp.sender, found->second.index);
  return {Recalled::Kind::kRan, std::string(store_.Get(partition, name).substr(kReceiptHeadBytes))};
}

void Receipts::Keep(PartitionId partition, const Stamp& stamp, std::string_view reply,
                    bool has_effects, EffectFeed* feed) {
  if (reply.size() > kReceiptBytesMax) reply = {};
  const Place place = Open(partition, stamp);
  if (!has_effects) {
    place.account->unlogged[stamp.number] = reply;
    return;
  }
  for (const auto& [number, text] : place.account->unlogged) Write(place, number, text, feed);
  place.account->unlogged.clear();
  Write(place, stamp.number, reply, feed);
}

void Receipts::Write(const Place& place, uint64_t number, std::string_view reply,
                     EffectFeed* feed) {
  Account& account = *place.account;
  auto [found, is_new] = account.records.try_emplace(number);
  if (const auto first = account.records.begin();
      is_new && first != found && first->first < place.oldest) {
    found->second = first->second;
    account.records.erase(first);
    found = account.records.find(number);
  } else if (is_new) {
    found->second.index = account.next_index++;
  }
  value_.clear();
  ByteWriter writer(&value_);
  writer.U32(account.round);
  writer.U64(number);
  writer.Bytes(reply);
  Record& record = found->second;
  account.size_bytes -= record.size_bytes;
  record.size_bytes = static_cast<uint32_t>(value_.size() + kReceiptOverheadBytes);
  account.size_bytes += record.size_bytes;
  store_.Put(place.partition, ReceiptName(place.sender, record.index), value_, feed);
}

void Receipts::Tidy(const Place& place, bool is_expired) {
  Account& account = *place.account;
  account.unlogged.erase(account.unlogged.begin(), account.unlogged.lower_bound(place.oldest));
  if (!is_expired && account.size_bytes <= kAccountSpareBytes) return;
  const auto end = is_expired ? account.records.end() : account.records.lower_bound(place.oldest);
  Words names;
  for (auto next = account.records.begin(); next != end; ++next) {
    names.push_back(ReceiptName(place.sender, next->second.index));
    account.size_bytes -= next->second.size_bytes;
  }
  account.records.erase(account.records.begin(), end);
  if (names.empty()) return;
  EffectFeed& feed = state_->shard().feed();
  feed.BeginUnit();
  store_.Erase(place.partition, names);
  if (!is_expired && account.round > 0) Write(place, 0, {}, &feed);
  feed.EndUnit();
}

void Receipts::Look(MonoUs now) {
  if (now < due()) return;
  look_at_ = now + kReceiptLookUs;
  absl::flat_hash_map<uint64_t, uint64_t> still_known;
  for (size_t i = 0; i < accounts_.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    for (auto next = accounts_[i].begin(); next != accounts_[i].end();) {
      auto& [sender, account] = *next;
      const uint64_t oldest = oldest_[sender];
      const bool is_expired = ++account.idle_looks > kReceiptKeptUs / kReceiptLookUs;
      // A unit in the middle of a hand-over would end the term.
      const bool may_write = !state_->groups.paused().Has(partition);
      if (may_write) Tidy({partition, sender, oldest, &account}, is_expired);
      const bool stays = !may_write || !is_expired;
      if (stays) still_known[sender] = oldest;
      next = stays ? std::next(next) : accounts_[i].erase(next);
    }
  }
  oldest_ = std::move(still_known);
  std::string().swap(value_);
}

}  // namespace torc::cluster
