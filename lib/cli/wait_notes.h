// Where a tool says what it waits for (os/waiting.h): one line on standard error.
//
// It stays silent with --quiet or NDB_WAIT_NOTES=0, and when the line would land in the midst of JSON, CSV or TSV, as
// with `2>&1 | jq`.
#pragma once

namespace ndb::cli {

void begin_wait_notes(int argc, char** argv);  // begin_output() calls it

}  // namespace ndb::cli
