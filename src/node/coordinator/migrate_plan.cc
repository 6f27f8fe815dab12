// MIGRATE of keys in several slots. They are locked and fetched, the client's node talks to the other
// server, and those that it has taken are deleted. If the attempt fails after the talk, they are on both
// servers, as after a timeout.

#include <algorithm>
#include <utility>

#include "features/keys/migration.h"
#include "node/coordinator/plan.h"

namespace torc::cluster {
namespace {

struct MigrationState final : PlanState {
  Migration migration;
  std::vector<std::pair<std::string, int64_t>>
      values;  // by key: DUMP's reply, and the time to live
  std::optional<MigrationTalk> talk;
};

void FetchMigrated(Stage& stage) {
  Buffer error;
  ReplyWriter reply(&error, stage.call().protocol);
  std::optional<Migration> migration = ParseMigration(ArgCursor(stage.argv(), 1), reply);
  if (!migration.has_value()) return stage.Reply(std::string(error.view()));
  if (migration->keys.empty()) return stage.Reply("+NOKEY\r\n");
  for (const std::string_view key : migration->keys) {
    stage.Ask({"DUMP", std::string(key)}).op = Step::Op::kCopy;
    stage.Ask({"PTTL", std::string(key)});
  }
  stage.StateAs<MigrationState>().migration = *std::move(migration);
}

// False if none of the keys exists.
bool BeginMigrationTalk(Stage& stage, MigrationState* state) {
  const std::vector<std::string_view> named = std::exchange(state->migration.keys, {});
  for (size_t i = 0; i < named.size(); ++i) {
    std::string& dump = stage.answers()[2 * i];
    const int64_t ttl_ms = IntegerOf(stage.answers()[2 * i + 1]);
    if (IsNull(dump)) continue;
    state->migration.keys.push_back(named[i]);
    state->values.emplace_back(std::move(dump), ttl_ms < 0 ? 0 : std::max<int64_t>(ttl_ms, 1));
  }
  if (state->values.empty()) return false;
  state->talk.emplace(*stage.state().services().process, state->migration,
                      [state](size_t key, Buffer* payload) {
                        const auto [dump, ttl_ms] = std::move(state->values[key]);
                        payload->Append(TextOf(dump));
                        return ttl_ms;
                      });
  return true;
}

}  // namespace

void PlanMigrate(Stage& stage) {
  if (stage.number() == 0) return FetchMigrated(stage);
  if (stage.PassesOnError()) return;
  auto& state = stage.StateAs<MigrationState>();
  if (stage.number() == 1 && !BeginMigrationTalk(stage, &state)) return stage.Reply("+NOKEY\r\n");
  MigrationTalk& talk = *state.talk;
  if (talk.Continue()) return stage.Yield();
  std::string reply = talk.failure().empty() ? "+OK\r\n" : EncodedError(talk.failure());
  if (state.migration.copy || talk.taken().empty()) return stage.Reply(std::move(reply));
  for (const std::string_view key : talk.taken()) stage.Ask({"DEL", std::string(key)});
  stage.EndWithReply(std::move(reply), Stage::Holds::kUnlessError);
}

}  // namespace torc::cluster
