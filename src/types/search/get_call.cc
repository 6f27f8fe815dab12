// FT.GET and FT.MGET: the fields of those keys that are documents of an index.

#include <map>
#include <utility>

#include "types/search/query_commands.h"

namespace torc {
namespace {

class GetCall final : public SearchCall {
 public:
  GetCall(Argv keys, std::string_view name) : is_single_(name == "ft.get") {
    selection_.query.filter.kind = QueryNode::Kind::kAll;
    selection_.in_keys.emplace(keys.begin(), keys.end());
    selection_.loads_all = true;
  }

  std::span<const Selection> selections() const override { return {&selection_, 1}; }

  Status Take(size_t /*selection*/, Hit hit) override {
    fields_.emplace(std::move(hit.key), std::move(hit.all));
    return Status::Ok();
  }

  void Reply(const Replying& replying) override {
    ReplyWriter& reply = *replying.reply;
    if (!is_single_) reply.Array(selection_.in_keys->size());
    for (const std::string& key : *selection_.in_keys) {
      const auto found = fields_.find(key);
      if (found == fields_.end()) {
        reply.Null();
        continue;
      }
      reply.Array(found->second.size());
      for (const std::string& text : found->second) {
        reply.Bulk(text);
        replying.pace->Step(2 + text.size() / 32);
      }
    }
  }

 private:
  bool is_single_;
  Selection selection_;
  std::map<std::string, std::vector<std::string>> fields_;  // by key
};

}  // namespace

ParsedCall ParseGetCall(Argv argv, std::string_view name) {
  return std::unique_ptr<SearchCall>(std::make_unique<GetCall>(argv.subspan(2), name));
}

}  // namespace torc
