// The rows and the memory of each table, for the status page. The data nodes are asked about a few hundred fragments at
// a time, so the number of tables only determines how long a round takes.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "mgmt/report.h"
#include "view/status_page.h"

namespace ndb::mgmt {

struct Context;

class TableSizes {
 public:
  void step(Context& context);
  void on_report(NodeId node, std::uint32_t request, std::string_view text);
  // Of the users' tables; a hidden table adds its memory to its owner's.
  std::vector<view::StatusPage::Table> of_tables(const meta::Catalog& catalog) const;

 private:
  struct Size {
    std::uint64_t rows = 0, bytes = 0;
  };
  void ask(Context& context);
  void take_answers(const meta::Catalog& catalog);

  std::map<TableId, Size> sizes_;  // of tables whose fragments were all reported
  TableId next_table_ = 0;
  Time next_ = 0;  // of the next question
  // The open question.
  std::shared_ptr<const meta::Catalog> asked_with_;  // null: there is none
  std::uint32_t request_ = 0;
  std::set<NodeId> missing_;
  std::map<TableId, Replicas> answers_;
};

}  // namespace ndb::mgmt
