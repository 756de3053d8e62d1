#include "shell.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <histedit.h>
#include <set>
#include <optional>
#include <sstream>

#include "base/text.h"
#include "base/utf8.h"
#include "admin/status.h"
#include "meta/listed.h"
#include "os/files.h"
#include "os/waiting.h"
#include "sql/create_as.h"
#include "meta/names.h"
#include "sql/databases.h"
#include "sql/ddl/definition.h"
#include "sql/tokens.h"
#include "text/table.h"

namespace ndb::tool {

namespace {

constexpr const char* kHelp =
    "  SQL statements end with a semicolon.\n"
    "  .tables             the tables of the cluster\n"
    "  .schema [TABLE]     the statements that create them\n"
    "  .format WORD        table, csv, tsv or json\n"
    "  .durable on|off     commits wait until they are on disk\n"
    "  .timer on|off       show how long statements take\n"
    "  .quit               leave\n";

// Whether a foreign key names a table that comes later, or never.
bool refer_ahead(const std::vector<std::shared_ptr<const meta::Table>>& tables) {
  std::set<std::string> known;
  return std::ranges::any_of(tables, [&](const auto& t) {
    known.insert(t->name);
    return std::ranges::any_of(t->foreign, [&](const meta::ForeignKey& key) { return !known.contains(key.parent); });
  });
}

sql::Session* g_running = nullptr;   // whose statement an interrupt ends
std::atomic<Time> g_deferred_at{0};  // when an interrupt came that has to wait

void on_interrupt_signal(int) {
  if (g_running != nullptr) g_running->interrupt();
}

// Signals within a second count as one: timeout(1) sends its own twice.
void defer_interrupt(int signal) {
  if (g_deferred_at == 0) g_deferred_at = os::monotonic_now();
  if (os::monotonic_now() - g_deferred_at > kSecond) std::_Exit(cli::kExitInterrupted);
  on_interrupt_signal(signal);
}

// A statement that is merely slow waits for nothing, so the wait begins to count only when the session repeats it.
Failure execute_aloud(sql::Session& session, const std::string& statement, Printer& printer) {
  const Time began = os::monotonic_now();
  std::optional<os::Waiting> waiting;
  printer.on_repeat = [&](const Failure& why) {
    const std::string what = why.error == Error::lock_timeout ? "for a lock that another transaction holds"
                                                              : "for the cluster: " + why.sentence();
    if (waiting)
      waiting->now_for(what);
    else
      waiting.emplace(what, os::monotonic_now() - began);
  };
  Failure f = session.execute(statement, printer);
  printer.on_repeat = nullptr;
  return f;
}

const char* g_prompt = "ndb> ";
char* prompt(EditLine*) { return const_cast<char*>(g_prompt); }

// Of one table, or of all databases and tables. False: there is no such table.
bool print_schema(const sql::Session& session, const std::string& name) {
  const auto catalog = session.catalog();
  const auto print = [&](const meta::Table& t) {
    std::printf("%s;\n", sql::create_statement(t, catalog.get(), session.database()).c_str());
  };
  if (name.empty()) {
    for (const auto& change : changes_that_create(catalog->disk)) std::printf("%s;\n", statement_of(change).c_str());
    for (const meta::Database& d : catalog->databases.all()) std::printf("%s;\n", sql::create_statement(d).c_str());
    for (const auto& t : session.tables()) print(*t);
    return true;
  }
  const meta::Table* t = catalog->table(meta::full_name(session.database(), name));
  if (t == nullptr) t = catalog->table(name);
  if (t != nullptr && t->owner == 0) print(*t);
  return t != nullptr && t->owner == 0;
}

}  // namespace

Shell::Shell(cli::Tool& tool, std::unique_ptr<sql::Session> session, std::string format, bool keep_going)
    : tool_(tool), session_(std::move(session)), printer_(make_printer(format)), keep_going_(keep_going) {}
Shell::~Shell() = default;

// `sql` begins at this line of `place`; line 0: its lines are not counted.
int Shell::statements(const std::string& sql, const std::string& place, std::size_t line) {
  for (std::size_t at = 0; at < sql.size();) {
    const std::size_t end = std::min(sql::statement_end(sql, at), sql.size());
    const std::string statement = sql.substr(at, end - at);
    const std::size_t begin = at + sql::statement_begin(statement);
    at = end;
    if (sql::blank(statement)) continue;
    const bool ends = bounds_.ends(statement, broken_ || session_->in_transaction());
    if (left_out(ends)) continue;
    const bool within = session_->in_transaction() && !ends;
    const Time start = os::monotonic_now();
    if (Failure f = execute(statement)) {
      const auto lines = std::count(sql.begin(), sql.begin() + static_cast<std::ptrdiff_t>(begin), '\n');
      const std::string number = line == 0 ? "" : fmt::format(":{}", line + static_cast<std::size_t>(lines));
      const int status = failed(std::move(f), place.empty() ? "" : place + number + ": ", within);
      if (!session_->in_transaction() && TransactionBounds::begins(statement) && !terminal_) broken_ = true;
      if (!keep_going_) return status;
      if (!terminal_ || broken_) continue;
      if (!sql::blank(sql.substr(at))) tool_.note("the rest of the line was not run");
      return status;
    }
    printer_->statement_done(session_->changes());
    if (timer_) std::fprintf(stderr, "%.3f ms\n", static_cast<double>(os::monotonic_now() - start) / 1e6);
  }
  return 0;
}

// Ctrl-C ends a script at once, except that CREATE TABLE .. AS first drops its empty table. A later one does not wait.
Failure Shell::execute(const std::string& statement) {
  const bool defers =
      !terminal_ && sql::words(statement, 1) == std::vector<std::string>{"CREATE"} && sql::parse_create_as(statement);
  struct sigaction later {
  }, usual{};
  later.sa_handler = defer_interrupt;
  later.sa_flags = SA_RESTART;
  g_running = session_.get();
  if (defers) ::sigaction(SIGINT, &later, &usual);
  Failure f = execute_aloud(*session_, statement, *printer_);
  g_running = nullptr;
  for (const std::string& warning : std::exchange(printer_->warnings, {})) tool_.note("warning: " + warning);
  if (defers) ::sigaction(SIGINT, &usual, nullptr);
  if (defers && g_deferred_at != 0) {
    if (f && f.sentence() != "interrupted") tool_.note(f.sentence());
    std::raise(SIGINT);
  }
  return f;
}

int Shell::failed(Failure f, const std::string& where, bool within) {
  f = cli::explained(tool_, std::move(f), "start them, or use --wait");
  printer_->statement_failed();
  std::fflush(stdout);
  int status = cli::kExitInterrupted;
  if (f.error == Error::cancelled && f.text.starts_with("interrupted")) {  // not a job that was cancelled
    tool_.note(f.text.starts_with("interrupted; ") ? f.text : "interrupted; this statement changed nothing");
  } else {
    if (within && !terminal_ && !keeps_transaction_ && session_->in_transaction()) {  // the rest may rely on it
      sql::Sink nobody;
      session_->execute("ROLLBACK", nobody);
      f.text = f.sentence() + "; the transaction was rolled back";
    }
    f.text = where + f.sentence();
    status = tool_.fail(f);
  }
  broken_ = within && !session_->in_transaction();
  if (status_ == 0) status_ = status;
  return status;
}

// After a failure, the rest of its transaction must not be committed statement by statement.
bool Shell::left_out(bool ends) {
  if (!broken_) return false;
  broken_ = !ends;
  if (broken_ && terminal_) tool_.note("not run: the transaction was rolled back; end it with COMMIT or ROLLBACK");
  return true;
}

void Shell::end_transaction() {
  if (!session_->in_transaction()) return;
  tool_.note("the last transaction has no COMMIT: it is rolled back");
}

bool Shell::dot_command(const std::string& line, const std::string& where, int* status) {
  std::istringstream in(line);
  std::string verb, argument;
  in >> verb >> std::ws;
  std::getline(in, argument);
  argument.resize(argument.find_last_not_of(" \t\r") + 1);
  argument = sql::unquoted(argument);
  *status = 0;
  const bool unchecked = verb == ".schema" && argument.empty() && refer_ahead(session_->tables());
  if (unchecked) std::puts("SET foreign_key_checks=0;");
  if (verb == ".quit" || verb == ".exit") return false;
  if (verb == ".help") {
    std::fputs(kHelp, stdout);
  } else if (verb == ".tables") {
    for (const auto& t : session_->tables()) std::printf("%s\n", t->name.c_str());
  } else if (verb == ".schema") {
    if (!print_schema(*session_, argument))
      *status = tool_.fail({Error::no_such_table, where + "no such table: '" + argument + "'"});
  } else if (verb == ".format" && make_printer(argument)) {
    printer_ = make_printer(argument);
  } else if (verb == ".durable" && (argument == "on" || argument == "off")) {
    session_->set_durable(argument == "on");
  } else if (verb == ".timer" && (argument == "on" || argument == "off")) {
    timer_ = argument == "on";
  } else {
    *status = tool_.usage(where + "'" + line + "' is not a command; .help lists them");
  }
  if (unchecked) std::puts("SET foreign_key_checks=1;");
  std::fflush(stdout);
  return true;
}

int Shell::run_text(const std::string& text, const std::string& where) {
  std::istringstream in(text);
  if (text.starts_with(kByteOrderMark)) in.ignore(std::ssize(kByteOrderMark));
  if (!is_utf8(text))
    tool_.note("the text of -e is not UTF-8, and is stored byte for byte; check the encoding of your terminal");
  const auto next = [&](std::string* line, std::size_t, bool*) {
    return Result<bool>(!std::getline(in, *line).fail());
  };
  return run(next, where, false);
}

int Shell::run_script(loading::Script& script, const std::string& file) {
  const auto next = [&](std::string* line, std::size_t held, bool* may_end) {
    auto got = script.next(line, held);
    if (const std::string warning = script.take_warning(); !warning.empty()) tool_.note("warning: " + warning);
    *may_end = !script.in_quotes();
    return got;
  };
  return run(next, file, true);
}

int Shell::run(const NextLine& next, const std::string& place, bool lines) {
  std::string waiting;
  std::size_t read = 0, first = 1;  // lines: of all, of `waiting`
  for (std::string line;;) {
    bool may_end = true;
    const auto got = next(&line, waiting.size(), &may_end);
    if (!got) return tool_.fail(got.failure());
    if (!*got) break;
    read++;
    if (waiting.empty()) first = read;
    if (!line.empty() && line[0] == '.' && sql::blank(waiting) && sql::Session::complete(waiting)) {
      int status = 0;
      const std::string where = place.empty() ? "" : place + (lines ? fmt::format(":{}", read) : "") + ": ";
      if (!dot_command(line, where, &status)) return status_;
      if (status != 0 && status_ == 0) status_ = status;
      if (status != 0 && !keep_going_) return status;
      continue;
    }
    waiting += line;
    waiting += '\n';
    // Looked at only where a statement may end, so that a long one costs no more than its length.
    if (!may_end || line.find(';') == std::string::npos || !sql::Session::complete(waiting)) continue;
    const int status = statements(waiting, place, lines ? first : 0);
    if (status != 0 && !keep_going_) return status;
    waiting.clear();
  }
  if (!sql::blank(waiting)) {
    const int status = statements(waiting, place, lines ? first : 0);
    if (status != 0 && !keep_going_) return status;
  }
  return status_;
}

int Shell::run_terminal() {
  struct sigaction action {};
  action.sa_handler = on_interrupt_signal;  // no SA_RESTART: the line that is being typed is given up
  ::sigaction(SIGINT, &action, nullptr);
  const char* home = std::getenv("HOME");
  const std::string history_file = home != nullptr ? std::string(home) + "/.ndb_sql_history" : "";
  History* history = ::history_init();
  HistEvent event;
  ::history(history, &event, H_SETSIZE, 1000);
  if (!history_file.empty()) ::history(history, &event, H_LOAD, history_file.c_str());
  EditLine* editor = ::el_init("ndb-sql", stdin, stdout, stderr);
  ::el_set(editor, EL_PROMPT, prompt);
  ::el_set(editor, EL_EDITOR, "emacs");
  ::el_set(editor, EL_HIST, ::history, history);
  ::el_source(editor, nullptr);
  keep_going_ = terminal_ = true;
  std::string waiting;
  while (true) {
    g_prompt = !waiting.empty() ? "  -> " : broken_ ? "ndb!> " : session_->in_transaction() ? "ndb*> " : "ndb> ";
    int count = 0;
    const char* typed = ::el_gets(editor, &count);
    if (typed == nullptr && errno == EINTR && count == -1) {
      waiting.clear();
      std::fputs("\n", stdout);
      errno = 0;
      continue;
    }
    if (typed == nullptr || count <= 0) break;
    const std::string line(typed, static_cast<std::size_t>(count));
    if (!sql::blank(line)) ::history(history, &event, H_ENTER, typed);
    if (line[0] == '.' && waiting.empty()) {
      int status = 0;
      if (!dot_command(line.substr(0, line.find('\n')), {}, &status)) break;
      continue;
    }
    waiting += line;
    if (!sql::Session::complete(waiting)) continue;
    statements(waiting, {}, 0);
    waiting.clear();
  }
  if (!history_file.empty()) ::history(history, &event, H_SAVE, history_file.c_str());
  ::el_end(editor);
  ::history_end(history);
  return 0;
}

}  // namespace ndb::tool
