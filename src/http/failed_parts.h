#pragma once

// The member "failed" of /v1/status and /v1/workload: why a part is null. Without it a reader could not
// tell "there is none" from "you may not see this".

#include <string_view>
#include <utility>
#include <vector>

#include "http/json_writer.h"
#include "torc/reply.h"

namespace torc {

class FailedParts {
 public:
  // Both must outlive the object.
  void Note(std::string_view part, const Reply& reply) {
    if (reply.error()) errors_.emplace_back(part, reply.text);
  }
  void Write(JsonWriter* out) const {
    out->Name("failed");
    out->Open('{');
    for (const auto& [part, error] : errors_) {
      out->Name(part);
      out->Text(error);
    }
    out->Close('}');
  }

 private:
  std::vector<std::pair<std::string_view, std::string_view>> errors_;
};

}  // namespace torc
