// Statements of NDB's management client: one of them (execute.cc), one with NDB's own answers (ndb_answers.cc), and
// those on standard input (session.cc). Each function returns an exit status.
#pragma once
#include <string>

#include "cli/tool.h"
#include "statement.h"

namespace ndb::cli {

// Returns when NDB's client would: after STOP the nodes have ended, after RESTART they run again but may not serve yet.
int run_statement(Tool& tool, const Statement& statement);

// Prints "Connected to ..", or why not.
int greet_like_ndb(Tool& tool);
int answer_like_ndb(Tool& tool, const std::string& line);

// Until QUIT or the end of the input, with a prompt on a terminal.
int run_session(Tool& tool);

}  // namespace ndb::cli
