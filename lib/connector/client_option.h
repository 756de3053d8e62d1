// One option of the program mariadb, in any spelling that it accepts: with underscores, abbreviated, with loose-,
// skip-, disable- or enable- before it, or as a letter.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"

namespace ndb::connector {

struct ClientOption {
  std::string name;                  // in full; empty: it has no effect on a connection
  std::optional<std::string> value;  // a switch has "0" or "1"; only a password can have none
};

// From "--name" or "--name=value". A failure does not repeat the value of an unknown option, which may be a password.
Result<ClientOption> parse_client_option(const std::string& word);
// Gives each option of a command line that form: "-uroot" and "--user root" become "--user=root".
Result<std::vector<std::string>> long_options(const std::vector<std::string>& words);

}  // namespace ndb::connector
