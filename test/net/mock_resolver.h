#pragma once

// An AddressBook whose look-ups are answered, refused or held up as a test says.

#include <condition_variable>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "net/address_book.h"

namespace torc {

class MockResolver {
 public:
  MockResolver() = default;
  // Ends the look-ups that are still held up.
  ~MockResolver() {
    const std::lock_guard lock(zone_->mutex);
    zone_->is_closed = true;
    zone_->changed.notify_all();
  }
  MockResolver(const MockResolver&) = delete;
  MockResolver& operator=(const MockResolver&) = delete;

  // The answer from now on. Without one, look-ups wait.
  void Set(const std::string& name, const std::optional<StatusOr<Addresses>>& answer) {
    const std::lock_guard lock(zone_->mutex);
    zone_->answers.erase(name);
    if (answer.has_value()) zone_->answers.emplace(name, *answer);
    zone_->changed.notify_all();
  }
  // Sets the answer, and returns when the book has it.
  Status Tell(const std::string& name, const StatusOr<Addresses>& answer) {
    Set(name, answer);
    const auto told = std::make_shared<std::promise<Status>>();
    auto awaited = told->get_future();
    TORC_RETURN_IF_ERROR(
        book->Ask(name, this, [told](const Status& end) { told->set_value(end); }));
    return awaited.get();
  }

 private:
  // Shared with the threads of look-ups, which may outlive the test.
  struct Zone {
    StatusOr<Addresses> LookUp(const std::string& name) {
      std::unique_lock lock(mutex);
      changed.wait(lock, [&] { return is_closed || answers.contains(name); });
      return is_closed ? Status::Unavailable("closed") : answers.at(name);
    }
    std::mutex mutex;
    std::condition_variable changed;
    std::map<std::string, StatusOr<Addresses>> answers;
    bool is_closed = false;
  };
  const std::shared_ptr<Zone> zone_ = std::make_shared<Zone>();

 public:
  const std::shared_ptr<AddressBook> book = std::make_shared<AddressBook>(
      [zone = zone_](const std::string& name) { return zone->LookUp(name); });
};

}  // namespace torc
