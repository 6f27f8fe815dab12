#pragma once

// ValueChanges: what happens to a vnode's values, for CHANGES. Each copy reports what it comes to show,
// so a change is told as the state that it leaves: such a command may be applied twice.

#include <initializer_list>
#include <string>
#include <vector>

#include "available/item_name.h"
#include "node/wire/unit_codec.h"

namespace torc::cluster {

class AvailableValues;

class ValueChanges {
 public:
  explicit ValueChanges(AvailableValues* values) : values_(*values) {}

  void set_on(bool is_on) { is_on_ = is_on; }
  // The value has this part anew, or has lost it.
  void Note(const available::NameParts& name) {
    if (is_on_) AddState(name);
  }
  void NoteRemoved(available::KeyName key) {
    if (is_on_) Add(key, {"DEL", key.text});
  }
  // Units, each of one command.
  std::vector<SharedBytes> Take() { return std::exchange(units_, {}); }

 private:
  void AddState(const available::NameParts& name);
  void Add(available::KeyName key, std::initializer_list<std::string_view> words);

  AvailableValues& values_;
  bool is_on_ = false;
  UnitEncoder encoder_;
  std::vector<SharedBytes> units_;
};

}  // namespace torc::cluster
