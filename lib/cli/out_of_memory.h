// Under a cap on memory, a program that reads files ends with a sentence and status 1 instead of a crash.
#pragma once

namespace ndb::cli {

void report_lack_of_memory(const char* program);  // from now on. REQUIRES: the name stays

}  // namespace ndb::cli
