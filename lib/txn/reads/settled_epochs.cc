#include "txn/reads/settled_epochs.h"

#include "base/probe.h"
#include "txn/reads/deferred_reads.h"

namespace ndb::txn {
namespace {

constexpr int kNoticesForOneQuestion = 8;
constexpr Time kQuestionIsRepeated = 10 * kMillisecond;
constexpr Time kNoticeIsOverdue = 50 * kMillisecond;  // as behind a large commit; the client then asks the primary

bool has_uncommitted_record(const Replica& r, Epoch upto) {
  Bytes records = r.buffer.view(r.buffer.begin()), body;
  for (RecordHead head; next_record(records, &head, &body);) {
    work::add(1);
    if (head.epoch <= upto) return true;
  }
  return false;
}

}  // namespace

// 0: this node is no member in sync.
View SettledEpochs::group_view() const {
  const meta::Catalog& c = *context_.catalog;
  const meta::Group* group = context_.in_sync(context_.node) ? c.group(c.node(context_.node)->group) : nullptr;
  return group != nullptr ? group->view : 0;
}

// ---- as a backup

SettledEpochs::Verdict SettledEpochs::ask(const Replica& r, Epoch epoch) {
  Primary& primary = primaries_[{r.primary, r.primary_worker}];
  const auto send_question = [&](Epoch missing) {
    context_.send(r.primary, r.primary_worker, wire::Type::settled_wanted, missing);
    primary.notices = 0;
  };
  if (primary.last.epoch >= epoch && primary.last.group_view == group_view()) {
    if (primary.notices >= kNoticesForOneQuestion / 2) send_question(0);
    return Verdict::settled;
  }
  if (epoch > primary.asked || context_.now - primary.asked_at >= kQuestionIsRepeated) {
    send_question(epoch);
    primary.asked = std::max(primary.asked, epoch);
    primary.asked_at = context_.now;
  }
  primary.unanswered_since = std::min(primary.unanswered_since, context_.now);
  return context_.now - primary.unanswered_since < kNoticeIsOverdue ? Verdict::asked : Verdict::overdue;
}

void SettledEpochs::on_settled(Bytes body, Member from) {
  Reader in(body);
  const auto notice = in.get<Notice>();
  if (in.bad() || notice.group_view != group_view() || !context_.roles_settled) return;
  while (in.left() > 0) {
    const auto commit = in.get<Commit>();
    Replica* r = in.bad() ? nullptr : replicas_.find({commit.table, commit.fragment});
    work::add(1);
    if (r == nullptr || r->primary != from.node || !replication_.follow_commit(*r, commit.upto)) return;
  }
  Primary& primary = primaries_[from];
  const bool is_of_same_view = primary.last.group_view == notice.group_view;
  if (!is_of_same_view || notice.epoch > primary.last.epoch) primary.last = notice;
  primary.notices++;
  primary.unanswered_since = kNever;
  context_.deferred->note_settled();
}

// ---- as a primary

void SettledEpochs::on_wanted(Bytes body, Member from) {
  if (body.size() < sizeof(Epoch)) return;
  Backup& backup = readers_[from];
  backup.notices_left = kNoticesForOneQuestion;
  const auto missing = load<Epoch>(body.data());
  if (missing == 0) return;
  backup.told = std::min(backup.told, missing - 1);
  wanted_ = std::max(wanted_, missing);
}

void SettledEpochs::announce(Epoch last_snapshot) {
  look_at_ = kNever;
  const Epoch newest = std::min(std::max(last_snapshot, wanted_), context_.epoch - 1);
  const auto is_behind = [&](const auto& reader) { return reader.second.told < newest; };
  while (std::ranges::any_of(readers_, is_behind)) {
    if (settling_ == 0) settling_ = newest;
    if (!is_settled(settling_)) {
      look_at_ = context_.now + kMillisecond;
      return;
    }
    for (auto& [member, backup] : readers_) {
      if (backup.told >= settling_) continue;
      tell(member, backup.told = settling_);
      backup.notices_left--;
    }
    settling_ = 0;
    std::erase_if(readers_, [](const auto& reader) { return reader.second.notices_left <= 0; });
  }
}

// Only these streams can hold anything that is not visible in all their replicas.
bool SettledEpochs::is_settled(Epoch epoch) {
  if (!context_.roles_settled) return false;
  bool is_open = false;
  replication_.each_unsettled([&](const Replica& r) {
    const bool waits = r.role == Role::takeover || participant_.will_show(r, epoch);
    is_open = is_open || waits || has_uncommitted_record(r, epoch);
  });
  return !is_open;
}

void SettledEpochs::tell(Member backup, Epoch epoch) {
  NDB_PROBE("txn.epoch_is_settled");
  commits_.clear();
  replication_.each_unsettled([&](Replica& r) {
    const RemoteReplica* remote = r.remote(backup.node);
    if (remote != nullptr && remote->worker == backup.worker && remote->visible < r.committed)
      commits_.push_back({r.ref.table, r.ref.fragment, r.committed});
  });
  context_.send(backup, wire::Type::settled, Notice{group_view(), epoch}, commits_);
}

}  // namespace ndb::txn
