// The plan of a reorganisation: where its tables go, what that moves, and whether the nodes have room. Pure. The dry
// run prints it, and the real run proposes its command.
#pragma once
#include <optional>
#include <vector>

#include "mgmt/directory_plan.h"
#include "mgmt/placer.h"
#include "mgmt/room.h"
#include "mgmt/table_names.h"

namespace ndb::mgmt {

class ReorgPlan {
 public:
  // The requested tables, each followed by its hidden ones.
  static std::vector<TableId> requested_tables(const meta::Catalog& c, const meta::StartReorg& x);
  // Those whose sizes it needs, ascending.
  static std::vector<TableId> measured_tables(const meta::Catalog& c, const meta::StartReorg& x);
  // If the best placement does not fit, it settles for less. The catalog and the sizes must outlive the plan.
  // REQUIRES: meta::tables_to_move() accepts the request.
  static ReorgPlan make(const meta::Catalog& c, const meta::StartReorg& x, const Sizes& sizes,
                        const LastReports& reports);

  const meta::StartReorg& command() const { return command_; }
  const Failure& refusal() const { return room_.refusal; }
  bool moves_tables() const { return moves_tables_; }
  view::Forecast forecast(const MayRead& may_read) const;
  const Family& family_of(TableId table) const { return families_[family_numbers_.at(table)]; }
  void write_table(text::Json& j, TableId table, bool with_moves) const;  // the members of its object

 private:
  enum class Ambition : std::uint8_t { workers, groups, buckets };  // what is evened out by bytes; the last: nothing
  using Way = std::pair<FragmentId, FragmentId>;
  struct Route {  // of a family, in buckets
    std::vector<std::uint32_t> before, after;
    std::map<Way, std::uint32_t> ways;
  };

  ReorgPlan(const meta::Catalog& c, meta::StartReorg x, const Sizes& sizes, const LastReports& reports,
            Ambition ambition);
  const TableSize& size_of(TableId table) const;
  std::optional<PlacementGoal> goal(const LastReports& reports) const;
  void set_destinations();
  std::map<Way, Amount> moves_of(TableId table) const;
  std::vector<double> base_changes(TableId table, const std::map<Way, Amount>& moves) const;
  Demand demand();
  void plan_directories(const std::vector<TableId>& requested, Demand demand, const LastReports& reports);
  bool can_save_memory(const LastReports& reports) const;

  const meta::Catalog* catalog_;
  const Sizes* sizes_;
  meta::StartReorg command_;
  std::vector<TableId> replicated_;  // the requested tables that are fully replicated
  std::vector<Family> families_;
  std::vector<Route> routes_;
  std::map<TableId, std::size_t> family_numbers_;
  std::vector<LargeBucket> large_;
  DirectoryPlan directories_;
  bool moves_tables_ = false;
  bool adds_fragments_ = false;  // that get rows
  Room room_;
};

}  // namespace ndb::mgmt
