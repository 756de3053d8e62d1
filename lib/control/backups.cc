#include "control/backups.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace ndb::control {

using wire::BackupStage;

wire::BackupProgress Backups::progress(const meta::Catalog& c, const meta::Backup& b, const Leader& leader) {
  wire::BackupProgress all;
  all.backup = b.id;
  all.attempt = b.attempt;
  all.stage = BackupStage::written;
  for (const auto& [node, incarnation] : b.writers) {
    const Leader::Report* r = leader.report(node);
    const bool current = r != nullptr && c.node(node) != nullptr && r->last.incarnation == incarnation &&
                         r->last.backup.backup == b.id && r->last.backup.attempt == b.attempt;
    const wire::BackupProgress p = current ? r->last.backup : wire::BackupProgress{};
    if (p.stage == BackupStage::failed) {
      all.error = p.error;
      all.detail = fmt::format("node {}: {}", node, p.detail);
    }
    all.stage = std::min(all.stage, p.stage);
    all.epoch = std::max(all.epoch, p.epoch);
    all.rows += p.rows;
    all.changes += p.changes;
    all.bytes += p.bytes;
  }
  if (all.error != Error::ok) all.stage = BackupStage::failed;
  return all;
}

bool Backups::wait_for(Epoch epoch, const meta::Catalog& c) {
  if (epoch <= c.durable_epoch) return false;
  durable_wanted_ = epoch;
  return true;
}

void Backups::step(Time now, Member& member, const Leader& leader) {
  durable_wanted_ = 0;
  if (!member.leading() || !leader.leading()) return;
  const auto catalog = member.catalog();
  const meta::Backup* b = catalog->running_backup();
  if (b == nullptr || (!asked_.none() && member.proposing(asked_))) return;
  if (std::exchange(backup_, b->id) != b->id) since_ = now;
  const wire::BackupProgress p = progress(*catalog, *b, leader);
  meta::Command c;
  if (p.stage == BackupStage::failed || (b->state == meta::BackupState::closing && p.stage == BackupStage::written)) {
    meta::EndBackup end{b->id,  b->attempt, p.error, p.detail, b->started_s + (now - since_) / kSecond,
                        p.rows, p.changes,  p.bytes};
    c.body = std::move(end);
  } else if (b->state == meta::BackupState::copying && p.stage == BackupStage::copied) {
    c.body = meta::AdvanceBackup{b->id, b->attempt, meta::BackupState::closing, p.epoch};
  } else if (b->state == meta::BackupState::recording && p.stage == BackupStage::recording) {
    if (wait_for(p.epoch, *catalog)) return;
    c.body = meta::AdvanceBackup{b->id, b->attempt, meta::BackupState::copying, p.epoch};
  } else {
    if (b->state == meta::BackupState::closing) wait_for(b->epoch, *catalog);
    return;
  }
  asked_ = member.propose(now, std::move(c));
}

}  // namespace ndb::control
