#pragma once

// What the requests of one HTTP connection are answered. The paths are in http_session.cc's table.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "command/cluster/cluster_health.h"
#include "http/http_keys.h"
#include "http/http_reply.h"
#include "http/http_request.h"
#include "http/shard_client.h"
#include "http/shared_reads.h"
#include "torc/env.h"

namespace torc {

// Whether there is a user who needs no password. Then a web page whose name its owner lets stand for
// this machine could have its visitors' browsers read and write keys: they are served by address only.
enum class HttpOpenness : bool { kAllHavePasswords, kSomeUserIsOpen };

class HttpSession final : private SharedReads::Reader {
 public:
  struct Parts {
    EventLoop* loop = nullptr;
    SharedReads* shared_reads = nullptr;
    ShardClient::Connect connect;
    bool has_standalone_port = false;
    Clock* clock;
    const std::atomic<bool>* serving;  // the data set is there, and the end has not begun
    // Nothing is being loaded; at most a second old. It is for probes, which have no password to ask
    // with.
    const std::atomic<bool>* has_all_keys;
    // Null where there is no cluster. Only while `serving`.
    std::function<std::shared_ptr<const ClusterHealth>()> cluster_health;
  };
  using Done = std::function<void(const HttpReply&)>;

  // `peer` names the client in CLIENT LIST. All of `parts` must outlive the session.
  HttpSession(const Parts* parts, std::string peer, HttpOpenness openness, Done done)
      : parts_(parts), peer_(std::move(peer)), openness_(openness), done_(std::move(done)) {}
  ~HttpSession() { parts_->shared_reads->Forget(this); }
  HttpSession(const HttpSession&) = delete;
  HttpSession& operator=(const HttpSession&) = delete;

  // `done` is called once, before this returns or later. One request at a time.
  void Answer(HttpRequest request);

 private:
  using Then = std::function<void()>;
  struct Route {
    std::string_view path;  // the beginning of it, if it ends with '/'
    std::vector<std::string_view> methods;
    void (HttpSession::*handler)();
  };
  static const std::vector<Route>& Routes();

  void AnswerLive();
  void AnswerReady();
  void AnswerServing();
  void AnswerLeading();
  void AnswerStop();
  void AnswerMetrics();
  void AnswerKey();
  void AnswerBatch();
  void AnswerStatus();
  void AnswerWorkload();
  void AnswerPage();
  // Whether keys are shown to who calls the server by this name.
  bool ShowsKeys() const;
  // If not, it answers the request.
  bool RefusesName() const;
  void AnswerError(std::string_view error);
  void RunKeyCommand();
  void OpenClient();
  // Drops client_ if it is of another kind.
  void LookAt(ShardClient::Kind kind);
  void LookAtKeys(const KeyQuorum& quorum);
  // Asks without saying who asks.
  void Probe(std::vector<ShardClient::Command> commands, const ShardClient::OnReplies& then);

  bool IsLoggedIn() const;
  // These three call `then` on success, and answer the request themselves on failure.
  // Makes client_ one of the request's user.
  void LogIn(Then then);
  // Logs in, and gives client_ this quorum.
  void Prepare(const KeyQuorum& quorum, Then then);
  // Logs in and runs the commands.
  void AskAsUser(std::vector<ShardClient::Command> commands, ShardClient::OnReplies then);

  // --- SharedReads::Reader
  const ShardClient::Command& read_command() const override { return key_command_; }
  void OnSharedReply(Reply reply) override;
  void ReadAlone() override;

  const Parts* parts_;
  std::string peer_;
  HttpOpenness openness_;
  Done done_;
  HttpRequest request_;               // that is being answered
  ShardClient::Command key_command_;  // of request_, if that is for one key
  std::unique_ptr<ShardClient> client_;
  ShardClient::Kind client_kind_;
  // The header that client_ has logged in with, which may be none at all; nothing: it has not.
  std::optional<std::string> client_authorization_;
  KeyQuorum client_quorum_;
};

}  // namespace torc
