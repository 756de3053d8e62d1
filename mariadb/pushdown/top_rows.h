// ORDER BY .. LIMIT n without an index. The n-th best row of a random sample bounds the result, so the data nodes need
// to send only rows that are at least as good by the first term. MariaDB still sorts those.
#pragma once
#include "server.h"

#include "binding.h"
#include "store/filter.h"

namespace ndb::mariadb {

class TopRows {
 public:
  TopRows(const Binding& binding, handler::Transaction& x) : binding_(binding), x_(x) {}  // both must outlive it

  bool applies();                             // to a scan of the whole table without locks, which begins now
  Failure narrow(client::ScanOptions* scan);  // REQUIRES: applies()
  bool has_all() const { return has_all_; }   // the sample is the whole result of that scan
  const std::vector<std::string>& rows() const { return sample_; }

 private:
  Failure draw_sample(client::ScanOptions scan);
  std::string bound_of_column() const;
  std::string bound_of_expression() const;

  const Binding& binding_;
  handler::Transaction& x_;
  std::size_t limit_ = 0;
  bool descending_ = false, has_all_ = false;
  std::string filter_;        // the whole condition
  std::string expression_;    // the first term; empty if it is
  std::uint16_t column_ = 0;  // this column
  std::vector<std::string> sample_;
};

}  // namespace ndb::mariadb
