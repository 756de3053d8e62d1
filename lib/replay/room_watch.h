// Keeps a restore from filling a cluster that serves others: it judges the rows beforehand, and watches the nodes while
// they arrive, because nothing tells beforehand which groups a partition key favours.
#pragma once
#include <map>

#include "admin/client.h"
#include "view/room.h"

namespace ndb::restore {

class RoomWatch {
 public:
  explicit RoomWatch(admin::Client& tool) : tool_(tool) {}

  // For so much DataMemory that the groups share by their weights, and so much that each of them needs.
  view::RoomVerdict judge(std::uint64_t shared_bytes, std::uint64_t replicated_bytes);

  void expect(std::uint64_t image_bytes) { expected_ = image_bytes; }  // of all rows; 0: it does not watch
  bool add_row(std::uint64_t image_bytes);                             // true: look() is due
  // memory_full if a node is nearly full, and the remaining rows would fill it. In a cluster that was empty, it first
  // evens out the groups. REQUIRES: no row is on its way.
  Failure look();

 private:
  struct Node {
    GroupId group = 0;
    std::uint64_t memory = 0, used = 0;
  };
  std::map<NodeId, Node> read_nodes();  // that get rows; none if no server answers
  Failure judge_rest();
  bool even_out();  // true: rows have moved

  admin::Client& tool_;
  std::map<NodeId, std::uint64_t> used_before_;
  std::uint64_t expected_ = 0, sent_ = 0;
  std::uint64_t until_look_ = 0;  // bytes
};

}  // namespace ndb::restore
