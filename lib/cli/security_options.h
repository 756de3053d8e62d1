// Command-line options for certificates and passwords.
#pragma once
#include "cli/command_line.h"
#include "os/credentials.h"

namespace ndb::cli {

void declare_search_path(CommandLine& line);

struct ServerSecurity {
  std::string tls_mode = "relaxed", user, password_file;
  bool insecure = false, password_from_stdin = false, ask_password = false;

  void declare(CommandLine& line);
  Failure begin() const;  // reads the password, gives up privileges, and narrows the umask
  // Finds and checks the server's certificate. `id` 0: it is not known yet.
  Failure use_certificate(NodeId id, bool management, bool required) const;
  Failure check_address(const std::string& host) const;  // that the server wants to listen on
  bool checks_users() const;                             // instead of certificates (os/users.h)
  std::string notice() const;                            // for its log: how it is protected
};

Failure lock_memory();  // LockPagesInMainMemory

}  // namespace ndb::cli
