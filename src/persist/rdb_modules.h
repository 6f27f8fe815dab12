#pragma once

// Data of Redis's modules in an RDB file. Torc has no modules, and reads only the values of its
// filters, sketches and JSON documents. What a module keeps beside the keys is left out, keys that
// hold other values of modules are refused, and the operator is told whose they are.

#include <cstdint>
#include <map>
#include <string>

#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"

namespace torc {

// In a module's value or field: what comes next.
enum class ModuleOpcode : uint64_t { kEnd, kSigned, kUnsigned, kFloat, kDouble, kString };

// The nine characters of a module's type that its id holds: "ReJSON-RL".
std::string ModuleTypeName(uint64_t id);
// The id of a type of this name, which has nine of the characters A-Z, a-z, 0-9, - and _.
uint64_t ModuleTypeId(std::string_view name, uint64_t version);

// The fields of a value. The reader fails at a field of another type.
void WriteModuleOpcode(RdbWriter& writer, ModuleOpcode opcode);
void WriteModuleUnsigned(RdbWriter& writer, uint64_t value);
void WriteModuleDouble(RdbWriter& writer, double value);
void ExpectModuleOpcode(RdbReader& reader, ModuleOpcode opcode);
uint64_t ReadModuleUnsigned(RdbReader& reader);
double ReadModuleDouble(RdbReader& reader);
std::string_view ReadModuleString(RdbReader& reader);
// Passes a module's value: opcodes with their numbers and strings up to the end mark.
void SkipModuleValue(RdbReader& reader);

class ModuleData {
 public:
  // Behind the opcode: reads over what a module keeps beside the keys, and tells the log of it.
  void SkipBesideKeys(RdbReader& reader);
  // Counts a key whose value was passed over.
  void NoteKey(uint64_t id) { ++keys_[ModuleTypeName(id)]; }
  // "12 keys hold values of modules, which Torc does not have: graphdata (10), TSDB-TYPE (2)"; empty
  // if none does.
  std::string Refusal() const;

 private:
  std::map<std::string, uint64_t> keys_;  // by type
};

}  // namespace torc
