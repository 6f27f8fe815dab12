#include "features/connection/client_filter.h"

#include <algorithm>
#include <limits>
#include <string>

#include "command/acl/access.h"
#include "resp/errors.h"

namespace torc {

ClientFilter ClientFilter::AtAddress(std::string_view address) {
  ClientFilter filter(Of::kKill);
  filter.address_.is = address;
  filter.spares_caller_ = false;
  return filter;
}

bool ClientFilter::TakeAll(CommandContext& context, ArgCursor& args) {
  while (!args.AtEnd() && args.ok()) Take(context, args);
  return args.Done(context.reply);
}

// Where the value of "NAME value", or of "NOT-NAME value", belongs; null if neither comes next.
template <class Value>
std::optional<Value>* ClientFilter::PlaceFor(ArgCursor& args, std::string_view name,
                                             Wanted<Value>* wanted) {
  constexpr std::string_view kNot = "NOT-";
  std::string_view word = args.Peek();
  const bool negated = EqualsIgnoreCase(word.substr(0, kNot.size()), kNot);
  if (negated) word.remove_prefix(kNot.size());
  if (args.remaining() < 2 || !EqualsIgnoreCase(word, name)) return nullptr;
  args.Next();
  return negated ? &wanted->is_not : &wanted->is;
}

void ClientFilter::Take(const CommandContext& context, ArgCursor& args) {
  if (TakeIds(args) || TakeText(context, args) || TakeTime(args)) return;
  if (std::optional<ClientType>* const type = PlaceFor(args, "TYPE", &type_)) {
    const std::string_view name = args.Next();
    *type = ParseClientType(name);
    if (!*type) {
      args.Fail("ERR Unknown client type '" + std::string(errors::ShownText(name)) + "'");
    }
  } else if (std::optional<int64_t>* const db = PlaceFor(args, "DB", &db_)) {
    *db = args.IntegerIn(0, std::numeric_limits<int32_t>::max(), "ERR DB index is out of range");
  } else if (args.TakeWith("SKIPME", 1)) {
    spares_caller_ = args.Take("YES");
    if (!spares_caller_ && !args.Take("NO")) args.FailSyntax();
  } else if (command_ == Of::kList && !ids_.empty() && args.remaining() == 1) {
    args.Fail("ERR Invalid client ID");
  } else {
    args.FailSyntax();
  }
}

// As many as there are numbers.
bool ClientFilter::TakeIds(ArgCursor& args) {
  Wanted<ClientId> wanted;
  const std::optional<ClientId>* const place = PlaceFor(args, "ID", &wanted);
  if (place == nullptr) return false;
  std::vector<ClientId>& ids = place == &wanted.is ? ids_ : not_ids_;
  bool first = true;
  while (!args.AtEnd() && (first || ParseInt64(args.Peek()))) {
    first = false;
    const auto id = ParseInt64(args.Next());
    if (command_ == Of::kList && !id) args.Fail("ERR Invalid client ID");
    if (command_ == Of::kKill && id.value_or(0) < 1) {
      args.Fail("ERR client-id should be greater than 0");
    }
    ids.emplace_back(static_cast<uint64_t>(id.value_or(0)));
  }
  return true;
}

bool ClientFilter::TakeText(const CommandContext& context, ArgCursor& args) {
  const std::pair<std::string_view, Text*> texts[] = {
      {"ADDR", &address_},      {"LADDR", &local_address_}, {"IP", &ip_},
      {"USER", &user_},         {"FLAGS", &flags_},         {"NAME", &name_},
      {"LIB-NAME", &lib_name_}, {"LIB-VER", &lib_version_}, {"CAPA", &capabilities_}};
  for (const auto& [name, text] : texts) {
    std::optional<std::string_view>* const place = PlaceFor(args, name, text);
    if (place == nullptr) continue;
    *place = args.Next();
    const std::string shown(errors::ShownText(**place));
    if (text == &user_ && context.services.process->access->users.Find(**place) == nullptr) {
      args.Fail("ERR No such user '" + shown + "'");
    }
    const bool negated = place == &text->is_not;
    const auto check_letters = [&, filter = name](std::string_view known) {
      if ((*place)->find_first_not_of(known) == std::string_view::npos) return;
      args.Fail("ERR Unknown " + Lowercase(filter) + " found in the " +
                (negated ? "NOT-" + std::string(filter) : "provided") + " filter: " + shown);
    };
    if (text == &flags_) check_letters(kClientFlagLetters);
    if (text == &capabilities_) check_letters("r");
    return true;
  }
  return false;
}

bool ClientFilter::TakeTime(ArgCursor& args) {
  constexpr int64_t kSecondsMax = std::numeric_limits<int64_t>::max() / 1000;
  const bool age = args.TakeWith("MAXAGE", 1);
  if (!age && !args.TakeWith("IDLE", 1)) return false;
  const std::string name = age ? "ERR maxage" : "ERR idle";
  const int64_t seconds = args.Integer(name + " is not an integer or out of range");
  if (args.ok() && seconds < 1) args.Fail(name + " should be greater than 0");
  (age ? age_min_ms_ : idle_min_ms_) = 1000 * std::clamp<int64_t>(seconds, 0, kSecondsMax);
  return true;
}

namespace {

// "127.0.0.1:6379" and "[::1]:6379" without the port.
std::string_view IpOf(std::string_view address) {
  address = address.substr(0, address.rfind(':'));
  const bool bracketed = address.starts_with('[') && address.ends_with(']');
  return bracketed ? address.substr(1, address.size() - 2) : address;
}

// The clock may have gone back.
int64_t MsSince(int64_t then_ms, UnixMs now) {
  return std::max<int64_t>(now.value() - then_ms, 0);
}

}  // namespace

bool ClientFilter::FitsSocket(const Session& session, UnixMs now,
                              const ClientSocket& socket) const {
  if (address_.any() || local_address_.any() || ip_.any()) {
    const ClientAddresses& addresses = socket.addresses();
    const auto has_ip = [&](std::string_view ip) { return IpOf(addresses.peer) == ip; };
    if (!address_.Allows([&](std::string_view text) { return addresses.peer == text; }) ||
        !local_address_.Allows([&](std::string_view text) { return addresses.local == text; }) ||
        !ip_.Allows(has_ip)) {
      return false;
    }
  }
  if (!flags_.any()) return true;
  const std::string letters = ClientFlagLetters(session, socket.DescribeTransport(), now);
  return flags_.Allows([&](std::string_view wanted) {
    return std::all_of(wanted.begin(), wanted.end(),
                       [&](char letter) { return letters.find(letter) != std::string::npos; });
  });
}

bool ClientFilter::Fits(const CommandContext& context, const Session& session,
                        const ClientSocket& socket) const {
  // The others are the node's own, and their ids are not the cluster's.
  if (context.session.standalone && !session.standalone) return false;
  const UnixMs now = context.time_of_day();
  const auto is = [](const std::string& own) {
    return [&own](std::string_view text) { return own == text; };
  };
  const std::string_view user = session.user == nullptr ? std::string_view() : session.user->name();
  return !(spares_caller_ && session.id == context.session.id) &&
         std::find(not_ids_.begin(), not_ids_.end(), session.id) == not_ids_.end() &&
         MsSince(session.created_unix_ms, now) >= age_min_ms_ &&
         MsSince(session.last_used_unix_ms, now) >= idle_min_ms_ &&
         type_.Allows([&](ClientType type) { return TypeOf(session) == type; }) &&
         db_.Allows([&](int64_t db) { return session.db.value() == db; }) &&
         user_.Allows([&](std::string_view text) { return user == text; }) &&
         name_.Allows(is(session.name)) && lib_name_.Allows(is(session.lib_name)) &&
         lib_version_.Allows(is(session.lib_version)) &&
         capabilities_.Allows([&](std::string_view) { return session.follows_redirects; }) &&
         FitsSocket(session, now, socket);
}

namespace {

// The socket of a client that was found by its id.
class SocketOf final : public ClientSocket {
 public:
  SocketOf(ClientDirectory* clients, const Session& session)
      : transport_(clients->TransportOf(session)),
        addresses_{transport_.peer_address, transport_.local_address} {}
  const ClientAddresses& addresses() const override { return addresses_; }
  Transport DescribeTransport() const override { return transport_; }

 private:
  Transport transport_;
  ClientAddresses addresses_;
};

class NoSocket final : public ClientSocket {
 public:
  const ClientAddresses& addresses() const override { return addresses_; }
  Transport DescribeTransport() const override { return {}; }

 private:
  ClientAddresses addresses_;
};

}  // namespace

void ClientFilter::ForEach(const CommandContext& context, const Visit& visit) const {
  ClientDirectory* const clients = context.services.clients;
  const auto consider = [&](const Session& session, const ClientSocket& socket) {
    if (Fits(context, session, socket)) visit(session, socket);
  };
  // Without a directory the caller is the only client.
  if (clients == nullptr) return consider(context.session, NoSocket());
  if (ids_.empty()) return clients->ForEach(consider);
  for (const ClientId id : ids_) {
    const Session* const session = clients->SessionOf(id);
    if (session != nullptr) consider(*session, SocketOf(clients, *session));
  }
}

}  // namespace torc
