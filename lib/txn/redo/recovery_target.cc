#include "txn/redo/recovery_target.h"

#include "base/probe.h"

namespace ndb::txn {

Epoch RecoveryTarget::begin() {
  view_ = context_.catalog->view;
  return durable_ = context_.catalog->durable_epoch;
}

// This node's group, if that held no fragment at the durable epoch.
const meta::Group* RecoveryTarget::young_group() const {
  const meta::Node* self = context_.catalog->node(context_.node);
  const meta::Group* group = self == nullptr ? nullptr : context_.catalog->group(self->group);
  return group != nullptr && std::max(group->since, group->empty_until) == durable_ ? group : nullptr;
}

// In either case, other nodes have all that was acknowledged.
bool RecoveryTarget::cluster_has_gone_on() const {
  const auto has_restarted = [&](const auto& group) { return group.second.restarted > view_; };
  return context_.catalog->durable_epoch != durable_ || std::ranges::any_of(context_.catalog->groups, has_restarted);
}

std::optional<Epoch> RecoveryTarget::choose(const store::Recovery::Reach& log) {
  if (const meta::Group* group = young_group()) {
    reach_ = durable_ + 1;
    return chosen_ = group->since;
  }
  const bool may_be_needed = log.epoch > durable_ || (log.epoch == durable_ && log.is_short);
  if (!may_be_needed || context_.accepts_older_epoch || cluster_has_gone_on()) {
    if (may_be_needed && !cluster_has_gone_on())
      context_.log(env::Severity::warning, "--force-older-epoch gives up the durable commits after epoch " +
                                               std::to_string(durable_) + ", unless another node restores them");
    reach_ = log.epoch < durable_ ? 0 : durable_ + 1;
    return chosen_ = durable_;
  }
  if (log.is_short) {
    NDB_PROBE("txn.log_ends_too_early");
    reach_ = 0;
    if (meta::may_hold_last_copy(*context_.catalog, context_.node)) chosen_ = log.epoch + 1;  // so the recovery fails
    return chosen_;
  }
  NDB_PROBE("txn.recovery_awaits_leader");
  reach_ = std::min(log.epoch, of_leader_.value_or(log.epoch)) + 1;
  return chosen_ = of_leader_;
}

// A young group had no rows at the durable epoch, so it needs no files for that one.
Epoch RecoveryTarget::restored_by(const store::Recovery::Report& report) const {
  const Epoch target = chosen_.value_or(durable_);
  if (target <= durable_ && young_group() != nullptr) return durable_ + 1;
  return !report.empty && report.epoch == target ? target + 1 : 0;
}

}  // namespace ndb::txn
