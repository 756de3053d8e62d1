// What a data node tells others besides its heartbeats: statistics for metrics, the progress of a job for its driver,
// and the reports that management servers ask for.
#pragma once
#include <string>
#include <vector>

#include "node/context.h"

namespace ndb::node {

class ServerDesk;

class Reports {
 public:
  explicit Reports(const Context& context) : context_(context) {}

  void on_order(const wire::NodeOrder& o, env::LinkId link, WorkerId from);
  void send_due(const ServerDesk& desk);  // in every step
  bool has_answer() const;                // every worker has reported for the oldest question
  void clients_changed() { api_nodes_stale_ = true; }
  const std::vector<NodeId>& api_nodes();  // that are connected here

 private:
  struct Asked {
    env::LinkId link = 0;
    WorkerId from = 0;
    std::uint32_t request = 0;
    std::uint64_t number = 0;
    bool tables = false;
  };
  void send_job();
  void send_statistics(const ServerDesk& desk);
  void send_answers();
  void answer(const Asked& asked, std::string_view text);
  std::string report_text(bool tables) const;
  std::string clients_text() const;

  const Context& context_;
  const control::Peers& peers_ = context_.plane.peers();
  std::vector<Asked> asked_;
  std::uint64_t reports_asked_ = 0;
  Time next_report_ = 0, next_statistics_ = 0;
  std::vector<NodeId> api_nodes_;
  bool api_nodes_stale_ = false;
};

}  // namespace ndb::node
