// The line `definition` of ndb-changes(1).
#pragma once
#include "feed/batch.h"
#include "replay/input.h"

namespace ndb::apply {

const char* change_of(const feed::Event& e);  // "create", "rename"
const char* object_of(const feed::Event& e);  // "table", "database" or "storage"
std::string name_in(const feed::Event& e);    // of that object

std::string write_event(const feed::Event& e);  // one JSON object
// Also of the lines `table`, `drop` and `database`, which a feed without events has instead.
Result<feed::Event> parse_event(const Line& line);

}  // namespace ndb::apply
