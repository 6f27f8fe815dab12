#include "node/coordinator/conclusion.h"

#include <algorithm>
#include <utility>

#include "command/acl/access.h"
#include "command/acl/audit_log.h"
#include "command/dispatch/routing.h"
#include "features/keys/migration.h"
#include "types/search/indexes.h"

namespace torc::cluster {
namespace {

// The handler of a command that has run elsewhere.
void ReplyAsKnown(CommandContext& context, ArgCursor /*args*/) {
  // Which argument is a password is known only to the command's own handler.
  const bool has_secrets = context.command.Has(kHasSecrets);
  for (size_t i = 2; has_secrets && i < context.argv.size(); ++i) context.RedactArg(i);
  if (context.command.Is(Fanout::kMigrate)) RedactMigration(context);
  if (RunsScript(context.command)) context.services.dispatcher->AnnounceScript(context);
  context.reply.Raw(context.session.cluster->known_reply);
}

// One for each command that ends. Whatever is written in its time is the command's reply.
class Conclusion {
 public:
  Conclusion(CallLink* link, Session* client, const TxnRequest& request, KeptReply* kept = nullptr)
      : link_(link),
        shard_(link->state().parts.shard),
        client_(client),
        request_(&request),
        kept_(kept),
        mode_(std::exchange(client->reply_mode, ReplyMode::kOn)),
        reply_from_(client->replies.bytes().size()),
        before_(shard_->outbox().BeginExecuting(client)),
        reply_(&client->replies.bytes(), client->protocol),
        outer_(*request.command, {}, *client, reply_, shard_->now(), shard_->services(), &none_) {}
  ~Conclusion() {
    if (request_->is_queue) {
      client_->transaction.reset();
      client_->cluster->watches.reset();
    }
    if (client_->tracking != nullptr && !request_->command->Has(kKeepsCaching)) {
      client_->tracking->caching = TrackingMode::Caching::kUnsaid;
    }
    if (mode_ == ReplyMode::kOff || mode_ == ReplyMode::kSkipThis) {
      client_->replies.bytes().Truncate(reply_from_);
    }
    if (mode_ == ReplyMode::kOff) client_->reply_mode = mode_;
    client_->last_used_unix_ms = shard_->now().value();
    shard_->outbox().EndExecuting(before_);
    if (kept_ != nullptr) {
      *kept_ = {std::string(client_->replies.bytes().view().substr(reply_from_)), link_->EndRun()};
      client_->replies.bytes().Truncate(reply_from_);
      return;
    }
    client_->replies.HoldNew(link_->EndRun());
    shard_->outbox().NoteOutput(*client_);
  }
  Conclusion(const Conclusion&) = delete;
  Conclusion& operator=(const Conclusion&) = delete;

  // Calls conclude(index) for each item, within an EXEC if the request is a queue.
  void ForEachItem(const auto& conclude) {
    if (request_->is_queue) {
      client_->transaction->executing = true;
      reply_.Array(request_->items.size());
    }
    for (size_t i = 0; i < request_->items.size(); ++i) conclude(i);
    if (request_->is_queue) RunItself({});
  }
  void Run(const Command& command, const Words& args) {
    shard_->BeginBatch();
    shard_->dispatcher().RunInside(outer_, command, ViewsOf(args), {});
  }
  // Rights are not asked for again: it has taken effect, whatever they are by now.
  void RunKnown(const Command& command, const Words& args, std::string_view reply) {
    const AclUser* const user = std::exchange(client_->user, nullptr);
    RunChecked(command, args, reply);
    client_->user = user;
    // The dispatcher audits no session without a user.
    if (MayBeAudited(command))
      AuditCommand(shard_->services(), *client_,
                   {command, ViewsOf(args), client_->db, AuditedCall::EndOf(reply)});
  }
  void RunChecked(const Command& command, const Words& args, std::string_view reply) {
    Command known = command;
    known.handler = ReplyAsKnown;
    client_->cluster->known_reply = reply;
    Run(known, args);
  }
  void RunItself(std::string_view reply) {
    const Words exec = {"EXEC"};
    RunKnown(*request_->command, request_->is_queue ? exec : request_->items[0].args, reply);
  }

