// FT.CURSOR: the rest of an aggregation's rows.

#include <optional>
#include <string>

#include "types/search/index_info.h"
#include "types/search/query_commands.h"
#include "types/search/search_commands.h"

namespace torc {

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

namespace {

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
