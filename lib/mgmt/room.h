// Whether the serving nodes have room for what an operation adds to their groups. Pure. view/room.h judges each node.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "meta/catalog.h"
#include "mgmt/sizes.h"
#include "view/placement.h"
#include "wire/messages.h"

namespace ndb::mgmt {

using LastReports = std::map<NodeId, const wire::Heartbeat*>;

// What an operation takes and frees, in the order in which it does so.
class Demand {
 public:
  struct Course {
    double net = 0, peak = 0;
    void add(double bytes);
  };
  using OnDisk = std::map<std::pair<GroupId, meta::TablespaceId>, Course>;

  void take(GroupId group, const Amount& amount, meta::TablespaceId space);
  void free(GroupId group, const Amount& amount, meta::TablespaceId space);
  Course memory(GroupId group) const;
  const OnDisk& on_disk() const { return on_disk_; }
  const Amount& taken() const { return taken_; }  // in all groups
  bool empty() const { return memory_.empty(); }

 private:
  std::map<GroupId, Course> memory_;
  OnDisk on_disk_;
  Amount taken_;
};

struct Room {
  Failure refusal;  // not_enough_memory or not_enough_disk_space
  std::vector<std::string> warnings;
  std::vector<view::NodeForecast> nodes;
};

// The DataMemory that a node without a report will start with.
std::uint64_t memory_of_absent(const meta::Catalog& c, NodeId node);

// `doubt`: the share by which the demand may be too high. A node that is down only causes a warning.
Room check_room(const meta::Catalog& c, const LastReports& reports, const Demand& demand, double doubt,
                std::string_view what);

// For each group that is not being drained and has some, what background work may take at its fullest member.
meta::Weights spare_memory(const meta::Catalog& c, const LastReports& reports);

// The DataMemory of a node in that generation of the configuration. 0: the generation does not say.
std::uint64_t memory_in_generation(const meta::Catalog& c, std::uint64_t number, NodeId id);

}  // namespace ndb::mgmt
