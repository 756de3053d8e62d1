// How to reach a MariaDB server and log in, taken from the option files and options of the program mariadb.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/errors.h"

namespace ndb::connector {

class Login {
 public:
  // Reads the option files that mariadb would read with this command line, and then the line itself. Options about
  // the client's input and output have no effect. A password option without a value asks at the terminal, once.
  // It fails on an unknown option, a bad value or a bad file. Warnings go to standard error under the tool's name.
  static Result<Login> read(const std::string& tool, const std::vector<std::string>& words);

  // By the full name of an option, such as "ssl-ca". Null: it is not given. A switch is "0" or "1".
  const char* find(const std::string& option) const;
  const std::map<std::string, std::string>& values() const { return values_; }  // of all that are given
  const std::vector<std::string>& init_commands() const { return init_commands_; }

 private:
  Failure take(const std::string& word, bool is_from_file);
  Failure take_command_line(const std::vector<std::string>& words);

  std::map<std::string, std::string> values_;
  std::vector<std::string> init_commands_;
  bool asks_for_password_ = false;
  bool has_chosen_protocol_ = false;  // on the command line
};

}  // namespace ndb::connector
