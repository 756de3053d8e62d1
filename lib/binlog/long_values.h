// Finds the long value that a changed row refers to: among the parts that the feed has shown, else in the cluster, else
// in the before images of its later removal, for which a second feed reads ahead. Unlike the rest of the log, it waits.
#pragma once
#include <set>

#include "client/cluster.h"
#include "feed/value_parts.h"

namespace ndb::binlog {

class LongValues {
 public:
  using Connect = Result<std::shared_ptr<client::Cluster>> (*)();
  LongValues(client::Cluster& cluster, feed::SpillSpace& space, Connect connect, bool (*is_cancelled)())
      : cluster_(cluster), space_(space), connect_(connect), is_cancelled_(is_cancelled), parts_(&space) {}

  feed::ValueParts& parts() { return parts_; }
  void begin_batch(Epoch last);  // the earlier ones are written
  // False: its table is gone, or its removal was too large for before images.
  Result<bool> read(TableId side, const store::Value& reference, std::string* whole);
  bool is_gone(TableId side) const { return gone_.contains(side); }  // as read() has found

 private:
  Failure read_present(TableId side, const store::Value& reference, std::string* whole);
  Failure read_ahead(const store::LongValue& wanted);

  client::Cluster& cluster_;
  feed::SpillSpace& space_;
  Connect connect_;
  bool (*is_cancelled_)();
  feed::ValueParts parts_;
  Epoch position_ = 0;
  std::shared_ptr<client::Cluster> second_connection_;  // a data node knows one position for each link
  std::optional<client::Feed> ahead_;
  std::set<TableId> gone_;  // side tables whose last changes ahead_ has passed
};

}  // namespace ndb::binlog
