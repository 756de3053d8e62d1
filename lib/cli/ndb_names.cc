#include "cli/ndb_names.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "admin/connect.h"
#include "base/text.h"
#include "cli/default_options.h"
#include "cli/exit.h"
#include "cli/output.h"
#include "cli/passphrase.h"
#include "cli/version.h"
#include "os/credentials.h"
#include "os/files.h"
#include "os/waiting.h"

namespace ndb::cli {
namespace {

using compat::Arguments;

struct Invocation {
  const compat::ProgramName* ndb_name = nullptr;
  Arguments arguments;
  std::vector<std::string> words;  // the new argv points into them
  std::vector<char*> argv;
};

Invocation& invocation() {
  static Invocation one;
  return one;
}

// A server reads its password from a file, so one that an option gives becomes a file in memory.
Result<std::string> file_with(const std::string& secret) {
  const int fd = ::memfd_create("password", MFD_CLOEXEC);
  if (fd < 0) return os::os_failure("keep", "the password", errno);
  if (Failure f = os::write_all(fd, secret, "the password")) return f;
  return fmt::format("/proc/self/fd/{}", fd);
}

// Reads no further than the line end, because statements may follow.
std::string first_line_of_input() {
  constexpr std::size_t kLongest = 4096;
  std::string line;
  for (char c = 0; line.size() < kLongest && ::read(STDIN_FILENO, &c, 1) == 1 && c != '\n';) line += c;
  return line;
}

// Empty: no option gives a password.
Result<std::string> password_of(const Arguments& a, const std::string& key, bool from_input) {
  if (!a.has(key) && !from_input) return std::string();
  std::optional<std::string> password = from_input ? first_line_of_input() : a.value(key);
  if (const char* typed = password ? nullptr : ::getpass("Password: ")) password = typed;
  if (!password || password->empty()) return Failure{Error::bad_definition, "the password of --" + key + " is empty"};
  return *password;
}

Failure settle_server(compat::Program program, Arguments* a) {
  if (ndb_name() == nullptr) return {};
  if (a->number("ndb-nodeid", -1) == 0) a->remove("ndb-nodeid");
  if (std::error_code e; !a->text("configdir").empty())
    a->set("configdir", std::filesystem::absolute(a->text("configdir"), e));
  if (program == compat::kNdbd && !a->flag("nodaemon") && !a->flag("foreground")) a->set("no-wait");
  if (program == compat::kNdbd && a->has("filesystem-password")) {
    const auto password = password_of(*a, "filesystem-password", false);
    const auto file = password ? file_with(*password) : password;
    if (!file) return file.failure();
    a->set("filesystem-password-file", *file);
  }
  a->set("no-defaults");
  return {};
}

// "ndb_mgm HOST [PORT]". The hyphenated tool takes a word for a host only if it cannot be a misspelt subcommand.
Failure settle_host(const ToolSyntax& syntax, Arguments* a) {
  const std::vector<std::string> words = a->operands();
  if (words.empty()) return {};
  const bool is_host =
      a->has("execute") || words[0].find_first_of(".:") != std::string::npos || words[0] == "localhost";
  if (ndb_name() == nullptr && (words[0] == syntax.subcommand || !is_host || words.size() > 2)) return {};
  if (words.size() > 2) return {Error::bad_definition, "'" + words[2] + "' follows the host and its port"};
  a->set("connectstring", words.size() == 1 ? words[0] : words[0] + ":" + words[1]);
  a->remove_operands();
  return {};
}

// "ndb_restore [PATH [DATABASE [TABLE...]]]"
void settle_backup_operands(Arguments* a) {
  std::vector<std::string> words = a->operands();
  a->remove_operands();
  if (!a->has("backup-path") && !words.empty()) {
    a->set("backup-path", words.front());
    words.erase(words.begin());
  }
  if (words.size() == 1) a->set("include-databases", words[0]);
  std::string tables;
  for (std::size_t i = 1; i < words.size(); i++) tables += (i == 1 ? "" : ",") + words[0] + "." + words[i];
  if (!tables.empty()) a->set("include-tables", tables);
}

// The letters of --csvopt override the options that they stand for.
Failure settle_import(Arguments* a) {
  if (ndb_name() == nullptr && a->flag("continue") && a->operands().size() > 1)
    return {Error::bad_definition,
            "option '--continue' is not supported: use ndb_import, or one command for each file"};
  for (const char letter : a->text("csvopt")) {
    if (std::string_view("dcqnr").find(letter) == std::string_view::npos)
      return {Error::bad_definition, "--csvopt takes the letters d, c, q, n and r"};
    if (letter == 'd' || letter == 'q') a->remove("fields-enclosed-by");
    if (letter == 'd') a->remove("fields-optionally-enclosed-by");
    if (letter == 'd') a->remove("fields-escaped-by");
    if (letter == 'q') a->set("fields-optionally-enclosed-by", "\"");
    if (letter == 'd' || letter == 'c') a->set("fields-terminated-by", letter == 'c' ? "," : "\\t");
    if (letter != 'c' && letter != 'q') a->set("lines-terminated-by", letter == 'r' ? "\\r\\n" : "\\n");
  }
  return {};
}

Failure settle_client(const ToolSyntax& syntax, compat::Program program, Arguments* a) {
  if (Failure f = program == compat::kMgm || program == compat::kWaiter ? settle_host(syntax, a) : Failure{}) return f;
  if (Failure f = program == compat::kImport ? settle_import(a) : Failure{}) return f;
  if (program == compat::kRestore && ndb_name() != nullptr) settle_backup_operands(a);
  if (const auto path = a->value("ndb-tls-search-path")) ::setenv(os::kSearchPathVariable, path->c_str(), 1);
  const std::string tls = a->text("ndb-mgm-tls", "relaxed");
  if (!same_name(tls, "relaxed") && !same_name(tls, "deferred") && !same_name(tls, "strict"))
    return {Error::bad_definition, "--ndb-mgm-tls is relaxed or strict"};
  if (same_name(tls, "strict") && !os::Credentials::of_process())
    return {Error::tls_failed, "--ndb-mgm-tls=strict needs a certificate in --ndb-tls-search-path; see ndb-cert(1)"};
  if (const std::int64_t id = a->number("ndb-nodeid", 0); id != 0) {
    const auto servers = admin::find_connectstring(a->text("connectstring"));
    if (!servers) return servers.failure();
    a->set("connectstring", fmt::format("{},nodeid={}", servers->text, id));
  }
  const auto password = password_of(*a, "backup-password", a->flag("backup-password-from-stdin"));
  if (!password) return password.failure();
  if (!password->empty()) ::setenv(kPassphraseVariable, password->c_str(), 1);
  return {};
}

bool needs_server(compat::Program program, const Arguments& a) {
  if (program == compat::kConfig) return !a.has("config-file") && !a.flag("configinfo");
  if (program != compat::kRestore) return true;
  return a.flag("restore-meta") || a.flag("restore-data") || a.flag("rebuild-indexes") || a.flag("restore-epoch") ||
         (ndb_name() == nullptr && !a.flag("print-data"));
}

// If none answers, the tool's own first request says so.
void await_server(const Arguments& a) {
  constexpr std::int64_t kYear_s = 31'536'000;
  const std::int64_t tries = std::min(a.number("connect-retries", ndb_name() != nullptr ? 12 : 1), kYear_s);
  const std::int64_t delay_s = std::clamp<std::int64_t>(a.number("connect-retry-delay", 5), 0, kYear_s);
  const auto servers = admin::find_connectstring(a.text("connectstring"));
  if (!servers || tries == 0 || tries == 1) return;
  const Time began = os::monotonic_now();
  const Time deadline = tries < 0 ? kNever : began + std::min((tries - 1) * delay_s, kYear_s) * kSecond;
  admin::Management management(*servers);
  const os::Waiting waiting("for a management server at '" + servers->text + "'");
  for (; os::monotonic_now() < deadline; os::Waiting::sleep(200 * kMillisecond)) {
    const Error error = management.ask("check connection", {}, 2 * kSecond).error();
    if (error != Error::unreachable && error != Error::timed_out) return;
  }
}

int refuse_arguments(const std::string& name, const Failure& failure) {
  if (ndb_name() == nullptr) return report_refusal(name, failure.text, kExitUsage);
  print_note(name, "[ERROR] " + failure.text + ".");
  return ndb_name()->usage_status;
}

// What a program prints instead of working; nothing: it works.
std::optional<std::string> information(const std::string& name, const Arguments& a,
                                       const std::vector<std::string>& defaults) {
  if (a.flag("print-defaults")) {
    std::string text = name + " would have been started with the following arguments:\n";
    for (const std::string& word : defaults) {
      const std::size_t secret = word.find("password=");
      text += (secret == std::string::npos ? word : word.substr(0, secret) + "password=*****") + " ";
    }
    return text + "\n";
  }
  if (ndb_name() != nullptr && a.flag("help")) return compat::help_text(*ndb_name());
  if (ndb_name() != nullptr && a.flag("version"))
    return fmt::format("{} {}, compatible with {}\n", name, kToolVersion, compat::kImitatedRelease);
  return std::nullopt;
}

}  // namespace

const compat::ProgramName* ndb_name() { return invocation().ndb_name; }
const Arguments& ndb_arguments() { return invocation().arguments; }

int ndb_status(int status) {
  if (ndb_name() == nullptr || status == kExitDone || status == kExitInterrupted) return status;
  return status == kExitUsage ? ndb_name()->usage_status : ndb_name()->failure_status;
}

std::string ndb_time() {
  std::string time = os::utc_text(os::unix_now_ns()) + "Z";
  std::ranges::replace(time, ' ', 'T');
  return time;
}

std::optional<int> translate_arguments(const ToolSyntax& syntax, int* argc, char*** argv) {
  Invocation& self = invocation();
  self.ndb_name = compat::find_program((*argv)[0]);
  const compat::ProgramName& program = self.ndb_name != nullptr ? *self.ndb_name : compat::counterpart_of(syntax.tool);
  const std::string name = self.ndb_name != nullptr ? std::string(program.name) : syntax.tool;
  const compat::Dialect dialect{program.program, self.ndb_name != nullptr, syntax.native};

  auto given = Arguments::read(dialect, std::vector<std::string>(*argv + 1, *argv + *argc));
  if (!given) return refuse_arguments(name, given.failure());
  Arguments& a = self.arguments = std::move(*given);
  const auto file_words = default_options(name, program, dialect.ndb_name, a);
  if (!file_words) return refuse_arguments(name, file_words.failure());
  if (const auto text = information(name, a, *file_words)) return print(*text), kExitDone;
  if (const Failure f = a.add_defaults({program.program, true, syntax.native}, *file_words))
    return refuse_arguments(name, {f.error, f.text + " (in an option file)"});
  for (const std::string& warning : a.warnings())
    print_note(name, dialect.ndb_name ? "[Warning] " + warning + "." : "warning: " + warning);

  if (dialect.ndb_name && a.value("connectstring") == "") a.remove("connectstring");
  const bool server = program.program == compat::kNdbd || program.program == compat::kMgmd;
  if (Failure f = server ? settle_server(program.program, &a) : settle_client(syntax, program.program, &a))
    return refuse_arguments(name, f);
  if (!server && !a.flag("help") && !a.flag("version") && needs_server(program.program, a)) await_server(a);

  self.words = a.words();
  self.argv = {(*argv)[0]};
  for (std::string& word : self.words) self.argv.push_back(word.data());
  *argc = static_cast<int>(self.argv.size());
  self.argv.push_back(nullptr);
  *argv = self.argv.data();
  return std::nullopt;
}

}  // namespace ndb::cli
