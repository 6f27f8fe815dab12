#pragma once

// What a node writes down of its available keys. Every record has the whole state of an item, so a
// record that comes twice, or behind a newer one, changes nothing: a snapshot may be written while
// the table changes, as long as the log that begins before it is read after it.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "available/item.h"
#include "available/layout.h"

namespace torc::available {

// Without a partition it is about all.
void PutWriterRecord(std::optional<PartitionId> partition, const Dot& last, std::string* out);
void PutItemRecord(std::string_view name, const Item& item, std::string* out);
// Of an item that is encoded already. Returns name and item, as a message has them: a view into `out`.
std::string_view PutItemRecord(std::string_view name, std::string_view item, std::string* out);
void PutDropRecord(std::string_view name, std::string* out);

class ItemLogReader {
 public:
  // Who writes from here on, and how far it had counted.
  virtual void OnWriter(std::optional<PartitionId> partition, const Dot& last) = 0;
  virtual void OnItem(std::string_view name, const Item& item) = 0;
  virtual void OnDrop(std::string_view name) = 0;

 protected:
  ~ItemLogReader() = default;
};
// False if the bytes are not whole records: those before the damage were read.
bool ReadRecords(std::string_view bytes, ItemLogReader* reader);

}  // namespace torc::available
