#include "features/pubsub/keyspace_notifier.h"

#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/observers/process_totals.h"

namespace torc {
namespace {

// Every class, in the order in which CONFIG GET shows the letters.
constexpr std::string_view kAllClasses = "g$lshzxetdanocm";
// What the letter A stands for: those of Redis 7.2 but new keys and misses. Arrays come with
// them, so that A and these letters mean the same.
constexpr std::string_view kUsualClasses = "g$lshzxetd";
// Channels that tell of fields.
constexpr std::string_view kFieldChannels = "STIV";

Status SetNotifications(NotificationOptions* options, ConfigWords words) {
  NotificationOptions out;
  std::string wanted;
  std::string wanted_of_fields;
  for (const std::string& word : words) {
    for (const char letter : word) {
      if (letter == 'K') {
        out.keyspace = true;
      } else if (letter == 'E') {
        out.keyevent = true;
      } else if (kFieldChannels.find(letter) != std::string_view::npos) {
        wanted_of_fields += letter;
      } else if (letter == 'A') {
        wanted += kUsualClasses;
      } else if (kAllClasses.find(letter) != std::string_view::npos) {
        wanted += letter;
      } else {
        // Redis 7.2's text, which does not have the later letters.
        return Status::InvalidArgument("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
      }
    }
  }
  if (kUsualClasses.find_first_not_of(wanted) == std::string_view::npos) wanted += 'a';
  for (const char letter : kAllClasses) {
    if (wanted.find(letter) != std::string::npos) out.classes += letter;
  }
  for (const char letter : kFieldChannels) {
    if (wanted_of_fields.find(letter) != std::string::npos) out.of_fields += letter;
  }
  options->of_fields = out.of_fields;
  options->keyspace = out.keyspace;
  options->keyevent = out.keyevent;
  options->classes = out.classes;
  for (KeyspaceNotifier* notifier : options->notifiers) notifier->Follow();
  return Status::Ok();
}

std::string GetNotifications(const NotificationOptions& options) {
  // As in Redis, new keys are not mentioned beside A, and misses come last. Unlike there, o and c
  // are: CONFIG REWRITE would lose them.
  std::string out = options.classes;
  const bool misses = !out.empty() && out.back() == 'm';
  if (misses) out.pop_back();
  if (StartsWith(out, kUsualClasses)) out.replace(0, out.find_first_of("oc"), 1, 'A');
  if (options.keyspace) out += 'K';
  if (options.keyevent) out += 'E';
  if (misses) out += 'm';
  return out + options.of_fields;
}

}  // namespace

void DeclareNotificationOptions(ConfigRegistry& config, NotificationOptions* options) {
  config.Custom({.name = "notify-keyspace-events"},
                {.set = [options](ConfigWords words,
                                  ConfigSource) { return SetNotifications(options, words); },
                 .get = [options] { return GetNotifications(*options); },
                 .one_word = true});
}

KeyspaceNotifier::KeyspaceNotifier(NotificationOptions* options, const Services* services,
                                   EffectFeed* feed)
    : options_(options), services_(services), feed_(feed) {
  options_->notifiers.push_back(this);
  Follow();
}

KeyspaceNotifier::~KeyspaceNotifier() {
  if (listening_) feed_->Remove(this);
  std::erase(options_->notifiers, this);
}

void KeyspaceNotifier::Follow() {
  feed_->set_wants_parts(options_->any() && !options_->of_fields.empty());
  feed_->set_wants_overwrites(options_->any() &&
                              options_->classes.find_first_of("oc") != std::string::npos);
  if (options_->any() == listening_) return;
  listening_ = options_->any();
  listening_ ? feed_->Add(this) : feed_->Remove(this);
  feed_->set_announce_new_keys(listening_);
}

void KeyspaceNotifier::Publish(const std::string& channel, std::string_view message) const {
  PublishToAll(*services_, ChannelKind::kChannel, channel, message);
  if (services_->cluster != nullptr) services_->cluster->Announce(channel, message);
}

void KeyspaceNotifier::OnEffect(const Effect& effect) {
  for (const KeyEvent& event : effect.events) {
    const char letter = static_cast<char>(event.event_class);
    if (options_->classes.find(letter) == std::string::npos) continue;
    const std::string db = Format("@%u__:", event.db.value());
    if (options_->keyspace) Publish("__keyspace" + db + std::string(event.key), event.name);
    if (options_->keyevent) Publish("__keyevent" + db + std::string(event.name), event.key);
    if (!event.parts.empty()) PublishFields(event, db);
  }
}

namespace {

std::string WithLength(std::string_view text) {
  return std::to_string(text.size()) + ":" + std::string(text);
}

}  // namespace

void KeyspaceNotifier::PublishFields(const KeyEvent& event, const std::string& db) const {
  const std::string name(event.name);
  const std::string key(event.key);
  std::string fields;
  if (options_->of_fields != "I") {
    for (const std::string_view field : event.parts) {
      if (!fields.empty()) fields += ',';
      fields += WithLength(field);
    }
  }
  if (options_->Wants('S')) Publish("__subkeyspace" + db + key, name + "|" + fields);
  if (options_->Wants('T')) {
    Publish("__subkeyevent" + db + name, WithLength(key) + "|" + fields);
  }
  // A line break in the key's name would leave open where it ends.
  if (options_->Wants('I') && key.find('\n') == std::string::npos) {
    const std::string item = "__subkeyspaceitem" + db + key + '\n';
    for (const std::string_view field : event.parts) Publish(item + std::string(field), name);
  }
  if (options_->Wants('V')) Publish("__subkeyspaceevent" + db + name + "|" + key, fields);
}

}  // namespace torc
