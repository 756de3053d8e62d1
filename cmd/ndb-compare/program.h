// What the command line of ndb-compare asks for, and how the program ends.
#pragma once
#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

namespace ndb::compare {

inline constexpr char kTool[] = "ndb-compare";
inline constexpr int kExitDifferent = 1;  // the other statuses are those of cli/exit.h

struct Options {
  std::vector<std::string> databases;  // sorted, each once
  std::string source_file;             // empty: the usual files of mariadb
  std::string target_file;
  std::uint64_t keys_max = 20;
  std::chrono::seconds timeout{60};
  bool is_json = false;
  bool is_quiet = false;
};

// A mistake in the command line that only the servers reveal. Any other exception means that the verdict is unknown.
class UsageError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

int run(const Options& options);  // the exit status

}  // namespace ndb::compare
