// Reads the journal of a catalog.
#pragma once
#include "unit/meta/meta_story.h"

namespace ndb::meta::test {

inline std::vector<SchemaEvent> events_from(const Catalog& c, std::uint64_t first) {
  std::vector<SchemaEvent> events;
  for (std::uint64_t n = first; n < c.journal.next; n++) {
    Reader r(**c.journal.events.find(static_cast<std::uint32_t>(n)));
    decode(r, &events.emplace_back());
    REQUIRE(r.done());
  }
  return events;
}

// "before>after" for each event that no other one implies.
inline std::vector<std::string> names_in(const std::vector<SchemaEvent>& events) {
  std::vector<std::string> names;
  for (const SchemaEvent& e : events) {
    if (!e.implied) names.push_back((e.before ? e.before->name : "") + ">" + (e.after ? e.after->name : ""));
  }
  return names;
}

}  // namespace ndb::meta::test
