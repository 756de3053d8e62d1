// Two clusters that write to each other must not give out the same AUTO_INCREMENT numbers (meta/numbering.h). This
// enforces that for one direction.
//
// A target that has no numbering of its own and has never numbered a row takes the odd or the even numbers by itself.
// The opposite direction does the same for the source, and the ids of the clusters decide, so the two agree. The source
// has time for that until it inserts a row into a numbered table. In every other case the operator has to choose.
#pragma once
#include <string>

#include "admin/client.h"
#include "meta/catalog.h"
#include "meta/numbering.h"
#include "replay/input.h"

namespace ndb::apply {

class DisjointNumbers {
 public:
  DisjointNumbers(admin::Client& tool, client::Cluster& cluster, const Line& start);

  Failure admit(const meta::Table& t);  // that the source defines
  void note_insert(const meta::Table& t);
  Failure end_epoch(const Line& line);  // fails if the inserts since the last call must not be applied

 private:
  void hear(const Line& line);
  meta::Numbering own() const { return meta::numbering_of(*cluster_.catalog()); }
  meta::Numbering own_half() const;
  Failure require(const std::string& table, bool source_may_follow);
  Result<bool> has_numbered_rows();
  Failure take_half();
  Failure refusal(const std::string& table) const;

  admin::Client& tool_;
  client::Cluster& cluster_;
  const bool takes_odd_;  // if neither cluster has chosen
  meta::Numbering source_;
  std::string inserted_;  // a numbered table with inserts in the open epoch
};

}  // namespace ndb::apply
