// Compares all objects, and reports what differs. Those whose difference may be a matter of timing get a further round.
#pragma once
#include "round.h"
#include "table_pair.h"

namespace ndb::compare {

class Comparison {
 public:
  Comparison(Servers& servers, const Options& options, Report& report)
      : servers_(servers), options_(options), report_(report) {}

  void run();

 private:
  using Reasons = std::map<ObjectName, std::string>;  // why objects are undecided

  // The form in which a difference has appeared.
  struct Sighting {
    DefinitionPair definitions{};
    Both<Lines> lines{};
    Both<WideInteger> checksums{};
    std::vector<SequenceState> states{};
    bool operator==(const Sighting&) const = default;
  };

  Reasons compare_all(Round& round, const std::set<ObjectName>& names, bool is_first_round);
  std::set<ObjectName> names_to_compare(const Round& round, const Reasons& undecided) const;
  void explain_limits(const ObjectName& name, const DefinitionPair& definitions);

  void compare_object(Round& round, const ObjectName& name, const DefinitionPair& definitions);
  void compare_sequence(Round& round, const ObjectName& name);
  void compare_table(Round& round, const ObjectName& name, const DefinitionPair& definitions, const Both<Lines>& lines);
  void report_rows(const ObjectName& name, TablePair& table, const std::vector<Chunk>& differing);
  void confirm(Round& round, const ObjectName& name, bool is_of_one_moment, Sighting sighting);

  Servers& servers_;
  const Options& options_;
  Report& report_;
  std::map<ObjectName, Sighting> sightings_;
  std::map<ObjectName, DefinitionPair> compared_;  // as they were then
};

}  // namespace ndb::compare
