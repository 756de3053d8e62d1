#include "txn/commit/clients.h"

#include <algorithm>

#include "meta/rights.h"

namespace ndb::txn {

void Clients::up(env::LinkId link, std::uint64_t session, NodeId api_node,
                 std::shared_ptr<const env::Identity> identity, wire::PublicId id) {
  if (link >= clients_.size()) clients_.resize(link + 1);
  if (identity) {
    const auto holder = holders_.find(session);
    if (holder != holders_.end() && holder->second != identity->name) return;
    holders_.emplace(session, identity->name);
  }
  clients_[link] = {session, api_node, true, identity && identity->restricted() ? std::move(identity) : nullptr, id};
}

void Clients::on_user(env::LinkId link, Bytes body) {
  auto told = wire::read_record<wire::TransactionUser>(body);
  if (!told || find(link) == nullptr) return;
  clients_[link].names_users = true;
  std::vector<wire::TransactionUser>& users = users_[link];
  users.resize(limits::kClientWritesMax);
  const std::size_t place = told->number % limits::kClientWritesMax;
  users[place] = std::move(*told);
}

const wire::SqlUser* Clients::find_user(env::LinkId link, std::uint64_t transaction) const {
  const auto users = users_.find(link);
  if (users == users_.end()) return nullptr;
  const wire::TransactionUser& told = users->second[transaction % limits::kClientWritesMax];
  return told.number == transaction ? &told.user : nullptr;
}

wire::SqlUser Clients::user_of(env::LinkId link, std::uint64_t transaction) const {
  const wire::SqlUser* user = find_user(link, transaction);
  return user != nullptr ? *user : wire::SqlUser{};
}

wire::Fence Clients::fence_of(env::LinkId link, std::uint64_t transaction) const {
  const wire::SqlUser* user = find_user(link, transaction);
  return user != nullptr ? user->fence : wire::Fence{};
}

bool Clients::allows(const Client& client, env::Right right, TableId table) const {
  if (!client.restricted) return true;
  if (table == 0) return client.restricted->has(right, "");
  const meta::Table* t = context_.catalog->table(table);
  if (t != nullptr && t->owner != 0) t = context_.catalog->table(t->owner);
  // A confined SQL server must know which tables have triggers (objects/marks.h).
  const bool lists_triggered = t != nullptr && t->database == "mysql" && t->name == "mysql.ndb_triggered";
  if (lists_triggered && right == env::Right::read && client.restricted->has(env::Right::write)) return true;
  return t == nullptr || has_right(*client.restricted, right, *t);  // a missing table has its own error
}

bool Clients::may_share_lock(const Client& client, TableId table) const {
  if (allows(client, env::Right::write, table)) return true;
  const meta::Table* t = context_.catalog->table(table);
  if (t != nullptr && t->owner != 0) t = context_.catalog->table(t->owner);
  return t != nullptr && std::ranges::any_of(t->children, [&](const std::string& child) {
           return has_right(*client.restricted, env::Right::write, *context_.catalog->table(child));
         });
}

bool Clients::down(env::LinkId link) {
  if (find(link) == nullptr) return false;
  if (const auto holder = holders_.find(clients_[link].session); holder != holders_.end()) holders_.erase(holder);
  std::erase_if(claimants_, [&](const auto& entry) { return entry.second.link == link; });
  clients_[link] = {};
  users_.erase(link);
  for (HeldReplies& h : held_) {
    if (h.link == link) h.link = 0;
  }
  return true;
}

void Clients::on_caught_up(env::LinkId link, Bytes body) {
  const Client* client = find(link);
  if (client == nullptr || body.size() < sizeof(View)) return;
  if (client->restricted && !client->restricted->has(right_for(wire::Type::caught_up))) return;
  claimants_[client->session] = {.link = link, .caught_up = load<View>(body.data()), .answered = context_.now};
}

bool Clients::is_awake(std::uint64_t session) {
  constexpr Time kAskedEvery = 50 * kMillisecond, kAnswerHolds = 250 * kMillisecond;
  const auto found = claimants_.find(session);
  if (found == claimants_.end()) return false;
  Claimant& claimant = found->second;
  if (context_.now - claimant.asked >= kAskedEvery) {
    claimant.asked = context_.now;
    tell_claimant(session, {0, 0, Error::node_failure});
  }
  return claimant.answered != 0 && context_.now - claimant.answered < kAnswerHolds;
}

void Clients::note_answer(env::LinkId link) {
  const Client* client = find(link);
  if (client != nullptr && is_claimant(client->session)) claimants_[client->session].answered = context_.now;
}

void Clients::tell(env::LinkId link, const wire::LostTransaction& lost) {
  save(wire::add_message(context_.writer(link), wire::Type::lost_notice, 0, context_.worker, sizeof lost), lost);
}

void Clients::tell_claimant(std::uint64_t session, const wire::LostTransaction& lost) {
  const auto claimant = claimants_.find(session);
  if (claimant == claimants_.end()) return;
  if (context_.out->backlog(claimant->second.link) <= limits::kFrameBytesFull) tell(claimant->second.link, lost);
}

void Clients::refuse(env::LinkId link, WorkerId to, std::uint32_t request, Error e, wire::TxnState state) {
  Writer& w = context_.writer(link);
  const std::size_t at = wire::begin_message(w, wire::Type::execute_reply, to, context_.worker);
  w.put(wire::ExecuteReply{request, e, state, 0, 0, 0, context_.catalog->view});
  wire::end_message(w, at);
}

void Clients::reply_when_durable(env::LinkId link, Epoch epoch, Bytes message) {
  writer_when_durable(link, epoch).raw(message);
}

Writer& Clients::writer_when_durable(env::LinkId link, Epoch epoch) {
  if (epoch <= stored()) return context_.writer(link);
  auto held = held_.end();
  if (!held_.empty() && held_.back().epoch == epoch && held_.back().link == link) {
    --held;
  } else {
    held = held_.insert(std::ranges::upper_bound(held_, epoch, {}, &HeldReplies::epoch), {link, epoch});
  }
  held->count++;
  waiting_++;
  plan_asking();
  return held->messages;
}

Error Clients::check_store_epoch(const Client& client, View view) const {
  if (client.restricted && !client.restricted->has(right_for(wire::Type::store_epoch))) return Error::no_read_right;
  const auto has_restarted = [&](const auto& group) { return group.second.restarted > view; };
  if (std::ranges::any_of(context_.catalog->groups, has_restarted)) return Error::outcome_unknown;
  // A joining node has a lease, too, and may be about to take part in a restart.
  const bool is_current = context_.serving() && context_.catalog->view >= view;
  return is_current && context_.in_sync(context_.node) ? Error::ok : Error::not_ready;
}

// The frame of the call has raised this worker's epoch to that of all that the client has seen.
void Clients::on_store_epoch(env::LinkId link, Bytes call) {
  Reader in(call);
  const std::uint32_t request = in.u32();
  const View view = in.u64();
  if (in.bad() || find(link) == nullptr) return;
  const Error error = check_store_epoch(*find(link), view);
  Writer reply;
  const std::size_t at = wire::begin_message(reply, wire::Type::call_reply, 0, context_.worker);
  reply.u32(request);
  reply.put(error);
  wire::end_message(reply, at);
  reply_when_durable(link, error == Error::ok ? context_.epoch : 0, reply.view());
}

void Clients::release_replies() {
  const std::size_t waiting = waiting_;
  while (!held_.empty() && held_.front().epoch <= stored()) {
    const HeldReplies& h = held_.front();
    if (h.link != 0) context_.writer(h.link).raw(h.messages.view());
    waiting_ -= h.count;
    held_.pop_front();
  }
  if (waiting_ != waiting) group_.note_answers(context_.now, waiting, waiting - waiting_);
  plan_asking();
}

void Clients::on_stored(Epoch epoch) {
  stored_ = epoch;
  release_replies();
}

// No peer round has to wait for that one.
void Clients::note_round(Epoch closing) {
  if (context_.catalog->peer_view == context_.catalog->view) return;
  group_.note_round(context_.now, closing);
  plan_asking();
}

void Clients::join_peer_round(Epoch closing) {
  if (!held_.empty() && held_.front().epoch <= closing) asked_ = std::max(asked_, closing);
  plan_asking();
}

void Clients::plan_asking() {
  const bool awaits_round = asked_ > stored();
  ask_at_ = held_.empty() || awaits_round ? kNever : context_.stopping ? 0 : group_.due(waiting_, stored());
}

void Clients::ask_for_epoch() {
  asked_ = held_.back().epoch;
  ask_at_ = kNever;
}

}  // namespace ndb::txn
