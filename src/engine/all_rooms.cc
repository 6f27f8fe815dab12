#include "engine/all_rooms.h"

#include "command/help.h"
#include "command/spec/command_registry.h"
#include "features/acl/acl_commands.h"
#include "features/admin/admin_commands.h"
#include "features/blocking/blocking_commands.h"
#include "features/cluster/cluster_commands.h"
#include "features/connection/connection_commands.h"
#include "features/keys/key_commands.h"
#include "features/persistence/log_commands.h"
#include "features/persistence/snapshot_commands.h"
#include "features/pools/pool_commands.h"
#include "features/pubsub/pubsub_commands.h"
#include "features/replication/replication_commands.h"
#include "features/scripting/scripting.h"
#include "features/scripting/scripting_commands.h"
#include "features/tracking/tracking_commands.h"
#include "features/transactions/transaction_commands.h"
#include "types/array/array_commands.h"
#include "types/array/array_type.h"
#include "types/bitmap/bitmap_commands.h"
#include "types/geo/geo_commands.h"
#include "types/hash/hash.h"
#include "types/hash/hash_commands.h"
#include "types/hll/hll_commands.h"
#include "types/item/item_commands.h"
#include "types/json/json_commands.h"
#include "types/json/json_type.h"
#include "types/list/list.h"
#include "types/list/list_commands.h"
#include "types/search/search_commands.h"
#include "types/search/search_settings.h"
#include "types/set/set.h"
#include "types/set/set_commands.h"
#include "types/sketch/sketch_commands.h"
#include "types/sketch/sketch_type.h"
#include "types/sort/sort_commands.h"
#include "types/stream/stream_commands.h"
#include "types/stream/stream_type.h"
#include "types/string/string.h"
#include "types/string/string_commands.h"
#include "types/suggestions/suggestions_commands.h"
#include "types/suggestions/suggestions_type.h"
#include "types/vector_set/vector_set_commands.h"
#include "types/vector_set/vector_set_type.h"
#include "types/zset/zset.h"
#include "types/zset/zset_commands.h"

namespace torc {

void RegisterAllCommands(CommandRegistry& registry) {
  RegisterStringCommands(registry);
  RegisterItemCommands(registry);
  RegisterBitmapCommands(registry);
  RegisterHyperLogLogCommands(registry);
  RegisterListCommands(registry);
  RegisterZsetCommands(registry);
  RegisterSetCommands(registry);
  RegisterHashCommands(registry);
  RegisterGeoCommands(registry);
  RegisterStreamCommands(registry);
  RegisterArrayCommands(registry);
  RegisterSketchCommands(registry);
  RegisterJsonCommands(registry);
  RegisterVectorSetCommands(registry);
  RegisterSortCommands(registry);
  RegisterSearchCommands(registry);
  RegisterSuggestionCommands(registry);
  RegisterPoolCommands(registry);
  RegisterKeyCommands(registry);
  RegisterConnectionCommands(registry);
  RegisterAdminCommands(registry);
  RegisterAclCommands(registry);
  RegisterTransactionCommands(registry);
  RegisterBlockingCommands(registry);
  RegisterPubsubCommands(registry);
  RegisterTrackingCommands(registry);
  RegisterScriptingCommands(registry);
  RegisterClusterCommands(registry);
  RegisterSnapshotCommands(registry);
  RegisterLogCommands(registry);
  RegisterWaitCommands(registry);
  RegisterReplicationCommands(registry);
  AddHelpCommands(registry);
}

TypeTable AllTypes() {
  TypeTable types{};
  types[static_cast<size_t>(ValueType::kString)] = &kStringType;
  types[static_cast<size_t>(ValueType::kList)] = &kListType;
  types[static_cast<size_t>(ValueType::kSortedSet)] = &kZsetType;
  types[static_cast<size_t>(ValueType::kSet)] = &kSetType;
  types[static_cast<size_t>(ValueType::kHash)] = &kHashType;
  types[static_cast<size_t>(ValueType::kStream)] = &kStreamType;
  types[static_cast<size_t>(ValueType::kArray)] = &kArrayType;
  types[static_cast<size_t>(ValueType::kModule)] = &kSketchType;
  types[static_cast<size_t>(ValueType::kJson)] = &kJsonType;
  types[static_cast<size_t>(ValueType::kSuggestions)] = &kSuggestionsType;
  types[static_cast<size_t>(ValueType::kVectorSet)] = &kVectorSetType;
  return types;
}

void RegisterAllInfo(InfoSections& info, const Services* services) {
  RegisterAdminInfo(info, services);
  RegisterPoolInfo(info, services);
  RegisterScriptingInfo(info, services);
  RegisterSearchInfo(info, services);
}

}  // namespace torc
