#pragma once

// CommandRouter: where a client's next command runs when the process has several shards: here, at
// another one, or here once others are borrowed (command/dispatch/routing.h, THREADS.md). It keeps a
// client's commands in their order.

#include <functional>
#include <utility>

#include "command/services.h"
#include "config/server_options.h"
#include "loop/command_batch.h"
#include "loop/remote_requests.h"
#include "loop/shard_borrower.h"

namespace torc {

class CommandRouter final : public Router {
 public:
  // `batch`: of its current connection the commands are. All must outlive it.
  CommandRouter(Shard* shard, const ServerOptions* options, CommandBatch* batch,
                ShardBorrower* borrower, RemoteRequests* remote)
      : shard_(shard), options_(options), batch_(batch), borrower_(borrower), remote_(remote) {}

  Route::Kind RouteOf(Session& session, const Command& command, Argv argv,
                      const KeyRef& hint) override;
  void Notify(size_t shard, std::function<void()> notice) override {
    remote_->exchange()->Notify(shard, std::move(notice));
  }
  void Borrow(ShardSet shards) override { borrower_->BorrowMore(shards); }

 private:
  Route::Kind RouteAny(Connection& connection, const Command& command, Argv argv,
                       const KeyRef& hint);
  // Runs the script here, or sends it to the shard of its keys. False if it needs borrowed shards.
  bool TryScript(Connection& connection, const Command& command, Argv argv);
  Route::Kind Send(Connection& connection, size_t shard, const Command& command, Argv argv,
                   const KeyRef& hint);
  Route::Kind AwaitShards(Connection& connection, ShardSet shards);
  static Route::Kind AwaitReplies(Connection& connection);
  bool keeps_order() const { return options_->pipeline_order == PipelineOrder::kStrict; }

  Shard* shard_;
  const ServerOptions* options_;
  CommandBatch* batch_;
  ShardBorrower* borrower_;
  RemoteRequests* remote_;
};

}  // namespace torc
