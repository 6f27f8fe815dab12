#pragma once

// AddressBook: what host names stand for, and which of their addresses to try first.
//
// The system's resolver blocks, for five seconds with each name server that is down, and cannot be
// interrupted. So each name is looked up on a thread of its own, which nobody waits for, and the last
// answer is kept for the time in which there is no new one (RFC 8767). A resolver library would need
// no threads, but would bypass nsswitch.conf and the machine's caches.
//
// Thread-safe.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/ids.h"
#include "torc/status.h"

namespace torc {

// IP addresses as text, without ports.
using Addresses = std::vector<std::string>;

// Asks the system, and blocks. In the order that it prefers. kNotFound: there is no such name; other
// errors say nothing about the name.
StatusOr<Addresses> LookUpAddresses(const std::string& name);

class AddressBook : public std::enable_shared_from_this<AddressBook> {
 public:
  // Beyond these, the name that was least recently asked for is forgotten.
  static constexpr size_t kNamesMax = 4096;

  using Resolver = std::function<StatusOr<Addresses>(const std::string& name)>;
  // Runs on the look-up's thread while the book is locked.
  using OnAnswer = std::function<void(const Status&)>;
  struct Known {
    Addresses addresses{};  // in the order to try them
    MonoUs answered_at{};   // when the resolver last gave them
    MonoUs asked_at{};      // when the latest look-up began
  };

  // The book must be owned by a shared_ptr: a look-up may outlive all its users.
  explicit AddressBook(Resolver resolver) : resolver_(std::move(resolver)) {}
  // One for the process, like the resolver behind it: what one thread has learnt serves the others.
  static const std::shared_ptr<AddressBook>& OfProcess();

  // Begins a look-up, or joins the one that is under way. Calls `on_answer` when it ends, unless
  // `asker` has left. Fails if no look-up can begin.
  Status Ask(const std::string& name, const void* asker, OnAnswer on_answer);
  void Leave(const std::string& name, const void* asker);
  // Looks up a name that may be needed later, unless that was done a moment ago.
  void Learn(const std::string& name);
  Known Find(const std::string& name) const;

  // The address is tried first from now on, or last.
  void Prefer(const std::string& name, const std::string& address);
  void Defer(const std::string& name, const std::string& address);

 private:
  struct Entry {
    Known known;
    bool is_looked_up = false;  // a thread is at it
    std::map<const void*, OnAnswer> askers;
  };

  // These two need the lock.
  Status BeginLookUp(const std::string& name);
  bool ForgetOldest();
  void LookUp(const std::string& name);

  const Resolver resolver_;
  mutable std::mutex mutex_;
  std::map<std::string, Entry> entries_;  // guarded by mutex_
};

}  // namespace torc
