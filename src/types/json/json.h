#pragma once

// JSON documents as other rooms read them: values (JsonView), paths (JsonPath) and text
// (ParseJson, AppendJsonText).

#include "store/entry.h"
#include "types/json/json_parser.h"
#include "types/json/json_path.h"
#include "types/json/json_text.h"
#include "types/json/json_view.h"

namespace torc {

// The document of an entry of ValueType::kJson.
inline JsonView JsonOf(const Entry& entry) {
  return JsonView(static_cast<const JsonChunk*>(entry.value_box())->data());
}

}  // namespace torc
