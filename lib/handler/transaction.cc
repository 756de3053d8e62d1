#include "handler/transaction.h"

#include <algorithm>

namespace ndb::handler {

void Transaction::attach(client::Cluster& cluster) {
  cluster_ = &cluster;
  locks_.forget_rights();
}

void Transaction::set_lock_wait(Time most) {
  if (options_.lock_wait) options_.lock_wait = most;
  if (active()) client_->set_lock_wait(most);
}

void Transaction::begin() {
  if (active()) return;
  owned_ = std::make_unique<client::Transaction>(cluster_->begin(options_));
  client_ = owned_.get();
  client_->set_wait_policy(wait_policy_);
  client_->check_foreign_keys(checks_foreign_keys_);
}

void Transaction::follow(client::Transaction& x) {
  client_ = &x;
  options_.isolation = x.isolation();
  read_view_.follow(x.moment());
}

void Transaction::check_foreign_keys(bool on) {
  checks_foreign_keys_ = on;
  if (active()) client_->check_foreign_keys(on);
}

Failure Transaction::commit(bool durable) {
  locks_.forget_provisional_locks();
  return active() ? writes_.commit(durable) : Failure{};
}

void Transaction::give_up() {
  if (!active()) return;
  client_->abort();
  locks_.forget_held_rows();
  writes_.give_up();
  marks_.clear();
}

void Transaction::end() {
  owned_.reset();
  client_ = nullptr;
  marks_.clear();
  locks_.end();
  writes_.end();
  read_view_.note_unlock();
}

// ---- marks

Transaction::Mark Transaction::mark() {
  begin();
  const Result<client::Mark> in_cluster = client_->mark();  // a failure has ended the transaction
  marks_.push_back({++last_mark_, writes_.position(), in_cluster ? *in_cluster : client::Mark{}});
  return last_mark_;
}

void Transaction::roll_back(Mark mark) {
  const auto at = std::ranges::lower_bound(marks_, mark, {}, &Position::mark);
  if (at == marks_.end() || at->mark != mark || at->writes.collected > 0) return give_up();
  if (client_->roll_back(at->in_cluster)) return give_up();
  locks_.undo_to(at->writes.changes);
  writes_.undo_to(at->writes.changes);
  marks_.erase(at + 1, marks_.end());
}

void Transaction::release(Mark mark) {
  const auto at = std::ranges::lower_bound(marks_, mark, {}, &Position::mark);
  if (at == marks_.end()) return;
  (void)client_->release(at->in_cluster);
  marks_.erase(at, marks_.end());
  if (!marks_.empty()) return;
  writes_.forget_undo();
  locks_.forget_undo();
}

}  // namespace ndb::handler
