#include "http/http_session.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/key_slot.h"
#include "base/text.h"
#include "http/basic_credentials.h"
#include "http/http_keys.h"
#include "http/metrics.h"
#include "http/status_document.h"
#include "http/status_page.h"
#include "http/workload_document.h"

namespace torc {
namespace {

constexpr std::string_view kWorkloadPath = "/v1/workload";
constexpr std::string_view kHasLoginForm = "login=form";
constexpr std::string_view kNobodyAnswers = "The server has closed the connection: try again.";

// Nobody needs a password to hear that the server lives.
bool AsksForUser(const Reply& reply) {
  return reply.error() && (StartsWith(reply.text, "NOAUTH") || StartsWith(reply.text, "NOPERM"));
}

}  // namespace

const std::vector<HttpSession::Route>& HttpSession::Routes() {
  static const std::vector<std::string_view> read = {"GET", "HEAD"};
  static const std::vector<Route> routes = {
      {kKeysPath, {"GET", "HEAD", "PUT", "DELETE"}, &HttpSession::AnswerKey},
      {"/v1/keys", read, &HttpSession::AnswerBatch},
      {"/metrics", read, &HttpSession::AnswerMetrics},
      {"/", read, &HttpSession::AnswerPage},
      {"/v1/status", read, &HttpSession::AnswerStatus},
      {kWorkloadPath, read, &HttpSession::AnswerWorkload},
      {"/livez", read, &HttpSession::AnswerLive},
      {"/readyz", read, &HttpSession::AnswerReady},
      {"/servez", read, &HttpSession::AnswerServing},
      {"/leadz", read, &HttpSession::AnswerLeading},
      {"/stopz", read, &HttpSession::AnswerStop}};
  return routes;
}

void HttpSession::Answer(HttpRequest request) {
  request_ = std::move(request);
  const auto& routes = Routes();
  const auto route = std::find_if(routes.begin(), routes.end(), [&](const Route& r) {
    const bool is_folder = r.path.size() > 1 && r.path.back() == '/';
    return is_folder ? request_.path.starts_with(r.path) : request_.path == r.path;
  });
  if (route == routes.end()) {
    return done_(HttpReply::Text(404,
                                 "There are /, /metrics, /livez, /readyz, /servez, /leadz, /stopz, "
                                 "/v1/status, /v1/workload, /v1/keys and /v1/keys/{key}."));
  }
  const auto& methods = route->methods;
  if (std::find(methods.begin(), methods.end(), request_.method) != methods.end()) {
    if (!route->path.starts_with("/v1/keys")) {
      LookAt({route->path == kWorkloadPath ? ShardClient::Sees::kCluster : ShardClient::Sees::kNode,
              ShardClient::Purpose::kMonitoring});
    }
    return (this->*route->handler)();
  }
  std::string allowed;
  for (const std::string_view method : methods)
    allowed.append(allowed.empty() ? "" : ", ").append(method);
  HttpReply reply = HttpReply::Text(405, "This takes " + allowed + ".");
  reply.more_headers = "Allow: " + allowed + "\r\n";
  done_(reply);
}

// To the challenge of HTTP Basic a browser opens a dialog, which cannot say that a password was wrong.
void HttpSession::AnswerError(std::string_view error) {
  HttpReply reply = ReplyForError(error);
  if (reply.status == 401 && request_.query == kHasLoginForm)
    reply.more_headers = "WWW-Authenticate: Form realm=\"Torc\"\r\n";
  done_(reply);
}

// --- The client of the shards

void HttpSession::OpenClient() {
  client_ = ShardClient::Open(parts_->loop, parts_->connect, client_kind_);
  client_authorization_.reset();
  client_quorum_ = {};
}

void HttpSession::LookAt(ShardClient::Kind kind) {
  if (!parts_->has_standalone_port) kind.sees = ShardClient::Sees::kNode;
  if (std::exchange(client_kind_, kind) != kind) client_.reset();
}

// Only the node's own port reads copies.
void HttpSession::LookAtKeys(const KeyQuorum& quorum) {
  LookAt({.sees = quorum.read_copies.has_value() ? ShardClient::Sees::kNode
                                                 : ShardClient::Sees::kCluster});
}

bool HttpSession::IsLoggedIn() const {
  return client_ != nullptr && client_->open() && client_authorization_ == request_.authorization;
}

void HttpSession::LogIn(Then then) {
  if (IsLoggedIn()) return then();
  ShardClient::Command login = LoginCommand(request_.authorization, "http:" + peer_);
  if (login.empty())
    return done_(HttpReply::Text(400, "Use HTTP Basic in the Authorization header."));
  OpenClient();
  if (client_ == nullptr) {
    return done_(HttpReply::Text(503, "The process has no descriptors left: raise its limit."));
  }
  client_->Ask({std::move(login)}, [this, then = std::move(then)](const auto& replies) {
    if (replies.empty()) return done_(HttpReply::Text(503, kNobodyAnswers));
    if (replies[0].error()) return AnswerError(replies[0].text);
    client_authorization_ = request_.authorization;
    then();
  });
}

void HttpSession::AskAsUser(std::vector<ShardClient::Command> commands,
                            ShardClient::OnReplies then) {
  LogIn([this, commands = std::move(commands), then = std::move(then)] {
    client_->Ask(commands, [this, then, asked = commands.size()](std::vector<Reply> replies) {
      if (replies.size() < asked) return done_(HttpReply::Text(503, kNobodyAnswers));
      then(std::move(replies));
    });
  });
}

// The command waits for the reply to CLIENT QUORUM, or it might run with fewer copies than asked for.
void HttpSession::Prepare(const KeyQuorum& quorum, Then then) {
  if (quorum == (IsLoggedIn() ? client_quorum_ : KeyQuorum{})) return LogIn(std::move(then));
  AskAsUser({quorum.Command()}, [this, quorum, then = std::move(then)](const auto& replies) {
    if (replies[0].error()) return done_(ReplyForKey(request_, replies[0]));
    client_quorum_ = quorum;
    then();
  });
}

// --- Keys

bool HttpSession::ShowsKeys() const {
  return openness_ == HttpOpenness::kAllHavePasswords || IsHostAddress(request_.host);
}

bool HttpSession::RefusesName() const {
  if (ShowsKeys()) return false;
  done_(HttpReply::Text(
      403,
      "While a user needs no password, keys are served by the machine's address only: use it "
      "in the URL, or give all users passwords."));
  return true;
}

void HttpSession::AnswerKey() {
  if (RefusesName()) return;
  KeyCommand command = CommandForKey(request_);
  if (command.words.empty()) return done_(command.refusal);
  LookAtKeys(command.quorum);
  key_command_ = std::move(command.words);
  const bool is_read = key_command_[0] == std::string_view("GET");
  if (is_read && command.quorum == KeyQuorum{} && IsLoggedIn()) {
    return parts_->shared_reads->Add(request_.authorization, this);
  }
  Prepare(command.quorum, [this] { RunKeyCommand(); });
}

void HttpSession::RunKeyCommand() {
  client_->Queue(std::exchange(key_command_, {}), [this](std::optional<Reply> reply) {
    if (!reply) return done_(HttpReply::Text(503, kNobodyAnswers));
    done_(ReplyForKey(request_, *std::move(reply)));
  });
  client_->Flush();
}

void HttpSession::OnSharedReply(Reply reply) {
  done_(ReplyForKey(request_, std::move(reply)));
}

void HttpSession::ReadAlone() {
  Prepare({}, [this] { RunKeyCommand(); });
}

void HttpSession::AnswerBatch() {
  if (RefusesName()) return;
  StatusOr<KeyBatch> parsed = KeyBatch::Parse(request_.query);
  if (!parsed.ok()) return done_(HttpReply::Text(400, parsed.status().message()));
  const auto batch = std::make_shared<KeyBatch>(std::move(parsed).value());
  const auto take = [this, batch](const std::optional<Reply>& reply) {
    batch->Add(reply);
    if (batch->complete()) done_(batch->Finish());
  };
  LookAtKeys(batch->quorum());
  Prepare(batch->quorum(), [this, batch, take] {
    for (const std::string& key : batch->keys())
      client_->Queue(ShardClient::Command{"GET", key}, take);
    client_->Flush();
  });
}

// --- Monitoring

void HttpSession::Probe(std::vector<ShardClient::Command> commands,
                        const ShardClient::OnReplies& then) {
  if (client_ == nullptr || !client_->open()) OpenClient();
  if (client_ == nullptr) return then({});
  client_->Ask(std::move(commands), then);
}

void HttpSession::AnswerLive() {
  Probe({{"PING"}}, [this](const std::vector<Reply>& replies) {
    // Whatever it says, it speaks.
    done_(replies.empty() ? HttpReply::Text(503, kNobodyAnswers) : HttpReply::Text(200, "alive"));
  });
}

void HttpSession::AnswerReady() {
  if (!parts_->serving->load()) {
    return done_(HttpReply::Text(503, "The data set is being loaded, or the server ends."));
  }
  Probe({{"PING"}}, [this](const auto& replies) {
    if (replies.empty()) return done_(HttpReply::Text(503, kNobodyAnswers));
    if (replies[0].error() && !AsksForUser(replies[0])) return AnswerError(replies[0].text);
    if (AsksForUser(replies[0]) && !parts_->has_all_keys->load()) {
      return done_(HttpReply::Text(503, "The data set is being loaded."));
    }
    const auto health = parts_->cluster_health();
    const bool is_ready = health == nullptr || health->unready.empty();
    done_(is_ready ? HttpReply::Text(200, "ready") : HttpReply::Text(503, health->unready));
  });
}

void HttpSession::AnswerServing() {
  const auto health = parts_->serving->load() ? parts_->cluster_health() : nullptr;
  if (health == nullptr || health->slots_down < kSlotCount) return AnswerReady();
  done_(HttpReply::Text(503, "This node reaches no partition. CLUSTER HEALTH says why."));
}

void HttpSession::AnswerLeading() {
  const auto health = parts_->serving->load() ? parts_->cluster_health() : nullptr;
  if (health == nullptr || !health->leads_all)
    return done_(HttpReply::Text(503, "This is not the leader of a cluster with one partition."));
  if (health->load.has_busy_core)
    return done_(HttpReply::Text(503, "This node leads, but is busier than cluster-scale-cpu."));
  AnswerReady();
}

// No group counts on a node that is still reading its disk: it is as good as stopped.
void HttpSession::AnswerStop() {
  const auto health = parts_->serving->load() ? parts_->cluster_health() : nullptr;
  const bool may_stop = health == nullptr || health->indispensable.empty();
  done_(may_stop ? HttpReply::Text(200, "may be stopped")
                 : HttpReply::Text(503, health->indispensable));
}

void HttpSession::AnswerMetrics() {
  const int64_t now_s = parts_->clock->WallMs() / 1000;
  const KeyNames names = ShowsKeys() ? KeyNames::kShown : KeyNames::kHidden;
  AskAsUser(MetricsCommands(names), [this, now_s](const std::vector<Reply>& replies) {
    if (replies[0].error()) return AnswerError(replies[0].text);
    done_({.body = MetricsText(replies, now_s),
           .content_type = "text/plain; version=0.0.4; charset=utf-8"});
  });
}

void HttpSession::AnswerStatus() {
  if (RefusesName()) return;
  const int64_t now_ms = parts_->clock->WallMs();
  AskAsUser(StatusCommands(), [this, now_ms](const std::vector<Reply>& replies) {
    if (replies[0].error()) return AnswerError(replies[0].text);
    done_(HttpReply::Json(StatusJson(replies, now_ms)));
  });
}

void HttpSession::AnswerWorkload() {
  if (RefusesName()) return;
  const int64_t now_ms = parts_->clock->WallMs();
  AskAsUser(WorkloadCommands(), [this, now_ms](const std::vector<Reply>& replies) {
    if (std::ranges::all_of(replies, &Reply::error)) return AnswerError(replies[0].text);
    done_(HttpReply::Json(WorkloadJson(replies, now_ms)));
  });
}

// It holds no figure, and has its own form to log in for those.
void HttpSession::AnswerPage() {
  done_(StatusPage());
}

}  // namespace torc
