#include "sandbox/sql_servers.h"

#include <netinet/in.h>
#include <poll.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "base/hash.h"
#include "base/text.h"

namespace ndb::sandbox {
namespace {

// In the data directory. A server that starts removes all temporary tables from its directory, also those of others.
constexpr const char* kOwnTemporaryFiles = "--tmpdir=.";

struct Installation {
  std::string prefix;  // of the server's bin, sbin and share
  std::string plugins, options;
};

bool is_complete(const Installation& i) {
  return os::exists(i.prefix + "/sbin/mariadbd") && os::exists(i.plugins + "/ha_ndb.so");
}

Installation built_in(const std::string& folder) { return {folder + "/server/usr", folder, folder + "/ndb.cnf"}; }

// The server that the environment names, else the build tree's, else the system's with the installed engine.
Result<Installation> find_installation() {
  if (const char* named = std::getenv("NDB_SANDBOX_MARIADB"); named != nullptr && *named != '\0') {
    if (*named == '/' && is_complete(built_in(named))) return built_in(named);
    return Failure{Error::os_failed,
                   "NDB_SANDBOX_MARIADB must be an absolute path that has ha_ndb.so and server/usr/sbin/mariadbd"};
  }
  const std::string built = os::beside_this_program("mariadb"), installed = os::parent_of(os::parent_of(built));
  const Installation system{"/usr", installed + "/lib/mysql/plugin", installed + "/share/ndb-tools/ndb.cnf"};
  for (const Installation& i : {built_in(built), system}) {
    if (is_complete(i)) return i;
  }
  return Failure{
      Error::os_failed,
      "SQL servers need MariaDB and its engine: install mariadb-plugin-ndb, or run 'scripts/demo --sql' once"};
}

std::string user_name() {
  const passwd* account = ::getpwuid(::geteuid());
  return account == nullptr ? "root" : account->pw_name;
}

// For a literal of SQL, or a value in an option file.
std::string literal(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text)
    quoted += c == '\n' ? "\\n" : c == '\'' || c == '\\' ? std::string{'\\', c} : std::string{c};
  return quoted + "'";
}

// `wanted` if nobody listens on it, else one that the system chooses.
std::uint16_t free_port(std::uint16_t wanted) {
  const os::Fd probe(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(wanted);
  socklen_t size = sizeof address;
  if (::bind(probe.get(), reinterpret_cast<const sockaddr*>(&address), size) != 0)
    return wanted == 0 ? 0 : free_port(0);
  ::getsockname(probe.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin_port);
}

Failure make_private_directory(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return os::os_failure("make", path, errno);
  struct stat made {};
  if (::lstat(path.c_str(), &made) == 0 && S_ISDIR(made.st_mode) && made.st_uid == ::geteuid()) return {};
  return {Error::in_use, fmt::format("'{}' belongs to somebody else", path)};
}

}  // namespace

Failure SqlServers::check_installed() { return find_installation().failure(); }

std::string SqlServers::file(unsigned server, std::string_view suffix) const {
  return fmt::format("{}/{}{}", folder_, server, suffix);
}

// The path of a socket is short, and scripts divide the list of them at blanks.
std::string SqlServers::socket_folder() const {
  if (file(kMax, ".sock").size() < sizeof(sockaddr_un::sun_path) && folder_.find_first_of(" \t\n#") == folder_.npos)
    return folder_;
  return "/tmp/ndb-sandbox-" + hex(block_hash(folder_));
}

std::string SqlServers::socket(unsigned server) const { return fmt::format("{}/{}.sock", socket_folder(), server); }

std::string SqlServers::port(unsigned server) const {
  const auto text = os::read_file(file(server, ".port"), 16);
  return text ? std::string(trim(*text)) : "";
}

std::string SqlServers::last_error(unsigned server) const {
  const auto log = os::read_file(file(server, ".log"));
  std::string last = "its log names no error";
  for (const std::string_view line : split_words(log ? std::string_view(*log) : std::string_view(), "\n")) {
    const bool is_consequence = line.ends_with("Aborting") || line.find("has ref_count=") != line.npos;
    if (line.find("[ERROR]") != line.npos && !is_consequence) last = line;
  }
  return last;
}

unsigned SqlServers::count() const {
  unsigned servers = 0;
  while (servers < kMax && os::is_directory(file(servers + 1, ""))) servers++;
  return servers;
}

std::map<unsigned, pid_t> SqlServers::running() const {
  std::map<unsigned, pid_t> processes;
  for (unsigned server = 1; server <= kMax; server++) {
    if (const auto process = os::holder_of(file(server, ".pid"))) processes[server] = *process;
  }
  return processes;
}

Failure SqlServers::write_options() const {
  std::string accounts;
  for (const std::string& user : {std::string("root"), user_name()})
    accounts += fmt::format("GRANT ALL ON *.* TO {}@localhost WITH GRANT OPTION;\n", literal(user));
  accounts = fmt::format("CREATE USER IF NOT EXISTS {}@localhost;\n", literal(user_name())) + accounts +
             "DROP USER IF EXISTS root@'127.0.0.1', root@'::1';\n";
  if (Failure f = os::write_file_atomically(folder_ + "/accounts.sql", accounts)) return f;
  if (Failure f = os::write_file_atomically(folder_ + "/my.cnf", "[client]\nsocket = " + literal(socket(1)) + "\n"))
    return f;
  const std::string path = folder_ + "/servers.cnf";
  if (os::exists(path)) return {};
  const auto installation = find_installation();
  if (!installation) return installation.failure();
  return os::write_file_atomically(
      path, fmt::format(R"(# The options of this sandbox's SQL servers. They read them when they start.
!include {}

[mariadbd]
default_storage_engine = NDBCLUSTER
default_tmp_storage_engine = InnoDB
character_set_server = utf8mb4
innodb_log_file_size = 16M
ndb_wait_connected = 30
)",
                        installation->options));
}

