// What a node says about its start: the present stage, its progress, and the time it may take.
#pragma once
#include <string>

#include "node/context.h"

namespace ndb::node {

class StartProgress {
 public:
  explicit StartProgress(const Context& context) : context_(context) {}

  void begin() { began_ = context_.now; }
  Time age() const { return context_.now - began_; }
  // The leader's reason why the cluster cannot start yet; empty = none.
  void cluster_waits(std::string why, std::uint32_t left_s);
  // `wanted`: the node has the order to start; `damaged`: its files are.
  void describe(bool wanted, bool damaged, wire::Heartbeat* h);
  std::string standing(bool wanted, bool damaged) const;
  std::string stage() const { return cluster_waits_.empty() ? stage_ : "waiting " + cluster_waits_; }
  const std::vector<std::uint64_t>& milestones_ms() const { return milestones_ms_; }  // wire::NodeSurvey::start_ms

 private:
  bool awaits_leader() const;  // for the epoch of a restart

  const Context& context_;
  Time began_ = 0;
  std::vector<std::uint64_t> milestones_ms_;
  std::string cluster_waits_;
  std::uint32_t cluster_waits_s_ = 0;
  Time cluster_waits_since_ = 0;
  std::string stage_;
  Time stage_since_ = 0;
  int stage_from_ = 0;  // percent, at that time
};

}  // namespace ndb::node
