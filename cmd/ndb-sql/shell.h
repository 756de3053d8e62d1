// The conversation of ndb-sql: statements and dot commands from -e, a file, standard input or a terminal.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "cli/tool.h"
#include "load/script.h"
#include "sinks.h"
#include "sql/session.h"
#include "transaction_bounds.h"

namespace ndb::tool {

class Shell {
 public:
  Shell(cli::Tool& tool, std::unique_ptr<sql::Session> session, std::string format, bool keep_going);
  ~Shell();
  // With `keep_going`: a failed statement of a script undoes only itself, as at a terminal.
  void keep_transaction() { keeps_transaction_ = true; }

  // Each returns the exit status: of the first failure, or 0. A failure in a script names where it happened: "-e 2", or
  // the file and the line. It ends the script; with `keep_going`, nothing of the transaction that it happened in is
  // kept, and what follows up to COMMIT or ROLLBACK is left out.
  int run_text(const std::string& text, const std::string& where);
  int run_script(loading::Script& script, const std::string& file);
  int run_terminal();      // line editing and history through libedit
  void end_transaction();  // one that the script has left open is rolled back

 private:
  // As loading::Script::next(). *may_end: a statement may end with this line.
  using NextLine = std::function<Result<bool>(std::string* line, std::size_t held, bool* may_end)>;
  int run(const NextLine& next, const std::string& place, bool lines);
  int statements(const std::string& sql, const std::string& place, std::size_t line);
  Failure execute(const std::string& statement);
  int failed(Failure f, const std::string& where, bool within);                      // a transaction
  bool left_out(bool ends);                                                          // the statement ends a transaction
  bool dot_command(const std::string& line, const std::string& where, int* status);  // false: .quit
  cli::Tool& tool_;
  std::unique_ptr<sql::Session> session_;
  std::unique_ptr<Printer> printer_;
  bool keep_going_;
  bool timer_ = false;
  bool terminal_ = false;
  bool broken_ = false;  // the transaction failed; its end has not been read yet
  bool keeps_transaction_ = false;
  TransactionBounds bounds_;
  int status_ = 0;
};

}  // namespace ndb::tool
