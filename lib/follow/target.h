// What the parts of an applier share: the two clusters, and what it knows of its own.
#pragma once
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/text.h"
#include "follow/status.h"
#include "meta/catalog.h"

namespace ndb::follow {

struct Options {
  bool two_way = false;        // the two clusters write to each other, and the later write wins
  bool keeps_dropped = false;  // tables, databases and files that the source drops
};

struct Counts {
  std::uint64_t rows = 0, conflicts = 0, split = 0;
};

struct Target {
  Options options;
  std::uint64_t source = 0;
  std::shared_ptr<const meta::Catalog> catalog{};
  const std::deque<meta::SchemaEvent>* journal = nullptr;  // this cluster's, if both have one and write to each other
  TableId status_table = 0;
  Status status{};
  StatusRow position{};           // as it is stored,
  std::uint64_t saved_event = 0;  // ... and next_event()
  Counts counts{};
  std::vector<std::string> notes{};  // for the operator
  std::set<std::string> warnings{};

  void warn(const std::string& sentence) {  // once
    if (warnings.insert(sentence).second) notes.push_back("warning: " + sentence);
  }
  void saved() { status.saved(), saved_event = next_event(); }
  bool has_identities() const { return catalog->feature_level >= meta::kLevelWithJournal; }
  // Of two clusters that write to each other, this one takes the identities and the order of columns from the other.
  bool yields() const { return !options.two_way || catalog->cluster_id > source; }
  std::string section(const char* name) const {
    return fmt::format("{}/{}/{}", hex(source), name, hex(catalog->cluster_id));
  }
  std::uint64_t next_event() const { return status.number(section("next"), "event"); }  // 0: it follows no events
  void set_next_event(std::uint64_t number) { status.note(section("next"), "event", number); }
};

}  // namespace ndb::follow
