#pragma once

namespace torc {

// Torc's own version, and the latest Redis version whose commands it all has: client libraries
// choose features by the latter (INFO redis_version, HELLO).
inline constexpr const char* kTorcVersion = "0.2.0";
inline constexpr const char* kRedisVersion = "7.4.0";
inline constexpr int kRedisVersionNumber = 0x00070400;  // a byte each

}  // namespace torc
