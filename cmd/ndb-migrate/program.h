// What the command line of ndb-migrate asks for, and how the program fails.
#pragma once
#include <chrono>
#include <stdexcept>
#include <string>

namespace ndb::migrate {

inline constexpr char kTool[] = "ndb-migrate";

enum class Verb { start, status, switch_over, finish, abandon };

struct Options {
  Verb verb = Verb::status;
  std::string database;
  std::string source_file;
  std::string target_file;
  std::chrono::seconds timeout{60};
  bool is_dry_run = false;
  bool skips_comparison = false;
  bool is_json = false;
};

// The servers are not as a step needs them.
class Obstacle : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// A wait has outlasted --timeout.
class Timeout : public Obstacle {
 public:
  using Obstacle::Obstacle;
};

int run(const Options& options);  // the exit status

}  // namespace ndb::migrate