Result<os::Child> SqlServers::install() const {
  const auto installation = find_installation();
  if (!installation) return installation.failure();
  if (Failure f = make_private_directory(folder_)) return f;
  std::error_code ignored;
  std::filesystem::remove_all(folder_ + "/new", ignored);
  return os::Child::tool(
      {installation->prefix + "/bin/mariadb-install-db", "--no-defaults", "--datadir=./new",
       "--basedir=" + installation->prefix, "--auth-root-authentication-method=normal", "--skip-test-db",
       "--skip-name-resolve", "--force", "--innodb-log-file-size=16M", "--debug-no-sync", kOwnTemporaryFiles},
      folder_);
}

Failure SqlServers::adopt(unsigned last) const {
  std::error_code error;
  for (unsigned server = count() + 1; server <= last && !error; server++) {
    std::filesystem::remove_all(folder_ + "/copy", error);
    std::filesystem::copy(folder_ + "/new", folder_ + "/copy", std::filesystem::copy_options::recursive, error);
    if (!error) std::filesystem::rename(folder_ + "/copy", file(server, ""), error);
  }
  if (!error) std::filesystem::remove_all(folder_ + "/new", error);
  return error ? os::os_failure("make a data directory in", folder_, error.value()) : Failure{};
}

Result<os::Child> SqlServers::start(unsigned server, const std::string& connectstring) const {
  const auto installation = find_installation();
  if (!installation) return installation.failure();
  if (Failure f = make_private_directory(socket_folder())) return f;
  if (Failure f = write_options()) return f;
  std::int64_t earlier = 0;
  parse_number(port(server), &earlier);
  const std::uint16_t tcp = free_port(static_cast<std::uint16_t>(earlier));
  if (Failure f = os::write_file_atomically(file(server, ".port"), fmt::format("{}\n", tcp))) return f;
  if (Failure f = os::remove_file(socket(server))) return f;
  return os::Child::server(
      {installation->prefix + "/sbin/mariadbd", "--defaults-file=" + folder_ + "/servers.cnf", "--user=" + user_name(),
       "--basedir=" + installation->prefix, "--plugin-dir=" + installation->plugins, "--datadir=" + file(server, ""),
       "--log-error=" + file(server, ".log"), "--socket=" + socket(server), "--bind-address=127.0.0.1",
       fmt::format("--port={}", tcp), "--skip-name-resolve", kOwnTemporaryFiles,
       "--init-file=" + folder_ + "/accounts.sql", fmt::format("--server-id={}", server),
       "--ndb-connectstring=" + connectstring},
      folder_, file(server, ".pid"));
}

// A server listens long before it greets.
bool SqlServers::answers(unsigned server) const {
  const os::Fd link(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  socket(server).copy(address.sun_path, sizeof address.sun_path - 1);
  if (::connect(link.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return false;
  pollfd greeting{link.get(), POLLIN, 0};
  char first = 0;
  return ::poll(&greeting, 1, 500) == 1 && ::read(link.get(), &first, 1) == 1;
}

void SqlServers::remove_sockets() const {
  for (unsigned server = 1; server <= kMax; server++) (void)os::remove_file(socket(server));
  if (socket_folder() != folder_) ::rmdir(socket_folder().c_str());
}

}  // namespace ndb::sandbox
