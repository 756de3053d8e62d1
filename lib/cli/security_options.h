// Command-line options for certificates and passwords. `App` is CLI::App, which few files may include.
#pragma once
#include <cstdlib>

#include "os/credentials.h"

namespace ndb::cli {

template <class App>
void declare_search_path(App& app) {
  const auto use = [](const std::string& path) { ::setenv(os::kSearchPathVariable, path.c_str(), 1); };
  app.template add_option_function<std::string>("--ndb-tls-search-path", use,
                                                "where its certificate is; else NDB_TLS_SEARCH_PATH, ~/ndb-tls")
      ->type_name("DIR");
}

struct ServerSecurity {
  std::string tls_mode = "relaxed", user, password_file;
  bool insecure = false, password_from_stdin = false, ask_password = false;

  template <class App>
  void declare(App& app) {
    declare_search_path(app);
    app.add_option("--ndb-mgm-tls", tls_mode, "relaxed (default), or strict: do not start without a certificate");
    app.add_flag("--insecure", insecure, "without a certificate, admit every user, and listen on more than loopback")
        ->envname("NDB_INSECURE");
    app.add_option("--user", user, "started by root: run as this user");
    app.add_option("--filesystem-password-file", password_file, "file with the password of encrypted files");
    app.add_flag("--filesystem-password-from-stdin", password_from_stdin, "read that password from standard input");
    app.add_flag("--filesystem-password", ask_password, "ask for that password at the terminal")
        ->disable_flag_override();
  }

  Failure begin() const;  // reads the password, gives up privileges, and narrows the umask
  // Finds and checks the server's certificate. `id` 0: it is not known yet.
  Failure use_certificate(NodeId id, bool management, bool required) const;
  Failure check_address(const std::string& host) const;  // that the server wants to listen on
  bool checks_users() const;                             // instead of certificates (os/users.h)
  std::string notice() const;                            // for its log: how it is protected
};

Failure lock_memory();  // LockPagesInMainMemory

}  // namespace ndb::cli
