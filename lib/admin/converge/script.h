// The commands of a step. A run starts the same ones that a dry run prints.
#pragma once
#include "admin/converge/model.h"

namespace ndb::admin::converge {

struct Manner {
  std::string start_hook, stop_hook;  // shell commands with {id} and {host}
  std::string message;                // for the history of the configuration
  std::uint64_t timeout_s = 0;        // of each command; 0 = none
  std::vector<std::string> pace{};    // options of ndb-reorg
};

struct Invocation {
  std::vector<std::string> words;
  std::string input{};
  bool takes_version = false;  // --if-version can bind it to the state that it was planned for
  bool may_fail = false;
  bool is_hook = false;
};

// Fails if a hook would get a host name that a shell, or ssh, could take for anything else.
Result<std::vector<Invocation>> commands_of(const Step& step, const State& state, const Manner& manner);

std::string shell_line(const std::vector<std::string>& words);
std::string shell_text(const Invocation& command);  // whole lines, with its input
std::string shell_comment(std::string text);        // a whole line

}  // namespace ndb::admin::converge
