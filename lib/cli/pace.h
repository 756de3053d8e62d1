// --rate and --max-p99: how fast a job may work.
#pragma once
#include "cli/tool.h"

namespace ndb::cli {

struct PaceOptions {
  std::string rate, max_p99;
  void declare(Options& o);
  Failure add_to(Tool::Keys* keys) const;  // those that are given
  std::vector<std::string> words() const;  // the same, for another tool's command line
};

}  // namespace ndb::cli
