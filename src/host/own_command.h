#pragma once

// OwnCommand: the words and the folder with which this process was started.

#include <string>
#include <vector>

namespace torc {

class OwnCommand {
 public:
  // Call it before the process changes its folder.
  OwnCommand(int argc, char** argv);

  // Without the program's name.
  std::vector<std::string> arguments() const { return {words_.begin() + 1, words_.end()}; }
  // Replaces the process by a new run of the same command. Returns only if that fails.
  void RunAgain();

 private:
  std::vector<std::string> words_;
  std::string folder_;
};

}  // namespace torc