 private:
  CallLink* link_;
  Shard* shard_;
  Session* client_;
  const TxnRequest* request_;
  KeptReply* kept_;
  ReplyMode mode_;
  size_t reply_from_;
  Session* before_;
  ReplyWriter reply_;
  ChangeRecord none_;
  CommandContext outer_;
};

void NoteCallOfScript(const Services& services, const Session& client, const Call& call) {
  ++services.stats->by_command[call.command->index].calls;
  ++services.stats->total_calls;
  if (MayBeAudited(*call.command)) {
    const AuditedCall::End end =
        AuditedCall::EndOf(call.reply ? std::string_view(*call.reply) : std::string_view());
    AuditCommand(services, client, {*call.command, ViewsOf(call.args), call.db, end});
  }
  if (!services.process->monitors->any() || call.command->Has(kAdmin)) return;
  services.process->monitors->Feed(services.process->clock->WallUs(), call.db, "lua",
                                   ViewsOf(call.args), 0);
}

void DropIndexesOfItem(const Services& services, TxnProgram* program, size_t item) {
  Indexes& indexes = Indexes::Of(services);
  const auto [first, end] = program->CallsOf(item);
  for (size_t i = first; i < end; ++i) {
    const Call& call = program->calls()[i];
    const auto* const named =
        call.drop == Call::Drop::kNamed ? indexes.Find(call.db, call.args[1]) : nullptr;
    if (named != nullptr) indexes.Drop(services, *named->spec);
    if (call.drop == Call::Drop::kOfDatabase) indexes.Flush(services, call.db);
    if (call.drop == Call::Drop::kAll) indexes.Flush(services, std::nullopt);
  }
}

}  // namespace

bool ConclusionNeedsAll(const Services& services, const TxnRequest& request) {
  return request.drops_indexes || services.process->monitors->any() ||
         services.process->tracking->client_count() > 0 ||
         std::ranges::any_of(request.items, [](const TxnRequest::Item& item) {
           return ListensToNodes(*item.command) ||
                  (item.row.way == Way::kLocal && item.command->reach != Reach::kSession);
         });
}

void ConcludeWith(CallLink* link, Session& client, const TxnRequest& request, TxnProgram* program,
                  KeptReply* kept) {
  Conclusion conclusion(link, &client, request, kept);
  conclusion.ForEachItem([&](size_t i) {
    const TxnRequest::Item& item = request.items[i];
    const std::string* const reply = program->ReplyOf(i);
    if (reply == nullptr) {
      conclusion.Run(*item.command, item.args);
    } else if (!item.refusal.empty()) {
      conclusion.RunChecked(*item.command, item.args, *reply);
    } else {
      conclusion.RunKnown(*item.command, item.args, *reply);
    }
    if (request.drops_indexes) DropIndexesOfItem(link->state().services(), program, i);
    const auto [first, end] = program->CallsOf(i);
    for (size_t call = first; call < end; ++call) {
      if (program->calls()[call].of_script)
        NoteCallOfScript(link->state().services(), client, program->calls()[call]);
    }
  });
}

void ConcludeAlone(CallLink* link, const std::optional<std::string>& user_name,
                   const TxnRequest& request, TxnProgram* program) {
  Shard& shard = *link->state().parts.shard;
  Session proxy;
  proxy.authenticated = true;
  proxy.standalone = true;
  for (size_t i = 0; i < request.items.size(); ++i) {
    const TxnRequest::Item& item = request.items[i];
    if (request.drops_indexes) DropIndexesOfItem(shard.services(), program, i);
    if (program->ReplyOf(i) != nullptr || !ChangesSharedText(*item.command)) continue;
    if (user_name.has_value())
      proxy.user = shard.services().process->access->users.Find(*user_name);
    if (user_name.has_value() && proxy.user == nullptr) continue;
    proxy.db = item.db;
    shard.BeginBatch();
    RunHandler(shard.services(), proxy, *item.command, ViewsOf(item.args), shard.now());
  }
  link->EndRun();
}

void ConcludeReads(CallLink* link, Session& client, const TxnRequest& request,
                   const Words& replies) {
  Conclusion conclusion(link, &client, request);
  conclusion.ForEachItem([&](size_t i) {
    conclusion.RunKnown(*request.items[i].command, request.items[i].args, replies[i]);
  });
}

void GiveKeptReply(CallLink* link, Session& client, const KeptReply& kept) {
  client.replies.bytes().Append(kept.bytes);
  client.replies.HoldNew(kept.awaited);
  link->state().shard().outbox().NoteOutput(client);
}

void ConcludeWithout(CallLink* link, Session& client, const TxnRequest& request,
                     std::string_view reply, KeptReply* kept) {
  Conclusion(link, &client, request, kept).RunItself(reply);
}

}  // namespace torc::cluster
