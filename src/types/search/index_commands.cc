// The commands that change the catalog of indexes: FT.CREATE, FT.ALTER, FT.DROPINDEX, and those of
// aliases, synonyms and dictionaries.

#include <algorithm>
#include <string>
#include <vector>

#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/value_type.h"
#include "types/search/indexes.h"
#include "types/search/query_commands.h"
#include "types/search/search_commands.h"
#include "types/search/text/analyzer.h"
#include "types/search/text/synonyms.h"

namespace torc {
namespace {

using IndexRecord = Indexes::Record;

const IndexRecord* OpenOrReply(CommandContext& context, std::string_view name,
                               uint16_t use = kKeyAccess) {
  const auto record =
      Indexes::Of(context.services).Open(context.session, context.command, context.argv, name, use);
  if (!record.ok()) context.reply.Error(record.status().message());
  return record.ok() ? *record : nullptr;
}

// Why the cluster cannot have such an index; empty if it can, or there is none.
std::string_view RefusalByCluster(const CommandContext& context, const IndexRecord& record) {
  const ClusterInterface* const cluster = context.services.cluster;
  if (cluster == nullptr) return {};
  if (!cluster->cluster_map().founded) return errors::kClusterDown;
  if (record.spec->definition.skips_initial_scan)
    return "ERR SKIPINITIALSCAN is not supported in a cluster";
  const std::string_view refusal = RefusalOfAvailableKeys(context.services, *record.spec);
  return refusal.empty() ? cluster->RefusalOfText({}, SavedRecord(record).size()) : refusal;
}

// Replies either way.
bool PutRecord(CommandContext& context, IndexRecord record,
               ShardIndexes::Existing existing = ShardIndexes::Existing::kScanned) {
  if (const std::string_view refusal = RefusalByCluster(context, record); !refusal.empty()) {
    context.reply.Error(refusal);
    return false;
  }
  Indexes::Of(context.services).Put(context.services, std::move(record), existing);
  context.ChangedSilently();
  context.reply.Ok();
  return true;
}

bool RefuseLongName(CommandContext& context, std::string_view name) {
  if (name.size() <= Indexes::kNameBytesMax) return false;
  context.reply.Error("ERR The name of an index or an alias has at most 256 bytes");
  return true;
}

void CreateIndex(CommandContext& context, ArgCursor args) {
  const Indexes& indexes = Indexes::Of(context.services);
  const std::string_view name = args.Next();
  const Argv words = args.Rest();
  if (RefuseLongName(context, name)) return;
  if (indexes.Find(context.session.db, name) != nullptr)
    return context.reply.Error("Index already exists");
  if (indexes.records().size() >= Indexes::kIndexesMax)
    return context.reply.Error("ERR There can be 1024 indexes at most");
  const auto spec =
      IndexSpec::Make(context.session.db, std::string(name), {words.begin(), words.end()});
  if (!spec.ok()) return context.reply.Error(spec.status().message());
  const IndexDefinition& definition = (*spec)->definition;
  if (!MayUseDocuments(context.session, context.command, context.argv, definition, kKeyAccess))
    return context.reply.Error(kNoRightsToIndex);
  using Existing = ShardIndexes::Existing;
  PutRecord(context, {*spec},
            definition.skips_initial_scan ? Existing::kLeftOut : Existing::kScanned);
}

void AlterIndex(CommandContext& context, ArgCursor args) {
  const IndexRecord* const record = OpenOrReply(context, args.Next());
  if (record == nullptr) return;
  if (args.Take("SKIPINITIALSCAN"))
    return context.reply.Error("ERR FT.ALTER does not support SKIPINITIALSCAN");
  if (!args.Take("SCHEMA") || !args.Take("ADD") || args.AtEnd())
    return context.reply.Error("ERR FT.ALTER needs SCHEMA ADD and at least one field");
  const auto spec = record->spec->WithFields(args.Rest());
  if (!spec.ok()) return context.reply.Error(spec.status().message());
  PutRecord(context, {*spec, record->aliases, record->synonyms});
}

// An index follows its keys, so the key goes with or without DD, as in Redis.
void DeleteDocument(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  const KeyRef key = context.Key(args.Key());
  args.Take("DD");
  if (!args.Done(context.reply)) return;
  const IndexRecord* const record = OpenOrReply(context, name);
  if (record == nullptr) return;
  const Keyspace::Found found = context.Find(key);
  const bool is_covered = found && record->spec->Covers(*found.entry);
  if (is_covered) context.Delete(key, found);
  context.reply.Integer(is_covered ? 1 : 0);
}

// It is routed by its key, so it is not of the group of the other commands.
constexpr CommandSpec kDeleteDocument = {
    .name = "ft.del",
    .arity = AtLeast(3),
    .group = Group::kGeneric,
    .since = "8.0.0",
    .flags = kWrite,
    .acl = kAclSearch,
    .keys = {OneKey(2, kKeyRemove | kKeyDelete)},
    .syntax = "index key [DD]",
    .complexity = "O(N) with N the size of the document",
    .summary = "Deletes a key that has a prefix and the type of an index.",
    .fanout = Fanout::kDeleteDocument};

// In a cluster the documents are on several nodes, and a transaction deletes them beforehand.
bool DeleteDocuments(CommandContext& context, const IndexSpec& spec) {
  if (context.services.cluster != nullptr) {
    context.reply.Error("ERR In a cluster FT.DROPINDEX DD cannot be part of a transaction");
    return false;
  }
  const PartitionSet all = AllPartitionsOf(context.services);
  const auto shards = Indexes::Of(context.services)
                          .CatchUp(context.services, spec, all, Indexes::Patience::kToTheEnd);
  if (!shards.ok()) {
    context.reply.Error(shards.status().message());
    return false;
  }
  std::vector<std::string> keys;
  for (ShardIndexes* shard : *shards) {
    const ShardIndex& index = shard->Of(spec);
    for (const Document& document : index.documents()) {
      if (index.IsCurrent(document)) keys.push_back(document.key);
    }
  }
  context.Replay({"FT.DROPINDEX", spec.name});
  // First, so that the index does not follow each deletion.
  Indexes::Of(context.services).Drop(context.services, spec);
  for (const std::string& text : keys) {
    const KeyRef key = context.Key(text);
    const Keyspace::Found found = context.Find(key);
    if (found) context.Delete(key, found);
  }
  return true;
}

void DropIndex(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  const bool deletes = args.Take("DD");
  if (!args.Done(context.reply)) return;
  const IndexRecord* const record =
      OpenOrReply(context, name, deletes ? kKeyAccess | kKeyDelete : kKeyAccess);
  if (record == nullptr) return;
  if (!deletes) {
    Indexes::Of(context.services).Drop(context.services, *record->spec);
  } else if (!DeleteDocuments(context, *record->spec)) {
    return;
  }
  context.ChangedSilently();
  context.reply.Ok();
}

IndexRecord WithoutAlias(IndexRecord record, std::string_view alias) {
  std::erase(record.aliases, alias);
  return record;
}

// FT.ALIASADD and FT.ALIASUPDATE.
void SetAlias(CommandContext& context, ArgCursor args) {
  constexpr size_t kAliasesMax = 1024;
  Indexes& indexes = Indexes::Of(context.services);
  const std::string_view alias = args.Next();
  const std::string_view name = args.Next();
  const IndexRecord* const record = OpenOrReply(context, name);
  if (record == nullptr || RefuseLongName(context, alias)) return;
  if (record->spec->name != name) return context.reply.Error("Unknown Index name: it is an alias");
  const IndexRecord* const holder = indexes.Find(context.session.db, alias);
  if (holder != nullptr &&
      (holder->spec->name == alias || context.command.spec.name == "ft.aliasadd"))
    return context.reply.Error("Alias already exists");
  if (holder != nullptr && OpenOrReply(context, alias) == nullptr) return;
  if (record->aliases.size() >= kAliasesMax)
    return context.reply.Error("ERR An index can have 1024 aliases at most");
  IndexRecord changed = WithoutAlias(*record, alias);
  changed.aliases.emplace_back(alias);
  if (PutRecord(context, std::move(changed)) && holder != nullptr && holder != record)
    indexes.Put(context.services, WithoutAlias(*holder, alias));
}

void DeleteAlias(CommandContext& context, ArgCursor args) {
  const std::string_view alias = args.Next();
  const IndexRecord* const holder = Indexes::Of(context.services).Find(context.session.db, alias);
  if (holder == nullptr || holder->spec->name == alias)
    return context.reply.Error("Alias does not exist");
  if (OpenOrReply(context, alias) != nullptr) PutRecord(context, WithoutAlias(*holder, alias));
}

void ListAliases(CommandContext& context, ArgCursor args) {
  const IndexRecord* const record = OpenOrReply(context, args.Next());
  if (record == nullptr) return;
  context.TellsData();
  context.reply.Set(record->aliases.size());
  for (const std::string& alias : record->aliases) context.reply.Bulk(alias);
}

// Replies an error if one of the words is empty or too long.
bool RefuseBadWords(CommandContext& context, Argv words, size_t bytes_max) {
  const auto fits = [&](std::string_view word) {
    return !word.empty() && word.size() <= bytes_max;
  };
  if (std::ranges::all_of(words, fits)) return false;
  context.reply.Error(Format("ERR A name or a term has from 1 to %zu bytes", bytes_max));
  return true;
}

void UpdateSynonyms(CommandContext& context, ArgCursor args) {
  const IndexRecord* const record = OpenOrReply(context, args.Next());
  if (record == nullptr ||
      RefuseBadWords(context, context.argv.subspan(2), Synonyms::kWordBytesMax))
    return;
  const std::string_view group = args.Next();
  args.TakeWith("SKIPINITIALSCAN", 1);  // nothing is scanned: they hold for all documents at once
  std::shared_ptr<Synonyms> synonyms = record->synonyms;
  // A cluster may yet refuse the change, so there it is made in a copy.
  if (synonyms == nullptr || context.services.cluster != nullptr)
    synonyms = std::make_shared<Synonyms>(synonyms ? *synonyms : Synonyms());
  Synonyms::Names words;
  for (const std::string_view word : args.Rest()) words.insert(FoldCase(word));
  if (!synonyms->AddAll(group, words))
    return context.reply.Error(
        Format("ERR An index has at most %zu synonyms", Synonyms::kPairsMax));
  PutRecord(context, {record->spec, record->aliases, std::move(synonyms)});
}

void DumpSynonyms(CommandContext& context, ArgCursor args) {
  const IndexRecord* const record = OpenOrReply(context, args.Next());
  if (record == nullptr) return;
  context.TellsData();
  if (record->synonyms == nullptr) return context.reply.Map(0);
  context.reply.Map(record->synonyms->groups_by_word().size());
  for (const auto& [word, groups] : record->synonyms->groups_by_word()) {
    context.reply.Bulk(word);
    context.reply.Array(groups.size());
    for (const std::string& group : groups) context.reply.Bulk(group);
  }
}

// FT.DICTADD, FT.DICTDEL and FT.DICTDROP.
void ChangeDictionary(CommandContext& context, ArgCursor args) {
  const ClusterInterface* const cluster = context.services.cluster;
  if (cluster != nullptr && !cluster->cluster_map().founded)
    return context.reply.Error(errors::kClusterDown);
  if (RefuseBadWords(context, context.argv.subspan(1), Dictionaries::kWordBytesMax)) return;
  Dictionaries& dictionaries = Indexes::Of(context.services).dictionaries();
  const Dictionaries::Name name(context.session.db, args.Next());
  Dictionaries::Words words;
  for (const std::string_view word : args.Rest()) words.emplace(word);
  if (context.command.spec.name == "ft.dictdrop") {
    if (const auto all = dictionaries.Find(name.first, name.second)) words = *all;
    // A form that Redis and earlier releases know.
    ReplayForm form = {"FT.DICTDEL", name.second};
    form.insert(form.end(), words.begin(), words.end());
    if (!words.empty()) context.Replay(std::move(form));
  }
  const StatusOr<size_t> count = context.command.spec.name == "ft.dictadd"
                                     ? dictionaries.Add(context.services, name, std::move(words))
                                     : dictionaries.Remove(context.services, name, words);
  if (!count.ok()) return context.reply.Error(count.status().message());
  *count > 0 ? context.ChangedSilently() : context.TellsData();
  context.reply.Integer(static_cast<int64_t>(*count));
}

void DumpDictionary(CommandContext& context, ArgCursor args) {
  context.TellsData();
  const auto words =
      Indexes::Of(context.services).dictionaries().Find(context.session.db, args.Next());
  if (words == nullptr) return context.reply.Set(0);
  context.reply.Set(words->size());
  for (const std::string& word : *words) context.reply.Bulk(word);
}

void ListIndexes(CommandContext& context, ArgCursor /*args*/) {
  context.TellsData();
  const size_t mark = context.reply.SetLater();
  size_t count = 0;
  for (const auto& [key, record] : Indexes::Of(context.services).records()) {
    if (key.first != context.session.db) continue;
    context.reply.Bulk(key.second);
    ++count;
  }
  context.reply.CloseSet(mark, count);
}

// For utils/backup: the database and the words of each command that makes the indexes again.
void DumpDefinitions(CommandContext& context, ArgCursor /*args*/) {
  context.TellsData();
  ReplyWriter& reply = context.reply;
  const size_t mark = reply.ArrayLater();
  size_t count = 0;
  const auto write = [&](DbIndex db, std::string_view command, const std::string& name,
                         std::span<const std::string> words) {
    ++count;
    reply.Array(3 + words.size());
    reply.Integer(db.value());
    reply.Bulk(command);
    reply.Bulk(name);
    for (const std::string& word : words) reply.Bulk(word);
  };
  for (const auto& [key, record] : Indexes::Of(context.services).records()) {
    write(key.first, "FT.CREATE", key.second, record.spec->words);
    for (const std::string& alias : record.aliases)
      write(key.first, "FT.ALIASUPDATE", alias, {&key.second, 1});
    if (record.synonyms == nullptr) continue;
    for (const auto& [group, words] : record.synonyms->words_by_group()) {
      std::vector<std::string> rest = {group, "SKIPINITIALSCAN"};
      rest.insert(rest.end(), words.begin(), words.end());
      write(key.first, "FT.SYNUPDATE", key.second, rest);
    }
  }
  for (const auto& [key, words] : Indexes::Of(context.services).dictionaries().all())
    write(key.first, "FT.DICTADD", key.second, std::vector(words->begin(), words->end()));
  reply.CloseArray(mark, count);
}

}  // namespace

void RegisterIndexCommands(CommandRegistry& registry) {
  const auto add = [&](std::string_view name, Arity arity, uint32_t flags, Handler handler,
                       std::string_view syntax, std::string_view summary) {
    CommandSpec spec = SearchSpec(name, arity, flags, syntax, summary);
    spec.complexity = "O(1); keys are indexed and freed in the background";
    if (handler == DropIndex) spec.acl |= kAclDangerous;
    if (handler == DumpDefinitions) spec.traits |= kIsPolled;
    registry.Add(spec, handler);
  };
  constexpr uint32_t kChanges = kWrite | kNoScript;
  add("ft.create", AtLeast(2), kChanges | kDenyOom, CreateIndex,
      "index [option [option ...]] SCHEMA field [field ...]",
      "Creates an index over hashes or JSON.");
  add("ft.alter", AtLeast(5), kChanges | kDenyOom, AlterIndex, "index SCHEMA ADD field [field ...]",
      "Adds fields to an index, and builds it again.");
  add("ft.dropindex", AtLeast(2), kChanges, DropIndex, "index [DD]",
      "Deletes an index, and with DD its documents.");
  registry.Add(kDeleteDocument, DeleteDocument);
  add("ft.aliasadd", Exactly(3), kChanges, SetAlias, "alias index", "Gives an index another name.");
  add("ft.aliasupdate", Exactly(3), kChanges, SetAlias, "alias index",
      "Gives an index another name, which another index may have had.");
  add("ft.aliasdel", Exactly(2), kChanges, DeleteAlias, "alias", "Deletes an alias.");
  add("ft.aliaslist", Exactly(2), kReadonly, ListAliases, "index",
      "Lists the aliases of an index.");
  add("ft.synupdate", AtLeast(4), kChanges | kDenyOom, UpdateSynonyms,
      "index group [SKIPINITIALSCAN] term [term ...]", "Adds terms to a group of synonyms.");
  add("ft.syndump", Exactly(2), kReadonly, DumpSynonyms, "index",
      "Lists the synonyms of an index, each with its groups.");
  add("ft.dictadd", AtLeast(3), kChanges | kDenyOom, ChangeDictionary, "dictionary term [term ...]",
      "Adds terms to a dictionary for FT.SPELLCHECK.");
  add("ft.dictdel", AtLeast(3), kChanges, ChangeDictionary, "dictionary term [term ...]",
      "Removes terms from a dictionary.");
  add("ft.dictdrop", Exactly(2), kChanges, ChangeDictionary, "dictionary",
      "Removes all terms from a dictionary.");
  add("ft.dictdump", Exactly(2), kReadonly, DumpDictionary, "dictionary",
      "Lists the terms of a dictionary.");
  add("ft._dump", Exactly(1), kAdmin, DumpDefinitions, "",
      "Returns the commands that make the indexes of all databases.");
  add("ft._list", Exactly(1), kReadonly, ListIndexes, "", "Lists the indexes of the database.");
}

}  // namespace torc
