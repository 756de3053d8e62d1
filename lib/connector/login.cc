#include "connector/login.h"

#include <unistd.h>

#include <cstdlib>

#include "cli/options_on_disk.h"
#include "connector/client_option.h"

namespace ndb::connector {
namespace {

std::vector<std::string> client_groups(const Login& command_line) {
  const char* suffix = command_line.find("defaults-group-suffix");
  if (suffix == nullptr) suffix = std::getenv("MYSQL_GROUP_SUFFIX");
  std::vector<std::string> groups;
  for (const char* const group : {"mysql", "mariadb-client", "client", "client-server", "client-mariadb"}) {
    groups.emplace_back(group);
    if (suffix != nullptr) groups.push_back(std::string(group) + suffix);
  }
  return groups;
}

std::vector<cli::OptionPath> client_files(const Login& command_line) {
  if (command_line.find("no-defaults") != nullptr) return {};
  if (const char* const only = command_line.find("defaults-file")) return {{only, true}};
  std::vector<cli::OptionPath> paths = {{"/etc/my.cnf"}, {"/etc/mysql/my.cnf"}};
  const char* installation = std::getenv("MARIADB_HOME");
  if (installation == nullptr) installation = std::getenv("MYSQL_HOME");
  if (installation != nullptr) paths.push_back({std::string(installation) + "/my.cnf"});
  if (const char* const extra = command_line.find("defaults-extra-file")) paths.push_back({extra, true});
  if (const char* const home = std::getenv("HOME")) paths.push_back({std::string(home) + "/.my.cnf"});
  return paths;
}

}  // namespace

Result<Login> Login::read(const std::string& tool, const std::vector<std::string>& words) {
  Login command_line;
  if (Failure failure = command_line.take_command_line(words)) return failure;
  const auto in_files = cli::read_option_files(tool, client_groups(command_line), client_files(command_line));
  if (!in_files) return in_files.failure();

  Login login;
  // Connector/C itself reads MYSQL_PWD, MYSQL_TCP_PORT and MYSQL_UNIX_PORT.
  if (const char* const host = std::getenv("MYSQL_HOST")) login.values_["host"] = host;
  for (const std::string& word : *in_files) {
    if (Failure failure = login.take(word, true)) return failure;
  }
  if (Failure failure = login.take_command_line(words)) return failure;
  if (login.asks_for_password_) {
    const char* const typed = ::getpass("Enter password: ");
    login.values_["password"] = typed != nullptr ? typed : "";
  }
  return login;
}

const char* Login::find(const std::string& option) const {
  const auto found = values_.find(option);
  return found != values_.end() ? found->second.c_str() : nullptr;
}

Failure Login::take_command_line(const std::vector<std::string>& words) {
  const auto options = long_options(words);
  if (!options) return options.failure();
  for (const std::string& word : *options) {
    if (Failure failure = take(word, false)) return failure;
  }
  return {};
}

Failure Login::take(const std::string& word, bool is_from_file) {
  const auto option = parse_client_option(word);
  if (!option) return option.failure();
  const auto& [name, value] = *option;
  if (name == "password") asks_for_password_ = !value;
  if (name.empty() || !value) return {};
  values_[name] = *value;
  if (name == "init-command") init_commands_.push_back(*value);
  // Any other TLS option overrides an earlier --skip-ssl.
  if (name.starts_with("ssl-") && *value != "0") values_["ssl"] = "1";
  if (is_from_file || has_chosen_protocol_) return {};
  // On the command line, a port or a socket also chooses the protocol.
  has_chosen_protocol_ = name == "protocol";
  if (name == "port") values_["protocol"] = "tcp";
  if (name == "socket") values_["protocol"] = "socket";
  return {};
}

}  // namespace ndb::connector
