// Any bytes as the registers of a sparse HyperLogLog, which a client can write with SET. Commands
// refuse it or use it; if they use it, its count is the same once it is dense.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "support/fuzz_client.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  static torc::FuzzClient client;
  // The last byte says that no count is cached.
  std::string value("HYLL\1\0\0\0\0\0\0\0\0\0\0\x80", 16);
  value.append(reinterpret_cast<const char*>(data), size_bytes);
  client.Run({"DEL", "merged"});
  client.Run({"MSET", "sparse", value, "dense", value});
  client.Run({"PFDEBUG", "DECODE", "sparse"});
  client.Run({"PFMERGE", "merged", "sparse"});
  const std::string count = client.Run({"PFCOUNT", "sparse"});
  client.Run({"PFDEBUG", "TODENSE", "dense"});
  for (const char* key : {"dense", "merged"}) {
    TORC_CHECK(count[0] == '-' || client.Run({"PFCOUNT", key}) == count, "the same count");
  }
  for (const char* key : {"sparse", "dense"}) client.Run({"PFADD", key, "a", "b", value});
  TORC_CHECK(
      count[0] == '-' || client.Run({"PFCOUNT", "sparse"}) == client.Run({"PFCOUNT", "dense"}),
      "and the same after more elements");
  return 0;
}
