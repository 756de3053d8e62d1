// The passphrase of an encrypted backup: never a word of the command line, which other users can read.
#pragma once
#include <string>

#include "base/errors.h"

namespace ndb::cli {

inline constexpr const char* kPassphraseVariable = "NDB_BACKUP_PASSPHRASE";

// The first line of this file ("-": standard input); without a file the environment variable. Empty: neither is there.
Result<std::string> read_passphrase(const std::string& file, bool all_lines = false);

}  // namespace ndb::cli
