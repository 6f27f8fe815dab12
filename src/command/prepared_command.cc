#include "command/prepared_command.h"

#include "base/bytes.h"
#include "command/session/stamp.h"
#include "command/spec/key_extraction.h"
#include "store/keyspace.h"
#include "store/part_prefetcher.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// What all calls with the same first word and as many words have in common.
struct CallShape {
  const Command* command = nullptr;
  uint32_t key_position = 0;         // 0: there is no key
  uint32_t likely_key_position = 0;  // of one whose keys are counted, as a script's are
  bool is_plain = false;
  bool has_part = false;
};

uint32_t LikelyKeyPosition(const KeySpec& spec, size_t argc) {
  if (spec.begin != KeySpec::Begin::kIndex || spec.find != KeySpec::Find::kKeyNum) return 0;
  const auto position = static_cast<uint32_t>(spec.index + spec.first_key_at);
  return position < argc ? position : 0;
}

[[gnu::noinline, gnu::flatten]] CallShape ShapeOf(const Services& services, const Session& session,
                                                  Argv argv) {
  if (session.forward_round != 0 && argv.size() > 2 && ParseStamp(argv[0]).has_value()) {
    return {.likely_key_position = 2};
  }
  const Command* const command = FindCalled(services, session, argv[0]);
  if (command == nullptr) return {};
  return {.command = command,
          .key_position = FirstKeyPosition(*command, argv.size()),
          .likely_key_position = LikelyKeyPosition(command->spec.keys[0], argv.size()),
          .is_plain = command->is_plain && command->ArityFits(argv.size()),
          .has_part = command->PartOf(argv).data() != nullptr};
}

// Of names of 2 to 8 bytes, as the frequent ones are; of others it says no.
bool IsSameName(std::string_view one, std::string_view other) {
  const size_t size = one.size();
  const auto is_same = [&]<typename Word>(Word /*kind*/) {
    const size_t last = size - sizeof(Word);
    return LoadLe<Word>(one.data()) == LoadLe<Word>(other.data()) &&
           LoadLe<Word>(one.data() + last) == LoadLe<Word>(other.data() + last);
  };
  if (size != other.size()) return false;
  if (size >= 2 && size <= 4) return is_same(uint16_t{});
  return size > 4 && size <= 8 && is_same(uint32_t{});
}

// `others`: null if all keys are `own`'s.
const EntryTable* OwnTable(const Keyspace& own, const Dataset* others, DbIndex db,
                           PartitionId partition) {
  const bool is_own = others == nullptr || &others->Owner(partition) == &own;
  return is_own ? own.TableOf(db, partition) : nullptr;
}

// The word may be no key: it is fetched, and nothing is decided by it.
[[gnu::noinline]] void Guess(const Keyspace& own, const Dataset* others, DbIndex db,
                             std::string_view word, PreparedCommand* prepared) {
  const KeyRef key = own.Ref(word);
  prepared->key.hash = key.hash;
  prepared->table = OwnTable(own, others, db, key.partition);
}

void Fill(const Keyspace& own, const Dataset* others, DbIndex db, const CallShape& shape, Argv argv,
          PreparedCommand* prepared) {
  if (shape.key_position == 0) {
    *prepared = {.command = shape.command, .key = {}, .is_plain = shape.is_plain};
    if (shape.likely_key_position != 0)
      Guess(own, others, db, argv[shape.likely_key_position], prepared);
    return;
  }
  prepared->command = shape.command;
  prepared->is_plain = shape.is_plain;
  prepared->is_in_memory = false;
  prepared->part = shape.has_part ? shape.command->PartOf(argv) : std::string_view();
  // Field by field: a copy of the whole reads wider than was just written, and waits for that.
  const auto [text, hash, partition] = own.Ref(argv[shape.key_position]);
  prepared->key.text = {text.data(), text.size()};
  prepared->key.hash = hash;
  prepared->key.partition = partition;
  prepared->table = OwnTable(own, others, db, partition);
}

}  // namespace

const Command* FindCalled(const Services& services, const Session& session, std::string_view name) {
  const CommandRegistry& commands = *services.process->commands;
  if (!session.internal || !commands.has_renamed()) return commands.Find(name);
  // What is replayed was recorded under the commands' own names; but a Redis logs what its clients
  // said.
  const Command* const own = commands.FindOwn(name);
  return own != nullptr ? own : commands.Find(name);
}

PreparedCommand Prepare(const Services& services, const Session& session, Argv argv) {
  PreparedCommand prepared;
  Fill(*services.keyspace, services.process->dataset, session.db, ShapeOf(services, session, argv),
       argv, &prepared);
  return prepared;
}

// Pipelines are mostly runs of the same command.
[[gnu::flatten]] bool Prepare(const Services& services, const Session& session,
                              const RequestBatch& batch, size_t first,
                              std::span<PreparedCommand> prepared) {
  const RequestBatch::Command* request = batch.commands.data() + first;
  const std::string_view* const args = batch.args.data();
  const Keyspace& own = *services.keyspace;
  const Dataset* const dataset = services.process->dataset;
  const Dataset* const others = dataset->shards().size() > 1 ? dataset : nullptr;
  Argv before;
  CallShape shape;
  bool may_yield = false;
  for (PreparedCommand& command : prepared) {
    const Argv argv(args + request->first_arg, request->arg_count);
    ++request;
    if (argv.size() != before.size() || !IsSameName(argv[0], before[0])) {
      shape = ShapeOf(services, session, argv);
      before = argv;
      may_yield |= !shape.is_plain || shape.command->Has(kMayYield);
    }
    Fill(own, others, session.db, shape, argv, &command);
  }
  return may_yield;
}

[[gnu::flatten]] void Prefetch(const Keyspace& keyspace, std::span<PreparedCommand> prepared) {
  const auto sought = [prepared](size_t i) {
    return EntryTable::Sought{prepared[i].table, prepared[i].key.hash};
  };
  if (keyspace.tier() != nullptr && keyspace.tier()->is_quiet()) {
    EntryTable::Prefetch(prepared.size(), sought, [prepared](size_t i, const Entry* entry) {
      prepared[i].is_in_memory = IsSameKey(entry->key(), prepared[i].key.text);
    });
  } else {
    EntryTable::Prefetch(prepared.size(), sought);
  }
  PartPrefetcher parts(&keyspace);
  for (const PreparedCommand& command : prepared) {
    if (command.part.data() == nullptr || command.table == nullptr) continue;
    // Were it another key's, the wrong lines would be fetched, and no more.
    parts.Add(command.table->Likely(command.key.hash), &command.part);
  }
  parts.Finish();
}

}  // namespace torc
