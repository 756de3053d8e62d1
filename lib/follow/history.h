// The target's tables by their identities, and what its journal tells of each.
#pragma once
#include "client/journal_reader.h"

namespace ndb::follow {

using meta::TableState;

struct History {
  TableState now{};                                // none: there is no such table
  std::vector<const meta::SchemaEvent*> events{};  // the oldest first; valid until the next update

  std::uint64_t end() const { return events.empty() ? 0 : events.back()->number; }
  // REQUIRES: the table exists or has events.
  std::uint64_t identity() const { return (now ? now : events.back()->before).identity.table; }
};

class Histories {
 public:
  // Takes the reader's events. REQUIRES: they are those up to this catalog.
  void update(const meta::Catalog& catalog, client::JournalReader& reader);
  History of(std::uint64_t identity) const;  // also by one that the table has given up
  History of(const meta::Table& t) const;
  const std::deque<meta::SchemaEvent>& journal() const { return journal_; }

 private:
  std::deque<meta::SchemaEvent> journal_;
  std::map<std::uint64_t, TableState> tables_;
  bool begun_ = false;
};

}  // namespace ndb::follow
