// The last steps of a reorganisation: it adds and removes automatic directories, one after the other. An alteration
// fills each new one, and the reorganisation waits for that. A step that is not possible is left out.
#pragma once
#include "meta/apply/apply_rules.h"

namespace ndb::meta::rules {

// Takes the job's steps up to the next one that changes a table. REQUIRES: there is no directory_job().
void continue_directories(Change& change, std::uint64_t job);

// In apply_redefine.cc. The id is that of a new job. REQUIRES: the index exists, and its table may be altered.
CommandResult change_directory(Change& change, const DirectoryChange& x, std::int64_t now_s);

}  // namespace ndb::meta::rules
