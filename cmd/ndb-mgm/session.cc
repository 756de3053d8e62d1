#include "session.h"

#include <unistd.h>

#include <cstdio>

#include "base/text.h"
#include "cli/ndb_names.h"

namespace ndb::cli {
namespace {

constexpr std::size_t kStatementBytesMax = 65'536;
constexpr std::size_t kLineBytesMax = std::size_t{16} << 20;  // a longer line may never end, so the session does

// Nothing at the end of the input. A line is cut one byte behind kLineBytesMax.
std::optional<std::string> next_line() {
  std::string line;
  int c = std::getchar();
  if (c == EOF) return std::nullopt;
  for (; c != EOF && c != '\n'; c = std::getchar()) {
    line += static_cast<char>(c);
    if (line.size() > kLineBytesMax) break;
  }
  return line;
}

class Session {
 public:
  explicit Session(Tool& tool) : tool_(&tool) {}

  int run() {
    const bool terminal = ::isatty(STDIN_FILENO) != 0;
    if (like_ndb_) print_line("-- NDB Cluster -- Management Client --");
    bool any = false;
    for (bool goes_on = true; goes_on;) {
      if (terminal) std::fprintf(stdout, "%s ", prompt_.c_str());
      std::fflush(stdout);
      const auto line = next_line();
      if (!line) break;
      any = true;
      goes_on = take(*line);
    }
    if (like_ndb_ || terminal) return kExitDone;
    return any ? status_ : tool_->usage("a subcommand or a statement is required; see 'ndb-mgm --help'");
  }

 private:
  // False: the session ends.
  bool take(const std::string& line) {
    if (line.size() > kStatementBytesMax) {
      note(tool_->usage(fmt::format("a statement has at most {} bytes", kStatementBytesMax)));
      return line.size() <= kLineBytesMax;
    }
    std::string_view text = trim(line);
    while (text.ends_with(';')) text = trim(text.substr(0, text.size() - 1));
    if (text.empty() || text[0] == '#') return true;
    const std::string verb = lowered(std::string(text.substr(0, text.find_first_of(" \t"))));
    const std::string rest(trim(text.substr(verb.size())));
    if ((verb == "quit" || verb == "exit" || verb == "bye") && (rest.empty() || rest[0] == '#')) return false;
    if (verb == "prompt") {
      prompt_ = rest.empty() ? tool_->name() + ">" : rest;
      return true;
    }
    if (verb == "connect") connect(rest);
    if (like_ndb_ && !greeted_ && verb != "help" && !(greeted_ = greet_like_ndb(*tool_) == kExitDone)) return true;
    if (like_ndb_) return note(answer_like_ndb(*tool_, std::string(text)));
    const auto statement = read_statement(text);
    return note(statement ? run_statement(*tool_, *statement) : tool_->usage(statement.failure().text));
  }

  bool note(int status) {
    if (status_ == kExitDone) status_ = status;
    return true;
  }

  void connect(const std::string& servers) {
    auto next = std::make_unique<Tool>(tool_->name());
    next->connectstring = servers.empty() ? tool_->connectstring : servers;
    next->format_word = tool_->format_word;
    connected_ = std::move(next);
    tool_ = connected_.get();
    greeted_ = false;
  }

  Tool* tool_;
  std::unique_ptr<Tool> connected_;  // by CONNECT
  const bool like_ndb_ = ndb_name() != nullptr;
  bool greeted_ = false;
  std::string prompt_ = ndb_arguments().text("prompt", tool_->name() + ">");
  int status_ = kExitDone;  // of the first statement that failed
};

}  // namespace

int run_session(Tool& tool) { return Session(tool).run(); }

}  // namespace ndb::cli
