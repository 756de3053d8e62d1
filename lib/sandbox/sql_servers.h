// The MariaDB servers of a sandbox, numbered from 1. Their files are in its folder `sql`, which only its owner can
// enter: whoever reaches a server's socket is its root. On the TCP port, only accounts that somebody has created can
// log in.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "os/child.h"

namespace ndb::sandbox {

class SqlServers {
 public:
  static constexpr const char* kFolder = "sql";
  static constexpr unsigned kMax = 16;

  explicit SqlServers(const std::string& sandbox) : folder_(sandbox + "/" + kFolder) {}
  const std::string& folder() const { return folder_; }  // its my.cnf leads clients to the first server

  static Failure check_installed();
  unsigned count() const;  // of those that have files
  std::map<unsigned, pid_t> running() const;
  std::string socket(unsigned server) const;
  std::string port(unsigned server) const;
  std::string last_error(unsigned server) const;  // in its log

  // The program that makes an empty data directory, which adopt() then gives to the servers up to `last`.
  Result<os::Child> install() const;
  Failure adopt(unsigned last) const;
  Result<os::Child> start(unsigned server, const std::string& connectstring) const;
  bool answers(unsigned server) const;
  void remove_sockets() const;  // those that are not in the folder

 private:
  std::string file(unsigned server, std::string_view suffix) const;
  std::string socket_folder() const;
  Failure write_options() const;

  std::string folder_;
};

}  // namespace ndb::sandbox
