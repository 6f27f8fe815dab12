#pragma once

// What a stream remembers of its producers, on disk. RDB type 26 ends with it:
//
//   seconds, ids a producer                    lengths
//   producers: length, then for each: string name; length, then for each id: string, its entry's id
//   ids ever added, duplicates                 lengths
//
// Version 10 has no word for it: in a file the same stands behind the stream as AUX fields, each with
// some of the producers, which older servers pass over (persist/RDB_FORMAT.md).

#include <cstddef>
#include <string_view>

#include "types/stream/stream.h"

namespace torc {

class RdbReader;
class RdbWriter;

inline constexpr std::string_view kStreamProducersField = "torc-stream-producers";

void SaveProducers(const StreamProducers& producers, RdbWriter& writer);
// Adds them to those that the stream has; on bad input the reader fails.
void LoadProducers(RdbReader& reader, StreamValue* stream);

class ProducersSaver {
 public:
  // Null: there is nothing to write. Else `producers` must stay as it is.
  explicit ProducersSaver(const StreamProducers* producers) : producers_(producers) {}
  // Writes one field; whether there are more.
  bool SaveSome(RdbWriter& writer);

 private:
  const StreamProducers* producers_;
  size_t next_ = 0;  // the first producer that is not written yet
};

}  // namespace torc
