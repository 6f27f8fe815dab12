// FT.CURSOR. In a cluster the client's node checks the call, and asks the others if the cursor is not
// its own (node/coordinator/search_plans.cc).

#include <optional>
#include <string>

#include "base/bytes.h"
#include "types/search/index_info.h"
#include "types/search/query_commands.h"
#include "types/search/search_commands.h"
#include "types/search/search_rounds.h"

namespace torc {
namespace {

struct CursorRequest {
  bool reads = false;  // else it deletes
  int protocol = 2;
  std::string owner{};
  uint64_t id = 0;
  uint64_t count = 0;
};

// Nothing, having replied an error, if the call is wrong or not allowed.
std::optional<CursorRequest> ParseCursorCall(const SearchClient& client, ReplyWriter& reply) {
  ArgCursor args(client.argv, 2);
  CursorRequest request{client.command->spec.name == "read", client.session->protocol};
  const std::string_view name = args.Next();
  request.id = static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, "Bad cursor ID"));
  if (request.reads && args.Take("COUNT"))
    request.count = static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, "Bad value for COUNT"));
  if (!args.Done(reply)) return std::nullopt;
  const auto record =
      Indexes::Of(*client.services).Open(*client.session, *client.command, client.argv, name);
  if (!record.ok()) {
    reply.Error(record.status().message());
    return std::nullopt;
  }
  request.owner = CursorOwnerPrefixOf(*(*record)->spec) + UserNameOf(*client.session);
  return request;
}

std::string EncodeCursorRequest(const CursorRequest& request) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(request.reads ? 1 : 0);
  writer.U8(static_cast<uint8_t>(request.protocol));
  writer.Blob(request.owner);
  writer.Varint(request.id);
  writer.Varint(request.count);
  return bytes;
}

std::optional<CursorRequest> DecodeCursorRequest(std::string_view bytes) {
  ByteReader reader(bytes);
  CursorRequest request;
  request.reads = reader.U8() == 1;
  request.protocol = reader.U8() == 3 ? 3 : 2;
  request.owner = reader.Blob(bytes.size());
  request.id = reader.Varint();
  request.count = reader.Varint();
  return reader.done() ? std::optional(request) : std::nullopt;
}

bool HasCursor(const Services& services, const CursorRequest& request) {
  Indexes& indexes = Indexes::Of(services);
  return indexes.cursor_count() > 0 && indexes.cursors().Has(request.owner, request.id);
}

void ServeCursor(const Services& services, const CursorRequest& request, ReplyWriter& reply) {
  CursorTable& cursors = Indexes::Of(services).cursors();
  if (!request.reads) return cursors.Delete(request.owner, request.id, reply);
  cursors.Read(request.owner, request.id, request.count,
               services.process->clock->MonoNs() / kNsPerMs, reply);
}

std::string ReplyOfCursor(const Services& services, const CursorRequest& request) {
  Buffer bytes;
  ReplyWriter reply(&bytes, request.protocol);
  ServeCursor(services, request, reply);
  return std::string(bytes.view());
}

// In a cluster it runs only inside a transaction or a script, which cannot ask other nodes for a cursor.
void UseCursor(CommandContext& context, ArgCursor /*args*/) {
  const Services& services = context.services;
  const std::optional<CursorRequest> request =
      ParseCursorCall({&services, &context.session, &context.command, context.argv}, context.reply);
  if (!request) return;
  if (services.cluster != nullptr && !HasCursor(services, *request))
    return context.reply.Error(kSearchInsideTransaction);
  ServeCursor(services, *request, context.reply);
}

}  // namespace

SearchRound FirstCursorRound(const SearchClient& client) {
  Buffer bytes;
  ReplyWriter reply(&bytes, client.session->protocol);
  const std::optional<CursorRequest> request = ParseCursorCall(client, reply);
  if (!request) return {.reply = std::string(bytes.view())};
  if (!HasCursor(*client.services, *request)) return {.request = EncodeCursorRequest(*request)};
  return {.reply = ReplyOfCursor(*client.services, *request)};
}

std::string AnswerCursorRequest(const Services& services, std::string_view request) {
  const std::optional<CursorRequest> asked = DecodeCursorRequest(request);
  return asked && HasCursor(services, *asked) ? ReplyOfCursor(services, *asked) : "";
}

std::string UnansweredCursorRequest(const Services& services, std::string_view request) {
  return ReplyOfCursor(services, DecodeCursorRequest(request).value_or(CursorRequest()));
}

void RegisterCursorCommands(CommandRegistry& registry) {
  registry.Add(With(Fanout::kCursor, SearchSpec("ft.cursor", AtLeast(2), 0, "",
                                                "Reads the rest of an aggregation.")),
               nullptr);
  for (CommandSpec spec :
       {SearchSpec("read", AtLeast(4), kReadonly, "index cursor [COUNT count]",
                   "Returns the next rows."),
        SearchSpec("del", Exactly(4), kReadonly, "index cursor", "Deletes a cursor.")}) {
    spec.parent = "ft.cursor";
    registry.Add(spec, UseCursor);
  }
}

}  // namespace torc
