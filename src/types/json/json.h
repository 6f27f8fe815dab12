#pragma once

// JSON documents as other rooms read them: values (JsonView), paths (JsonPath) and text
// (ParseJson, AppendJsonText).

#include "base/check.h"
#include "store/entry.h"
#include "store/packing/packed_entry.h"
#include "types/json/json_parser.h"
#include "types/json/json_path.h"
#include "types/json/json_text.h"
#include "types/json/json_view.h"

namespace torc {

extern const TypeOps kJsonType;

// A document for reading, whether or not its entry is packed.
inline PlainEntry PlainJson(const Entry& entry) {
  return {kJsonType, entry};
}

// The document of a plain entry of ValueType::kJson.
inline JsonView JsonOf(const Entry& entry) {
  TORC_DCHECK(!entry.is_packed(), "a document is unpacked before it is read");
  return JsonView(static_cast<const JsonChunk*>(entry.value_box())->data());
}

}  // namespace torc
