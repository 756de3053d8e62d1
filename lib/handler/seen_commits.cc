#include "handler/seen_commits.h"

namespace ndb::handler {

void SeenCommits::note_match(const Transaction& x) {
  if (!since_) since_ = x.cluster().catalog()->view;
}

void SeenCommits::note_insert(const Transaction& x) {
  note_match(x);
  has_inserts_ = true;
}

// The removal of an own new row logs nothing.
Failure SeenCommits::await(const Transaction& x) const {
  const bool has_logged = has_inserts_ ? x.writes().leaves_changed_row() : x.writes().has_changes();
  return since_ && !has_logged ? x.cluster().wait_for_seen_commits(*since_) : Failure{};
}

}  // namespace ndb::handler
