#include "node/route.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"

namespace ndb::node {

namespace {
bool is_link_state(const wire::Message& m) { return static_cast<wire::Type>(m.type) == wire::Type::worker_link_state; }
}  // namespace

void Route::say(Writer& w, State::Kind kind, std::uint64_t position) const {
  wire::put_fixed(w, wire::Type::worker_link_state, own_.theirs, own_.ours, State{own_.serial, position, kind});
}

// ---- its link

// Nothing is written on the link until the other worker has it, too. Before that, its node would read the bytes.
void Route::adopt(env::LinkId link, std::uint64_t serial) {
  give_up();
  own_.link = link;
  own_.serial = serial;
  waiting_since_ = context_.now;
  say(relayed_, State::Kind::holds, sent_);
  if (held_there_ == serial) confirm();
}

void Route::give_up() {
  if (own_.link == 0) return;
  if (direct_ && kept_.size() != 0) NDB_PROBE("route.repeats_on_node_link");
  say(relayed_, State::Kind::lost, sent_ - kept_.size());
  relayed_.raw(kept_.view(kept_.begin()));
  kept_ = {};
  context_.direct -= direct_ ? 1 : 0;
  context_.ended.push_back(own_);
  context_.out->close(own_.link);
  own_.link = 0;
  direct_ = continued_ = false;
}

bool Route::look() {
  if (own_.link == 0) return true;
  if (confirmed_ != received_ && held_there_ == own_.serial) confirm();
  return (direct_ && kept_.size() == 0) || context_.now - waiting_since_ < limits::kWorkerLinkPatience;
}

// ---- sending

void Route::send(Bytes message) {
  sent_ += message.size();
  if (own_.link != 0) {
    if (direct_ && kept_.size() == 0) waiting_since_ = context_.now;
    kept_.tail().raw(message);
  }
  (direct_ ? context_.out->link(own_.link) : relayed_).raw(message);
}

// The first one on a link shows that the link works, and that the other worker has begun to count.
bool Route::on_confirmation(std::uint64_t position) {
  const std::uint64_t first_kept = sent_ - kept_.size();
  if (position < first_kept || position > sent_) return false;
  if (position > first_kept || !direct_) waiting_since_ = context_.now;
  kept_.release(kept_.begin() + (position - first_kept));
  if (direct_) return true;
  if (kept_.size() != 0) NDB_PROBE("route.repeats_on_own_link");
  direct_ = true;
  context_.direct++;
  Writer& w = context_.out->link(own_.link);
  say(w, State::Kind::continues, position);
  w.raw(kept_.view(kept_.begin()));
  return true;
}

// ---- receiving

void Route::confirm() {
  confirmed_ = received_;
  say(context_.out->link(own_.link), State::Kind::received, received_);
}

// Moves a link's position past the message. False: the other link has brought it already.
bool Route::is_next(std::uint64_t* position, const wire::Message& m) {
  const bool next = *position == received_;
  *position += wire::kMessageHeaderBytes + m.body.size();
  if (!next) {
    NDB_PROBE("route.skips_repeated");
    return false;
  }
  received_ = *position;
  if (received_ - confirmed_ >= limits::kWorkerLinkConfirmBytes && own_.link != 0 && held_there_ == own_.serial)
    confirm();
  return true;
}

bool Route::admits_relayed(const wire::Message& m) {
  if (!is_link_state(m) && (!numbered_ || is_next(&relayed_at_, m))) return true;
  const bool well_formed = !is_link_state(m) || m.body.size() == sizeof(State);
  if (is_link_state(m) && well_formed) on_relayed_state(load<State>(m.body.data()));
  if ((!well_formed || relayed_at_ > received_) && std::ranges::count(context_.confused, own_.node) == 0)
    context_.confused.push_back(own_.node);
  return false;
}

void Route::on_relayed_state(const State& s) {
  if (!std::exchange(numbered_, true)) received_ = confirmed_ = s.position;
  relayed_at_ = s.position;
  held_there_ = s.kind == State::Kind::holds ? s.serial : 0;
  if (own_.link == 0 || s.serial != own_.serial) return;
  held_there_ != 0 ? confirm() : give_up();
}

bool Route::admits_direct(const wire::Message& m) {
  bool valid = m.to == own_.ours && m.from == own_.theirs;
  if (is_link_state(m)) {
    valid = valid && m.body.size() == sizeof(State) && on_direct_state(load<State>(m.body.data()));
  } else {
    valid = valid && continued_ && m.type >= static_cast<std::uint16_t>(wire::Type::execute);
    if (valid && is_next(&direct_at_, m)) return true;
  }
  if (!valid || (continued_ && direct_at_ > received_)) give_up();
  return false;
}

bool Route::on_direct_state(const State& s) {
  if (s.serial != own_.serial) return false;
  if (s.kind == State::Kind::received) return on_confirmation(s.position);
  if (s.kind != State::Kind::continues || !numbered_) return false;
  continued_ = true;
  direct_at_ = s.position;
  return true;
}

}  // namespace ndb::node
