// Applies the lines of one source. It collects the last state of each row over whole epochs, and writes these rows and
// its position in one transaction.
//
// Epochs that are too large for that take several transactions, and the last one moves the position. Writing a last
// state twice does no harm, so a restart in between loses and repeats nothing. After it, the applier collects the same
// epochs again: an earlier state of a row could clash with a later one of another.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "replay/disjoint_numbers.h"
#include "replay/input.h"
#include "replay/local_writes.h"
#include "replay/apply_status.h"
#include "client/table_rules.h"
#include "replay/target.h"

namespace ndb::apply {

class Applier {
 public:
  Applier(admin::Client& tool, client::Cluster& cluster, bool resolves_conflicts)
      : tool_(tool), cluster_(cluster), status_(cluster), resolves_conflicts_(resolves_conflicts) {}

  Failure take(const Line& line);
  Failure commit();  // the epochs that are complete
  std::size_t rows_waiting() const { return complete_; }
  bool repeats_split() const { return read_.number < goal_; }  // more epochs belong to the next commit

  const replay::StatusRow& position() const { return position_; }
  struct Counts {
    std::uint64_t rows = 0, conflicts = 0, split = 0;
  };
  const Counts& counts() const { return counts_; }

 private:
  struct Row : VersionedRow {
    Target* target = nullptr;
    std::string shown{};  // its key as JSON, for the log of conflicts
    std::uint64_t time_ms = 0;
    bool lost = false;
    bool counter = false;  // of AUTO_INCREMENT, and both clusters raise it: the higher value wins
  };
  struct Write {
    Row* row;
    bool removes;
  };
  Failure take_line(const Line& line);
  Failure take_row(const Line& line, Target& target);
  Failure start(const Line& line);
  Failure define(const Line& line);
  Failure define_database(const Line& line);
  Failure follow(const Line& line, const meta::Table& source, bool known, bool rebuilt, bool in_place);
  Failure notice_rename(const std::string& name, std::uint64_t id);
  bool was_dropped_here(const std::string& name, std::uint64_t id);
  Failure make_room(const meta::Table& source, std::uint64_t id);
  static constexpr const char* kReplaced = "ndb_replaced_";
  static constexpr const char* kRetired = "ndb_retired_";
  Failure set_aside(const std::string& name);
  Failure drop_replaced();
  Failure rename(const std::string& from, const std::string& to, const std::string& database = {});
  using Ids = std::vector<std::pair<std::string, std::uint64_t>>;  // by name; 0 = no table has it
  // `paired`: the tables that have these names here are their copies.
  Failure record_tables(const Ids& ids, bool durable, bool paired = true);
  Failure check_position(client::Transaction& x) const;
  Failure check_clocks();
  Failure write_rows();
  bool follow_own_rebuilds();
  std::vector<Write> plan();
  std::vector<client::DerivedRow> unique_values(const Row& row, Bytes image);
  bool stands_in_way(const Row& row, Bytes stored);
  Failure transact(client::Transaction& x, std::span<const Write> writes, const replay::StatusRow& then);
  Failure execute(client::Transaction& x, std::span<const Write> writes);
  static Failure raise_counter(client::Transaction& x, const Row& row);
  bool judge(std::span<const Write> writes);  // true: more of them have lost

  admin::Client& tool_;
  client::Cluster& cluster_;
  replay::StatusTable status_;
  const bool resolves_conflicts_;
  std::optional<LocalWrites> local_;
  std::optional<DisjointNumbers> numbers_;
  replay::StatusRow position_, read_;                 // committed; complete in the input
  std::map<std::string, std::uint64_t> source_ids_;   // of tables
  std::map<std::uint64_t, std::uint64_t> local_ids_;  // that they had here when they were recorded, by id; 0 = unknown
  std::map<std::uint64_t, std::size_t> source_columns_;  // how many each of them had at most, by id; 0 = unknown
  Epoch goal_ = 0;                                       // of the last commit that an earlier run has split
  Time ahead_ = 0;                                       // the source's clock, if it has held up the last transaction
  std::map<std::string, Target, std::less<>> targets_;
  std::set<std::string, std::less<>> dropped_here_;  // tables that were followed
  std::vector<Row> rows_;
  std::size_t complete_ = 0;  // so many of them belong to complete epochs
  // Of the last plan():
  std::optional<client::Rules> rules_;
  std::map<client::RowName, const Row*> wanted_;  // unique values, and the rows that get them
  Counts counts_;
};

}  // namespace ndb::apply
