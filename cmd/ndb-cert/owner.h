// Work in a directory that another user may control.
#pragma once
#include <functional>
#include <string>

#include "base/errors.h"

namespace ndb::cert {

// Runs `work` in a child process whose working directory is `directory`, and ends it after five minutes. Root becomes
// the directory's owner there, so that no link in it leads to files which that user could not use.
// REQUIRES: no other thread runs.
Result<std::string> run_as_owner(const std::string& directory, const std::function<Result<std::string>()>& work);

}  // namespace ndb::cert
