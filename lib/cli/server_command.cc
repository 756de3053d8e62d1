#include "cli/server_command.h"

#include <cstdio>
#include <filesystem>
#include <stdio_ext.h>

#include "admin/connect.h"
#include "base/text.h"
#include "cli/exit.h"
#include "cli/ndb_names.h"
#include "cli/output.h"
#include "os/files.h"
#include "text/json.h"

namespace ndb::cli {

namespace {

std::string quoted(const std::string& value) { return value.empty() ? "not set" : "'" + value + "'"; }

// The value of a line "name=value"; nothing when the server that wrote the text did not know the name.
std::optional<std::string> value_of(const std::string& text, const std::string& name) {
  const std::string lines = "\n" + text;
  const std::size_t at = lines.find("\n" + name + "=");
  if (at == std::string::npos) return std::nullopt;
  const std::size_t begin = at + name.size() + 2;
  return lines.substr(begin, lines.find('\n', begin) - begin);
}

std::string one_line(std::string value) {
  for (char& c : value) c = c == '\n' ? ' ' : c;
  return value;
}

// The lines with which NDB's servers go into the background.
std::string ndb_greeting(NodeId node) {
  if (ndb_name()->program == compat::kMgmd)
    return fmt::format("MySQL Cluster Management Server {}", compat::kImitatedRelease);
  const auto servers = admin::find_connectstring(ndb_arguments().text("connectstring"));
  return fmt::format(
      "{0} [ndbd] INFO     -- Angel connected to '{1}'\n{0} [ndbd] INFO     -- Angel allocated nodeid: {2}", ndb_time(),
      servers ? servers->text : "", node);
}

}  // namespace

std::string lines_of(const ServerFacts& facts) {
  std::string text;
  for (const auto& [name, value] : facts) text += name + "=" + one_line(value) + "\n";
  return text;
}

std::optional<RunningServer> find_running(const std::string& lock_path, const ServerFacts& asked) {
  const auto holder = os::lock_holder(lock_path);
  if (!holder) return std::nullopt;
  RunningServer server{holder->process, {}};
  for (const auto& [name, value] : asked) {
    const auto has = value_of(holder->about, name);
    if (has && *has == one_line(value)) continue;
    server.difference = "its " + name + " is " + (has ? quoted(*has) : "not known") +
                        (value.empty() ? ", and this command sets none" : ", not " + quoted(value));
    break;
  }
  return server;
}

void print_server(bool changed, NodeId node, const std::string& process, const std::string& sentence) {
  text::Json j;
  j.object().member("format_version", 1).member("changed", changed).member("node", node).name("process").raw(process);
  j.member("text", sentence);
  const bool like_ndb = ndb_name() != nullptr && changed;
  print_line(failures_are_json() ? j.end_object().text() : like_ndb ? ndb_greeting(node) : sentence);
  if (failures_are_json()) return;
  ::__fpurge(stdout);  // the server runs, whether or not there is anywhere to say so
  std::clearerr(stdout);
}

int report_start(std::string_view program, const os::Daemon& daemon, NodeId node) {
  const Failure& word = daemon.caller_failure();
  if (daemon.caller_status() != 0) return report_refusal(program, word.text, daemon.caller_status(), word.error);
  print_server(true, node, std::to_string(daemon.server()), word.text);
  return kExitDone;
}

void report_end(os::Daemon& daemon, const std::string& complaint, int status) {
  if (!daemon.awaited()) return;
  daemon.failed(status != 0 ? status : kExitRefused,
                {Error::ok, complaint.empty() ? "it was told to stop before it served" : complaint});
}

void declare_log_times(CommandLine& line, std::string* word) {
  const auto take = [word](const std::string& given) {
    *word = lowered(given);
    const bool is_known = *word == "utc" || *word == "system" || *word == "legacy";
    return is_known ? "" : "'" + given + "' is none of utc, system, legacy";
  };
  line.value("--ndb-log-timestamps", take, "times in the server's own log (utc)", "utc|system|legacy");
}

std::string real_path(const std::string& path) {
  std::error_code e;
  const auto real = std::filesystem::weakly_canonical(std::filesystem::absolute(path, e), e);
  return e ? path : real.string();
}

}  // namespace ndb::cli
