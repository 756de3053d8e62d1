// Under the name ndb_mgm, statements answer in the words of NDB's client, and all answers go to standard output.
#include <unistd.h>

#include <cstdlib>

#include "base/text.h"
#include "cli/capture.h"
#include "cli/ndb_names.h"
#include "cli/passphrase.h"
#include "commands.h"
#include "nodes.h"
#include "os/credentials.h"
#include "session.h"

namespace ndb::cli {
namespace {

struct Outcome {
  int status = kExitDone;
  std::string printed;
  Failure failure;
};

template <class Run>
Outcome captured(const Run& run) {
  const Capture capture;
  const int status = run();
  return {status, capture.printed, {capture.error, capture.sentence}};
}

// `number` and `what`: NDB's error for the statement as a whole.
int print_failure(const Outcome& o, unsigned number, std::string_view what) {
  print_line(fmt::format("*{:6}: {}\n*        {}", number, what, o.failure.text));
  return kExitRefused;
}

int print_failure(const Outcome& o) { return print_failure(o, static_cast<unsigned>(o.failure.error), "Error"); }

int print_invalid(const std::string& line) {
  const std::size_t secret = lowered(line).find("password");
  print_line("Invalid command: " + line.substr(0, secret) + "\nType HELP for help.\n");
  return kExitRefused;
}

// START, STOP and RESTART. `words`: of the subcommand.
int answer_order(const std::vector<std::string>& words, const Outcome& o, const ClusterStatus& before) {
  const std::string& verb = words[0];
  if (o.status != kExitDone) {
    print_line(verb == "start" ? "Start failed." : verb == "stop" ? "Shutdown failed." : "Restart failed.");
    return verb == "start"  ? print_failure(o, 2001, "Start failed")
           : verb == "stop" ? print_failure(o, 2002, "Stop failed")
                            : print_failure(o, 2003, "Restart failed");
  }
  std::vector<std::string> nodes(words.begin() + 1, words.end());
  std::erase_if(nodes, [](const std::string& word) { return word.starts_with('-'); });
  if (names_all(nodes)) {
    print_line(verb == "start"  ? "NDB Cluster is being started."
               : verb == "stop" ? "Executing STOP on all nodes.\nNDB Cluster has shutdown."
                                : "Executing RESTART on all nodes.\nAll DB nodes are being restarted.");
    return kExitDone;
  }
  for (const std::string& node : nodes) {
    print_line(verb == "start"  ? "Database node " + node + " is being started."
               : verb == "stop" ? "Node " + node + " has shutdown."
                                : "Node " + node + " is being restarted");
    if (verb == "stop" && node == std::to_string(before.answering))
      print_line("Disconnecting to allow Management Server to shutdown");
  }
  return kExitDone;
}

int answer_statement(Tool& tool, const Statement& s) {
  const std::string verb = s.kind == Statement::Kind::words ? s.words[0] : "";
  const bool order = verb == "start" || verb == "stop" || verb == "restart";
  const auto status = order || verb == "shutdown" ? read_status(tool) : ClusterStatus();
  const ClusterStatus before = status ? *status : ClusterStatus();
  const Outcome o = captured([&] { return run_statement(tool, s); });
  if (order) return answer_order(s.words, o, before);
  if (o.failure.error == Error::no_such_node && s.kind == Statement::Kind::status)
    return print_line(s.words[0] + ": Node not found"), o.status;
  if (o.status != kExitDone && !o.failure.text.empty()) return print_failure(o);
  if (verb == "shutdown") {
    const auto ended = std::ranges::count_if(before.nodes, [](auto& n) { return n.connected && n.type != "api"; });
    print_line(fmt::format(
        "{} NDB Cluster node(s) have shutdown.\nDisconnecting to allow management server to shutdown.", ended));
  } else if (verb == "single-user" && s.words[1] == "enter") {
    print_line("Single user mode entered\nAccess is granted for API node " + s.words[2] + " only.");
  } else if (verb == "single-user") {
    print_line(
        "Exiting single user mode in progress.\nUse ALL STATUS or SHOW to see when single user mode has been exited.");
  } else if (s.kind == Statement::Kind::request && s.words[0] == "purge stale sessions") {
    print_line("No sessions purged");
  } else if (s.kind == Statement::Kind::request) {
    print_line("Abort of backup " + s.words[1].substr(s.words[1].find('=') + 1) + " ordered");
  } else {
    print(o.printed);
  }
  return o.status;
}

struct BackupRequest {
  std::string id, password;
  bool encrypt = ndb_arguments().flag("encrypt-backup"), at_start = false;
  enum class Wait { no, started, completed } wait = Wait::completed;
};

// START BACKUP [id] [ENCRYPT [PASSWORD='..']] [SNAPSHOTSTART|SNAPSHOTEND] [NOWAIT|WAIT STARTED|WAIT COMPLETED]
std::optional<BackupRequest> read_backup_request(std::string line) {
  BackupRequest r;
  if (const std::size_t at = lowered(line).find("password"); at < line.find('#')) {
    const std::size_t open = line.find_first_of("'\"", at);
    const std::size_t close = open == line.npos ? open : line.find(line[open], open + 1);
    if (close == line.npos || close == open + 1) return std::nullopt;
    r.password = line.substr(open + 1, close - open - 1);
    r.encrypt = true;
    line.erase(at, close + 1 - at);
  }
  line = lowered(line.substr(0, line.find('#')));
  const auto words = split_words(line, " \t;");
  for (std::size_t i = 2; i < words.size(); i++) {
    const std::string_view word = words[i], next = i + 1 < words.size() ? words[i + 1] : "";
    if (std::int64_t id = 0; i == 2 && parse_number(word, &id) && id > 0) {
      r.id = word;
    } else if (word == "wait" && (next == "started" || next == "completed")) {
      r.wait = words[++i] == "started" ? BackupRequest::Wait::started : BackupRequest::Wait::completed;
    } else if (word == "nowait") {
      r.wait = BackupRequest::Wait::no;
    } else if (word == "encrypt") {
      r.encrypt = true;
    } else if (word == "snapshotstart" || word == "snapshotend") {
      r.at_start = word == "snapshotstart";
    } else {
      return std::nullopt;
    }
  }
  // A backup holds the state at its end. Waiting for that keeps the caller's later changes out of it.
  if (r.at_start) r.wait = BackupRequest::Wait::completed;
  return r;
}

// Runs `ndb-mgm backup start` with the password in its environment.
Outcome start_backup_as_asked(Tool& tool, const BackupRequest& r) {
  std::vector<std::string> words{"backup", "start", "--format=json"};
  if (!r.id.empty()) words.push_back(r.id);
  if (r.encrypt) words.emplace_back("--encrypt");
  if (r.wait == BackupRequest::Wait::completed) words.emplace_back("--wait");
  const std::string standing = read_passphrase("").value_or();
  std::string password = r.password.empty() ? standing : r.password;
  if (r.encrypt && password.empty() && ::isatty(STDIN_FILENO) != 0) {
    if (const char* typed = ::getpass("Enter backup password: ")) password = typed;
  }
  ::setenv(kPassphraseVariable, password.c_str(), 1);
  const std::string format = tool.format_word;
  Outcome o = captured([&] { return dispatch(tool, words); });
  tool.format_word = format;
  ::setenv(kPassphraseVariable, standing.c_str(), 1);
  return o;
}

int answer_backup(Tool& tool, const BackupRequest& r) {
  using Wait = BackupRequest::Wait;
  if (r.wait == Wait::started) print_line("Waiting for started, this may take several minutes");
  if (r.wait == Wait::completed) print_line("Waiting for completed, this may take several minutes");
  const Outcome o = start_backup_as_asked(tool, r);
  const auto parsed = JsonValue::parse(o.printed);
  if (o.status != kExitDone || !parsed) {
    print_line("Backup failed");
    return print_failure(o, 3001, "Could not start backup");
  }
  if (r.wait == Wait::no) return kExitDone;
  const auto status = read_status(tool);
  const ClusterStatus s = status ? *status : ClusterStatus();
  const auto writer = std::ranges::find_if(s.nodes, [](const NodeStatus& n) { return n.data() && n.serves(); });
  const JsonValue& backup = *parsed;
  const std::string started = fmt::format("Node {}: Backup {} started from node {}",
                                          writer == s.nodes.end() ? 0 : writer->id, backup["backup"].text, s.answering);
  print_line(started);
  if (r.wait == Wait::started) return kExitDone;
  print_line(fmt::format(
      "{} completed\n StartGCP: {} StopGCP: {}\n #Records: {} #LogRecords: 0\n Data: {} bytes Log: 0 bytes", started,
      backup["epoch"].number(), backup["epoch"].number(), backup["rows"].number(), backup["bytes"].number()));
  return kExitDone;
}

}  // namespace

int greet_like_ndb(Tool& tool) {
  const auto servers = find_connectstring(tool.connectstring);
  if (!servers) return print_line("ERROR: " + servers.failure().sentence()), kExitRefused;
  Failure failure;
  std::string tried;
  const auto is_refusal = [](const Failure& f) {
    return f.error == Error::tls_failed || f.error == Error::not_authorised;
  };
  for (const client::Endpoint& server : servers->servers) {
    ConnectString one = *servers;
    one.servers = {server};
    failure = Management(one).ask("check connection", {}, 3 * kSecond).failure();
    tried += fmt::format(",{}:{}", server.host, server.port);
    if (failure.error == Error::unreachable || failure.error == Error::timed_out || is_refusal(failure)) continue;
    if (ndb_arguments().number("verbose", 1) > 0) {
      print_line(fmt::format("Connected to management server at {} port {} (using {})", server.host, server.port,
                             os::Credentials::of_process() ? "TLS" : "cleartext"));
    }
    return kExitDone;
  }
  print_line(fmt::format("ERROR: Unable to connect with connect string: nodeid={}{}", servers->node_id, tried));
  if (is_refusal(failure)) tool.note(failure.sentence());
  return kExitUnreachable;
}

int answer_like_ndb(Tool& tool, const std::string& line) {
  const auto words = split_words(line, " \t;");
  if (words.size() >= 2 && same_name(words[0], "START") && same_name(words[1], "BACKUP")) {
    const auto request = read_backup_request(line);
    return request ? answer_backup(tool, *request) : print_invalid(line);
  }
  const auto statement = read_statement(line);
  if (!statement) return print_invalid(line);
  const int status = answer_statement(tool, *statement);
  if (std::int64_t id = 0; !words.empty() && (same_name(words[0], "ALL") || parse_number(words[0], &id)))
    print_line("");
  return status;
}

}  // namespace ndb::cli
