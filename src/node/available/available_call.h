#pragma once

// AvailableCall: one command on available keys. Its ordinary handler parses it, changes the values and
// replies; then the parts that it has named are copied to the items, which other nodes get.

#include <absl/container/inlined_vector.h>

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "available/key_writer.h"
#include "command/cluster/available_policy.h"
#include "command/context.h"
#include "node/available/available_commands.h"
#include "node/available/available_values.h"

namespace torc::cluster {

class AvailableCall final : private EffectSink, private NewKeyListener {
 public:
  struct Parts {
    AvailableValues* values = nullptr;
    uint64_t cluster = 0;  // named by the contexts of versions
    const Command* command = nullptr;
  };
  // `outer` is the call as the dispatcher has it.
  AvailableCall(const Parts& parts, const CommandContext& outer);

  // Replies. Returns the events, if they are wanted.
  KeyEvents Run();

 private:
  void Settle(available::KeyName key);
  void SettleKeys();
  // Empty: the write may run.
  std::string_view Refusal() const;
  bool AdmitsWriter(available::KeyName key) const;
  void RunHandler();
  void Write();
  void Increment(available::KeyName key);
  // Returns why the key's new value cannot be an available one.
  std::string_view Replace(available::KeyName key);

  // --- Siblings
  bool ShowsSiblings() const;
  size_t SiblingCount() const;
  void TellSiblings();
  void GetVersions();
  void SetVersion();

  available::KeyName KeyAt(size_t position) const {
    return {context_.argv[position], context_.session.db.value()};
  }
  available::KeyWriter WriterOf(available::KeyName key) const { return values_.WriterOf(key); }

  // Handlers gather events only for a feed that has a sink.
  void OnEffect(const Effect& /*effect*/) override {}
  void OnUnitEnd(uint64_t /*unit*/) override {}
  void OnNewKey(DbIndex db, std::string_view key) override {
    context_.Notify(db, EventClass::kNew, "new", key);
  }

  const Parts parts_;
  AvailableValues& values_;
  const AvailableSpec& how_;
  const available::Kind kind_;  // of the parts that the command names
  const EffectFeed& outer_feed_;
  ChangeRecord changes_;
  CommandContext context_;
  absl::InlinedVector<available::KeyName, 1> written_;
  Argv named_;
  std::vector<std::string_view> scratch_;  // which that may view
};

}  // namespace torc::cluster
