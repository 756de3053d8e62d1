// Asks the data nodes for the sizes of tables: for one request, and round after round for the status page and the
// metrics. A question covers a few hundred fragments, so the number of tables only determines how long a survey takes.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <set>

#include "mgmt/session.h"
#include "mgmt/sizes.h"
#include "view/placement.h"
#include "view/status_page.h"

namespace ndb::mgmt {

struct Context;

class SizeSurvey {
 public:
  enum class Depth : std::uint8_t {
    background,  // fragments, with pauses
    fragments,
    buckets,  // too, of the largest tables in which they may differ
  };
  SizeSurvey(std::shared_ptr<const meta::Catalog> catalog, const std::vector<TableId>& tables, Depth depth)
      : catalog_(std::move(catalog)), queue_(tables.begin(), tables.end()), depth_(depth) {}

  bool step(Context& context);  // true: it has ended
  void on_report(NodeId node, std::uint32_t request, std::string_view text);
  // Without the tables that have been dropped or have entered another phase meanwhile.
  const Sizes& sizes() const { return sizes_; }
  const std::set<NodeId>& heard() const { return heard_; }

 private:
  std::size_t cost_of(const meta::Table& t) const;
  void ask(Context& context);
  void take_answers();
  void queue_buckets();
  void forget_changed(const meta::Catalog& now);

  std::shared_ptr<const meta::Catalog> catalog_;  // at its beginning
  std::deque<TableId> queue_;
  const Depth depth_;
  Time buckets_until_ = 0;  // 0: it is still asking for fragments
  Time next_ = 0;           // the open question times out, or the next one is due
  Sizes sizes_;
  std::set<NodeId> heard_, silent_;  // the latter are not asked again
  // The open question.
  std::uint32_t request_ = 0;  // 0: there is none
  std::set<NodeId> missing_;
  std::map<TableId, Replicas> answers_;
};

class TableSizes {
 public:
  // Makes the session wait for a survey. `then` answers it, or makes it wait again.
  using Then = std::function<void(Session&, const std::shared_ptr<const SizeSurvey>&)>;
  void survey(Context& context, Session& s, const text::Request& r, const std::vector<TableId>& tables,
              SizeSurvey::Depth depth, Then then);
  void on_report(NodeId node, std::uint32_t request, std::string_view text);

  void step(Context& context);  // of the rounds
  const Sizes& latest() const { return latest_; }
  // Of the users' tables; a hidden table adds its memory to its owner's.
  std::vector<view::StatusPage::Table> of_tables(const meta::Catalog& catalog) const;

  // What the plans of the last jobs that this server has started have predicted. Empty: not known.
  void keep_forecast(std::uint64_t job, std::vector<view::NodeForecast> nodes);
  std::vector<view::NodeForecast> forecast(std::uint64_t job) const;

 private:
  std::vector<std::weak_ptr<SizeSurvey>> surveys_;
  std::unique_ptr<SizeSurvey> round_;
  Time next_round_ = 0;
  Sizes latest_;
  std::map<std::uint64_t, std::vector<view::NodeForecast>> forecasts_;
};

}  // namespace ndb::mgmt
