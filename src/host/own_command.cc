#include "host/own_command.h"

#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "base/text.h"
#include "host/secret_words.h"

namespace torc {
namespace {

bool NamesSecret(std::string_view word) {
  return word.starts_with("--") && (MayPrecedeSecret(word) || EqualsIgnoreCase(word, "--user"));
}

}  // namespace

OwnCommand::OwnCommand(int argc, char** argv) : words_(argv, argv + argc) {
  std::error_code unknown;
  folder_ = std::filesystem::current_path(unknown);
  // Every user of the machine can read the arguments.
  bool is_secret = false;
  for (size_t i = 1; i < words_.size(); ++i) {
    const std::string& word = words_[i];
    size_t shown = 0;
    // The first word after such an option is its value, even with dashes.
    if (word.starts_with("--") &&
        (!is_secret || !NamesSecret(words_[i - 1]) || NamesSecret(word))) {
      shown = std::min(word.find_first_of(" ="), word.size());
      is_secret = NamesSecret(word.substr(0, shown));
    }
    if (is_secret) std::fill(argv[i] + shown, argv[i] + word.size(), '*');
  }
}

void OwnCommand::RunAgain() {
  std::vector<char*> argv;
  argv.reserve(words_.size() + 1);
  for (std::string& word : words_) argv.push_back(word.data());
  argv.push_back(nullptr);
  std::fflush(nullptr);
  close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
  // By its path, not by /proc/self/exe, which would become the process's name.
  std::error_code unknown;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", unknown);
  if (chdir(folder_.c_str()) == 0) execv(program.c_str(), argv.data());
}

}  // namespace torc
