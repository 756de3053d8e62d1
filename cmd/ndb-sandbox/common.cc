#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "commands.h"

namespace ndb::cli {
namespace {
constexpr const char* kDirectoryVariable = "NDB_SANDBOX";
}

void SandboxCommand::declare_directory(Options& o) {
  o.text("--dir", &options_.directory, "the sandbox's directory; else NDB_SANDBOX, ./ndb-sandbox.data", "DIR");
}

void SandboxCommand::declare_password(Options& o) {
  o.text("--filesystem-password-file", &options_.password_file, "file with the password of encrypted files", "FILE");
}

void declare_shape(Options& o, sandbox::Shape* shape, std::uint64_t* sql_servers) {
  o.number("--nodes", &shape->nodes, "data nodes (2)");
  o.number("--replicas", &shape->replicas, "data nodes in each node group (2)");
  o.list("--set", &shape->settings, "a parameter of the configuration; may be repeated", "NAME=VALUE");
  o.number("--sql-servers", sql_servers, "MariaDB servers in front of the cluster (0)");
}

sandbox::Interruption& SandboxCommand::interruption() {
  return interruption_ ? *interruption_ : interruption_.emplace();
}

int SandboxCommand::run(Tool& tool) {
  if (!tool.connectstring.empty()) return tool.usage("a sandbox has its own cluster; name it with --dir, not with -c");
  if (options_.directory.empty()) {
    const char* named = std::getenv(kDirectoryVariable);
    options_.directory = named != nullptr && *named != '\0' ? named : "ndb-sandbox.data";
  }
  options_.note = [&tool](std::string_view sentence) { tool.note(sentence); };
  sandbox::Sandbox box(options_, interruption());
  if (Failure f = box.directory().check_access()) return fail(tool, f);
  return act(tool, box);
}

int SandboxCommand::fail(const Tool& tool, const Failure& failure) {
  if (const int signal = interruption().signal(); signal != 0) return tool.refuse(failure.text, 128 + signal);
  if (failure.error == Error::bad_definition) return tool.usage(failure.text);
  return tool.refuse(failure.text, exit_status(failure.error));
}

std::vector<std::pair<std::string, std::string>> variables_of(const sandbox::Sandbox& box, const std::string& address) {
  std::vector<std::pair<std::string, std::string>> variables{{"NDB_CONNECTSTRING", address},
                                                             {kDirectoryVariable, box.directory().path()}};
  const sandbox::SqlServers& sql = box.sql_servers();
  if (sql.count() == 0) return variables;
  std::string sockets, ports;
  for (unsigned server = 1; server <= sql.count(); server++) {
    sockets += (server == 1 ? "" : " ") + sql.socket(server);
    ports += (server == 1 ? "" : " ") + sql.port(server);
  }
  // Debian's own option file names a socket, which outweighs the variable; the one in MYSQL_HOME is read after it.
  variables.insert(variables.end(), {{"MYSQL_UNIX_PORT", sql.socket(1)},
                                     {"MYSQL_HOME", sql.folder()},
                                     {"NDB_SQL_SOCKETS", sockets},
                                     {"NDB_SQL_PORTS", ports}});
  return variables;
}

}  // namespace ndb::cli
