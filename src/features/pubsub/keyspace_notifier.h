#pragma once

// Keyspace notifications: the events of all effects, published as messages as far as
// notify-keyspace-events asks for their class and channel. Listens to the effects only while
// something is asked for.
//
//   K  __keyspace@<db>__:<key>                 event
//   E  __keyevent@<db>__:<event>               key
//
// and of events that know the fields of a hash which they are about (Redis 8.8):
//
//   S  __subkeyspace@<db>__:<key>              event|fields
//   T  __subkeyevent@<db>__:<event>            length:key|fields
//   I  __subkeyspaceitem@<db>__:<key>\n<field> event; one message for each field
//   V  __subkeyspaceevent@<db>__:<event>|<key> fields
//
// where fields are "length:field,length:field…".

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "command/services.h"
#include "store/effects.h"

namespace torc {

class KeyspaceNotifier;

// Which notifications are wanted; one per process.
struct NotificationOptions {
  bool keyspace = false;  // K
  bool keyevent = false;  // E
  std::string of_fields;  // letters of STIV
  std::string classes;    // letters of EventClass, in Redis's order
  // Those that act on it; told when it has changed.
  std::vector<KeyspaceNotifier*> notifiers = {};

  bool any() const { return (keyspace || keyevent || !of_fields.empty()) && !classes.empty(); }
  bool Wants(char field_channel) const {
    return of_fields.find(field_channel) != std::string::npos;
  }
};

// Declares notify-keyspace-events. `options` must outlive the registry.
void DeclareNotificationOptions(ConfigRegistry& config, NotificationOptions* options);

class KeyspaceNotifier final : public EffectSink {
 public:
  // All must outlive the notifier.
  KeyspaceNotifier(NotificationOptions* options, const Services* services, EffectFeed* feed);
  ~KeyspaceNotifier();
  KeyspaceNotifier(const KeyspaceNotifier&) = delete;
  KeyspaceNotifier& operator=(const KeyspaceNotifier&) = delete;

  // The setting has changed. Never within an effect.
  void Follow();
  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t unit) override { (void)unit; }
  bool shows_order() const override { return true; }

 private:
  void Publish(const std::string& channel, std::string_view message) const;
  void PublishFields(const KeyEvent& event, const std::string& db) const;

  NotificationOptions* options_;
  const Services* services_;
  EffectFeed* feed_;
  bool listening_ = false;
};

}  // namespace torc
