#include "cli/security_options.h"

#include <grp.h>
#include <pwd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "cli/passphrase.h"
#include "config/config.h"
#include "os/file_key.h"
#include "os/files.h"
#include "os/private_files.h"
#include "os/resolver.h"

namespace ndb::cli {

namespace {

void forbid_core_files() { ::prctl(PR_SET_DUMPABLE, 0); }

Failure become(const std::string& user) {
  const passwd* account = ::getpwnam(user.c_str());
  if (account == nullptr) return {Error::os_failed, "there is no user '" + user + "'"};
  if (account->pw_uid == ::getuid()) return {};
  const rlimit any{RLIM_INFINITY, RLIM_INFINITY};
  ::setrlimit(RLIMIT_MEMLOCK, &any);
  if (::initgroups(user.c_str(), account->pw_gid) != 0 || ::setgid(account->pw_gid) != 0 ||
      ::setuid(account->pw_uid) != 0)
    return os::os_failure("become user", user, errno);
  return {};
}

}  // namespace

void declare_search_path(CommandLine& line) {
  const auto use = [](const std::string& path) {
    ::setenv(os::kSearchPathVariable, path.c_str(), 1);
    return std::string();
  };
  line.value("--ndb-tls-search-path", use, "where its certificate is; else NDB_TLS_SEARCH_PATH, ~/ndb-tls", "DIR");
}

void ServerSecurity::declare(CommandLine& line) {
  declare_search_path(line);
  line.any_text("--ndb-mgm-tls", &tls_mode, "strict: do not start without a certificate", "relaxed|strict");
  line.flag("--insecure", &insecure, "without a certificate, admit every user, and listen on more than loopback");
  line.take_from_environment("--insecure", "NDB_INSECURE");
  line.any_text("--user", &user, "started by root: run as this user", "NAME");
  line.any_text("--filesystem-password-file", &password_file, "file with the password of encrypted files", "FILE");
  line.flag("--filesystem-password-from-stdin", &password_from_stdin, "read that password from standard input");
  line.action(
      "--filesystem-password", [this] { ask_password = true; }, "ask for that password at the terminal");
}

Failure ServerSecurity::begin() const {
  if (!same_name(tls_mode, "relaxed") && !same_name(tls_mode, "strict") && !same_name(tls_mode, "deferred"))
    return {Error::bad_definition, "--ndb-mgm-tls is relaxed or strict"};
  const bool secret = ask_password || password_from_stdin || !password_file.empty();
  if (secret && !os::FileKey::inherit()) {
    const char* typed = ask_password ? ::getpass("Password of the file system: ") : nullptr;
    const auto password =
        typed != nullptr ? std::string(typed) : read_passphrase(password_file.empty() ? "-" : password_file);
    if (!password || password->empty())
      return password ? Failure{Error::bad_definition, "the password is empty"} : password.failure();
    os::FileKey::set_password(*password);
  }
  if (Failure f = user.empty() ? Failure{} : become(user)) return f;
  os::create_files_privately();
  ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  if (secret) forbid_core_files();
  return {};
}

Failure ServerSecurity::use_certificate(NodeId id, bool management, bool required) const {
  const auto credentials = os::Credentials::for_server(id, management);
  if (!credentials && (id == 0 || (!required && same_name(tls_mode, "relaxed")))) return {};
  if (!credentials)
    return {
        Error::tls_failed,
        fmt::format("node {} must use TLS, and --ndb-tls-search-path has no certificate for it; see ndb-cert(1)", id)};
  forbid_core_files();
  const auto loaded = credentials->current();
  const env::Identity& own = loaded->own;
  if (loaded->trouble) return loaded->trouble;
  if (own.role != env::Role::node || (id != 0 && own.node != 0 && own.node != id))
    return {Error::tls_failed, fmt::format("certificate '{}' is not one for node {}", own.name, id)};
  if (own.expires_s <= os::unix_now_ns() / kSecond)
    return {Error::tls_failed, fmt::format("certificate '{}' has expired; see 'ndb-cert renew'", own.name)};
  return {};
}

bool ServerSecurity::checks_users() const { return !insecure && !os::Credentials::of_process(); }

Failure ServerSecurity::check_address(const std::string& host) const {
  if (!checks_users()) return {};
  const auto is_loopback = [](const os::SocketAddress& a) { return config::loopback_host(os::host_text(a)); };
  if (!host.empty()) {
    const auto found = os::look_up(host, 0);
    if (!found || std::ranges::all_of(*found, is_loopback)) return found.failure();
  }
  return {
      Error::tls_failed,
      fmt::format(
          "without a certificate this server listens on loopback only, not on {}; see ndb-cert(1), or give --insecure",
          host.empty() ? "all addresses" : host)};
}

std::string ServerSecurity::notice() const {
  if (const auto credentials = os::Credentials::of_process())
    return "all links use TLS, with certificate '" + credentials->current()->own.name + "'";
  return insecure ? "--insecure: whoever reaches this server can read and change everything"
                  : "there is no certificate: this server listens on loopback only, for its own user, root and the "
                    "group 'ndb'";
}

Failure lock_memory() {
  // With a limit, later allocations would fail.
  const rlimit any{RLIM_INFINITY, RLIM_INFINITY};
  if ((::setrlimit(RLIMIT_MEMLOCK, &any) == 0 || ::geteuid() == 0) &&
      ::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0)
    return {};
  return os::os_failure("obey", "LockPagesInMainMemory", errno);
}

}  // namespace ndb::cli
