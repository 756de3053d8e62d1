// The commands that random_command() leaves out; together they draw all. This file also compiles with the sources of
// earlier releases (tests/release/record_log.cc).
#pragma once
#include "base/prng.h"
#include "meta/command.h"

namespace ndb::simtest {

meta::CommandBody rare_command(Prng& prng, const meta::Catalog& c);
// Puts a command about the copy of a table under the lock that it needs.
void name_lock(const meta::Catalog& c, meta::Command* command);

}  // namespace ndb::simtest
