// What the parts of an applier share: the two clusters, and what it knows of its own.
#pragma once
#include "base/text.h"
#include "feed/batch.h"
#include "follow/history.h"
#include "follow/status.h"

namespace ndb::follow {

struct Options {
  bool two_way = false;         // the two clusters write to each other, and the later write wins
  bool keeps_dropped = false;   // tables, databases and files that the source drops
  bool accepts_losses = false;  // the copy may lack rows, or have values in other columns
};

struct Counts {
  std::uint64_t rows = 0, conflicts = 0, split = 0;
};

// What the first line of the feed says.
struct Source {
  std::uint64_t cluster = 0;
  Epoch after = 0;  // the feed begins after it
  bool has_events = false;
  std::vector<std::string> chosen{};         // tables; none = all
  std::map<std::string, Epoch> positions{};  // up to which it has applied the changes of other clusters
  std::vector<std::string> names{};          // of all tables that it had when the feed was started
};

// It is resolved when the table is as `wanted` in both clusters. All three have the same identities for their columns.
struct Conflict {
  TableState here, source;  // `source`: none if nothing is to be done there
  TableState wanted;        // none: the table is dropped
};

struct Target {
  Options options;
  Source source;
  std::shared_ptr<const meta::Catalog> catalog{};
  Histories histories{};                                            // only if the source has events
  std::map<std::string, feed::Event, std::less<>> source_tables{};  // the last event of each
  std::deque<feed::Event> events{};                                 // that are still to be applied
  std::set<std::string> done{};                                     // the orders of the first one
  TableId status_table = 0;
  Status status{};
  StatusRow position{};           // as it is stored,
  std::uint64_t saved_event = 0;  // ... and next_event()
  Counts counts{};
  std::vector<std::string> notes{};  // for the operator
  std::set<std::string> warnings{};
  std::optional<Conflict> conflict{};

  void warn(const std::string& sentence) {  // once
    if (warnings.insert(sentence).second) notes.push_back("warning: " + sentence);
  }
  // The copy would not be complete. `remedy`: what makes it so.
  Failure lose(const std::string& sentence, const std::string& remedy) {
    if (!options.accepts_losses)
      return {Error::feed_gap, fmt::format("{}; {}, or give --accept-losses", sentence, remedy)};
    warn(sentence);
    return {};
  }
  bool begins_late() const { return position.number == 0 && source.after != 0; }
  Failure lose_earlier_rows(const std::string& whose) {
    return lose(fmt::format("the input lacks the rows that {} had before epoch {}", whose, source.after + 1),
                "begin with a backup and 'ndb-restore --restore-epoch'");
  }
  Failure stop_at(Conflict c, const std::string& why) {
    conflict = std::move(c);
    return {Error::definition_conflict, why};
  }
  // Of two clusters that write to each other, this one takes the identities and the order of columns from the other.
  bool yields() const { return !options.two_way || catalog->cluster_id > source.cluster; }
  bool is_echo(const meta::SchemaEvent& e) const { return options.two_way && e.origin.cluster == catalog->cluster_id; }

  // Numbers in the status (follow/status.h). 0: there is none.
  std::string section(const char* name) const {
    return fmt::format("{}/{}/{}", hex(source.cluster), name, hex(catalog->cluster_id));
  }
  std::uint64_t number(const char* name, const std::string& key) const { return status.number(section(name), key); }
  void note(const char* name, const std::string& key, std::uint64_t n) { status.note(section(name), key, n); }
  std::uint64_t next_event() const { return number("events", "next"); }
  void forget_events() { status.erase_all(section("events")); }
  void saved() {
    status.saved();
    saved_event = next_event();
  }
};

}  // namespace ndb::follow
