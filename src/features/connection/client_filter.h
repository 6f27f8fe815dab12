#pragma once

// Which clients CLIENT LIST and CLIENT KILL mean: those that all filters fit. Of a filter that is
// given twice the last one counts; only ids add up.

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "command/observers/client_line.h"

namespace torc {

class ClientFilter {
 public:
  // What Redis says of wrong ids depends on the command.
  enum class Of : uint8_t { kList, kKill };
  explicit ClientFilter(Of command) : command_(command), spares_caller_(command == Of::kKill) {}
  // The one filter of CLIENT KILL's old form.
  static ClientFilter AtAddress(std::string_view address);

  // Takes all arguments; false after an error, which has been replied. Views them.
  bool TakeAll(CommandContext& context, ArgCursor& args);

  // Visits the clients that fit, in the order of the ids if there are any. The visitor may not
  // disconnect any.
  using Visit = std::function<void(const Session&, const ClientSocket&)>;
  void ForEach(const CommandContext& context, const Visit& visit) const;

 private:
  // What a client must have, and what it must not have.
  template <class Value>
  struct Wanted {
    std::optional<Value> is = {};
    std::optional<Value> is_not = {};
    bool any() const { return is || is_not; }
    // has(value) says whether the client has it.
    template <class Has>
    bool Allows(Has&& has) const {
      return (!is || has(*is)) && (!is_not || !has(*is_not));
    }
  };
  using Text = Wanted<std::string_view>;
  template <class Value>
  static std::optional<Value>* PlaceFor(ArgCursor& args, std::string_view name,
                                        Wanted<Value>* wanted);

  void Take(const CommandContext& context, ArgCursor& args);
  bool TakeIds(ArgCursor& args);
  bool TakeText(const CommandContext& context, ArgCursor& args);
  bool TakeTime(ArgCursor& args);
  bool Fits(const CommandContext& context, const Session& session,
            const ClientSocket& socket) const;
  bool FitsSocket(const Session& session, UnixMs now, const ClientSocket& socket) const;

  Of command_;
  std::vector<ClientId> ids_;  // none: all
  std::vector<ClientId> not_ids_;
  Wanted<ClientType> type_;
  Wanted<int64_t> db_;
  Text address_;
  Text local_address_;
  Text ip_;
  Text user_;
  Text flags_;  // all of these letters
  Text name_;
  Text lib_name_;
  Text lib_version_;
  Text capabilities_;  // no client here has any
  int64_t age_min_ms_ = 0;
  int64_t idle_min_ms_ = 0;
  bool spares_caller_;
};

}  // namespace torc
