#include "net/address_book.h"

#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "net/clock.h"
#include "net/ip_address.h"
#include "net/thread_start.h"

namespace torc {
namespace {

// The families take turns, so that one that is broken costs one attempt (RFC 8305, section 4).
Addresses WithFamiliesInTurn(Addresses addresses) {
  const auto is_v6 = [](const std::string& address) { return address.contains(':'); };
  for (auto last = addresses.begin(); last != addresses.end(); ++last) {
    const auto other = std::find_if(last + 1, addresses.end(), [&](const std::string& address) {
      return is_v6(address) != is_v6(*last);
    });
    if (other != addresses.end()) std::rotate(last + 1, other, other + 1);
  }
  return addresses;
}

// Addresses that are still valid keep their places, and new ones follow.
void RenewAddresses(const Addresses& answer, Addresses* known) {
  std::erase_if(*known, [&](const auto& one) { return !std::ranges::contains(answer, one); });
  for (std::string& address : WithFamiliesInTurn(answer)) {
    if (!std::ranges::contains(*known, address)) known->push_back(std::move(address));
  }
}

// Not a std::thread, which ends the process if the system has no threads left.
Status RunDetached(std::function<void()> work) {
  const auto run = [](void* given) -> void* {
    const std::unique_ptr<std::function<void()>> owned(static_cast<std::function<void()>*>(given));
    (*owned)();
    return nullptr;
  };
  auto* const handed = new std::function<void()>(std::move(work));
  pthread_t thread{};
  if (const int error = pthread_create(&thread, nullptr, run, handed); error != 0) {
    delete handed;
    return Status::ResourceExhausted(std::string("no thread to look the name up: ") +
                                     std::strerror(error));
  }
  pthread_detach(thread);
  return Status::Ok();
}

}  // namespace

StatusOr<Addresses> LookUpAddresses(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = getaddrinfo(name.c_str(), nullptr, &hints, &found); error != 0) {
    const bool is_denied = error == EAI_NONAME || error == EAI_NODATA;
    return Status(is_denied ? StatusCode::kNotFound : StatusCode::kUnavailable,
                  gai_strerror(error));
  }
  Addresses addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    char text[NI_MAXHOST];
    const int error = getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof(text), nullptr, 0,
                                  NI_NUMERICHOST);
    if (error == 0) addresses.emplace_back(text);
  }
  freeaddrinfo(found);
  return addresses;
}

const std::shared_ptr<AddressBook>& AddressBook::OfProcess() {
  static const auto book = std::make_shared<AddressBook>(LookUpAddresses);
  return book;
}

Status AddressBook::Ask(const std::string& name, const void* asker, OnAnswer on_answer) {
  const std::lock_guard lock(mutex_);
  TORC_RETURN_IF_ERROR(BeginLookUp(name));
  entries_[name].askers[asker] = std::move(on_answer);
  return Status::Ok();
}

void AddressBook::Leave(const std::string& name, const void* asker) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(name);
  if (found != entries_.end()) found->second.askers.erase(asker);
}

void AddressBook::Learn(const std::string& name) {
  constexpr int64_t kRecentUs = 1'000'000;
  if (name.empty() || IpAddress::Parse(name).has_value()) return;
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(name);
  if (found != entries_.end() && MonotonicNow() - found->second.known.asked_at < kRecentUs) return;
  (void)BeginLookUp(name);  // whoever needs the name asks again
}

AddressBook::Known AddressBook::Find(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(name);
  return found == entries_.end() ? Known() : found->second.known;
}

void AddressBook::Prefer(const std::string& name, const std::string& address) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(name);
  if (found == entries_.end()) return;
  std::ranges::stable_partition(found->second.known.addresses,
                                [&](const std::string& one) { return one == address; });
}

void AddressBook::Defer(const std::string& name, const std::string& address) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(name);
  if (found == entries_.end()) return;
  std::ranges::stable_partition(found->second.known.addresses,
                                [&](const std::string& one) { return one != address; });
}

Status AddressBook::BeginLookUp(const std::string& name) {
  if (!entries_.contains(name) && entries_.size() >= kNamesMax && !ForgetOldest())
    return Status::ResourceExhausted("too many names are being looked up");
  Entry& entry = entries_[name];
  if (entry.is_looked_up) return Status::Ok();
  TORC_RETURN_IF_ERROR(RunDetached([book = shared_from_this(), name] { book->LookUp(name); }));
  entry.is_looked_up = true;
  entry.known.asked_at = MonotonicNow();
  return Status::Ok();
}

bool AddressBook::ForgetOldest() {
  const auto oldest = std::ranges::min_element(entries_, {}, [](const auto& named) {
    return std::pair(named.second.is_looked_up, named.second.known.asked_at);
  });
  if (oldest->second.is_looked_up) return false;
  entries_.erase(oldest);
  return true;
}

void AddressBook::LookUp(const std::string& name) {
  BeginThread("torc-look-up");
  const StatusOr<Addresses> answer = resolver_(name);
  const std::lock_guard lock(mutex_);
  Entry& entry = entries_[name];
  entry.is_looked_up = false;
  if (answer.ok()) {
    RenewAddresses(*answer, &entry.known.addresses);
    entry.known.answered_at = MonotonicNow();
  } else if (answer.status().code() == StatusCode::kNotFound) {
    entry.known.addresses.clear();
  }
  for (const auto& [asker, on_answer] : std::exchange(entry.askers, {})) on_answer(answer.status());
}

}  // namespace torc
