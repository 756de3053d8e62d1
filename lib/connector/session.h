// One connection to a MariaDB server. session.cc is the only file that knows MariaDB's Connector/C.
//
// Failures are exceptions, because a tool runs dozens of statements and handles a failure of any of them in one place.
// Connector/C makes the process ignore SIGPIPE, so a tool must check its own output (cli::output_failed()).
#pragma once
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "connector/login.h"
#include "connector/row.h"

struct st_mysql;

namespace ndb::connector {

// A statement has failed, and the session goes on.
class Refusal : public std::runtime_error {
 public:
  Refusal(unsigned number, const std::string& message) : std::runtime_error(message), number_(number) {}
  unsigned number() const { return number_; }  // MariaDB's
  bool is_about_rights() const;
  bool is_about_absent_object() const;  // a table, a view or a trigger

 private:
  unsigned number_;
};

// The server cannot be reached, has refused the login, or has ended the session.
class Disconnected : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// It speaks utf8mb4, in UTC, with an empty sql_mode and autocommit, and without the server's limits on time and rows.
// Every function may throw Disconnected, and those that read an answer also Refusal.
class Session {
 public:
  // The message of each exception begins with the label.
  explicit Session(const Login& login, std::string label = {});

  const std::string& label() const { return label_; }

  Rows rows(std::string_view statement);
  Row row(std::string_view statement);  // the first; throws Refusal if there is none
  void run(std::string_view statement) { rows(statement); }
  bool try_run(std::string_view statement);        // false instead of a Refusal
  std::string value(std::string_view expression);  // of "SELECT expression"

  // rows() in two halves, so that several servers can work at once. REQUIRES: receive() is the next call after send()
  void send(std::string_view statement);
  Rows receive();

 private:
  struct Close {
    void operator()(st_mysql* connection) const;
  };
  [[noreturn]] void throw_error() const;

  std::unique_ptr<st_mysql, Close> connection_;
  std::string label_;
};

}  // namespace ndb::connector
