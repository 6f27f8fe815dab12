#pragma once

// Values in rows of the disk tier: the RDB type, the value, and the AUX fields that follow its record
// in a file. So a snapshot copies cold keys without decoding them.

#include "store/tier/tier.h"

namespace torc {

ColdCodec RdbColdCodec();

}  // namespace torc
