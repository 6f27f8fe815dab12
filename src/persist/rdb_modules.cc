#include "persist/rdb_modules.h"

#include <string_view>

#include "base/log.h"
#include "base/text.h"

namespace torc {
namespace {

constexpr std::string_view kModuleNameCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

}  // namespace

// Six bits for each character, the first highest; the lowest ten bits are a version.
std::string ModuleTypeName(uint64_t id) {
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6) name += kModuleNameCharacters[id >> shift & 63];
  return name;
}

uint64_t ModuleTypeId(std::string_view name, uint64_t version) {
  uint64_t id = 0;
  for (const char character : name) id = id << 6 | kModuleNameCharacters.find(character);
  return id << 10 | version;
}

void WriteModuleOpcode(RdbWriter& writer, ModuleOpcode opcode) {
  writer.Length(static_cast<uint64_t>(opcode));
}

void WriteModuleUnsigned(RdbWriter& writer, uint64_t value) {
  WriteModuleOpcode(writer, ModuleOpcode::kUnsigned);
  writer.Length(value);
}

void WriteModuleDouble(RdbWriter& writer, double value) {
  WriteModuleOpcode(writer, ModuleOpcode::kDouble);
  writer.BinaryDouble(value);
}

void ExpectModuleOpcode(RdbReader& reader, ModuleOpcode opcode) {
  if (static_cast<ModuleOpcode>(reader.Length()) != opcode)
    reader.Fail("a module's value has a field of another type than expected");
}

uint64_t ReadModuleUnsigned(RdbReader& reader) {
  ExpectModuleOpcode(reader, ModuleOpcode::kUnsigned);
  return reader.Length();
}

double ReadModuleDouble(RdbReader& reader) {
  ExpectModuleOpcode(reader, ModuleOpcode::kDouble);
  return reader.BinaryDouble();
}

std::string_view ReadModuleString(RdbReader& reader) {
  ExpectModuleOpcode(reader, ModuleOpcode::kString);
  return reader.String();
}

void SkipModuleValue(RdbReader& reader) {
  while (reader.ok()) {
    switch (static_cast<ModuleOpcode>(reader.Length())) {
      using enum ModuleOpcode;
      case kEnd:
        return;
      case kSigned:
      case kUnsigned:
        reader.Length();
        break;
      case kFloat:
        reader.U32();
        break;
      case kDouble:
        reader.U64();
        break;
      case kString:
        reader.SkipString();
        break;
      default:
        reader.Fail("a module's data has an unknown part");
    }
  }
}

void ModuleData::SkipBesideKeys(RdbReader& reader) {
  const std::string name = ModuleTypeName(reader.Length());
  if (static_cast<ModuleOpcode>(reader.Length()) != ModuleOpcode::kUnsigned)
    reader.Fail("a module's field does not say when it applies");
  reader.Length();
  SkipModuleValue(reader);
  if (!reader.ok()) return;
  Log(LogLevel::kWarning, "What the module '%s' keeps beside the keys is left out: %s",
      name.c_str(),
      name.starts_with("ft_index") ? "these are the definitions of indexes, if there were any. "
                                     "Create them again with FT.CREATE"
                                   : "Torc has no modules");
}

std::string ModuleData::Refusal() const {
  if (keys_.empty()) return {};
  uint64_t count = 0;
  std::string names;
  for (const auto& [name, keys] : keys_) {
    count += keys;
    names += (names.empty() ? "" : ", ") + name +
             Format(" (%llu)", static_cast<unsigned long long>(keys));
  }
  return Format("%llu keys hold values of modules, which Torc does not have: ",
                static_cast<unsigned long long>(count)) +
         names;
}

}  // namespace torc
