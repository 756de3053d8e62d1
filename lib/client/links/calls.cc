#include "client/links/calls.h"

#include "base/check.h"
#include "base/text.h"
#include "client/own_node_id.h"

namespace ndb::client {

CallId Calls::start(Call call) {
  last_ = last_ % UINT32_MAX + 1;
  calls_[last_] = {std::move(call)};
  fresh_ = true;
  return last_;
}

Result<std::string> Calls::take(CallId id) {
  NDB_CHECK(answered(id));
  return std::move(*calls_.extract(id).mapped().answer);
}

void Calls::flush(Time now, env::Outbox& out) {
  fresh_ = false;
  for (auto& [id, o] : calls_) {
    if (o.answer) continue;
    if (o.began == 0) o.began = now;
    const meta::Node* node = context_.catalog ? context_.catalog->node(o.call.node) : nullptr;
    const bool down = node == nullptr || node->state == meta::NodeState::down;
    if (down || now - o.began > limits::kClientPatience) context_.late = true;
    if (down || now - o.began > (o.call.patience != 0 ? o.call.patience : limits::kClientPatience)) {
      give_up(o);
    } else if (const Peer* p = o.sent ? nullptr : links_.up(o.call.node, now, out)) {
      Writer& w = out.link(p->link);
      const std::size_t at = wire::begin_message(w, o.call.type, o.call.worker, 0);
      w.u32(id);
      w.raw(o.call.body);
      wire::end_message(w, at);
      o.sent = true;
    }
  }
  std::erase_if(calls_,
                [](const auto& c) { return c.second.call.patience == 0 && (c.second.sent || c.second.answer); });
}

void Calls::on_reply(Bytes body) {
  Reader r(body);
  const auto o = calls_.find(r.u32());
  const auto error = r.get<Error>();
  if (r.bad() || o == calls_.end()) return;
  std::string rest(r.raw(r.left()));
  error == Error::ok ? o->second.answer.emplace(std::move(rest)) : o->second.answer.emplace(error, std::move(rest));
  answers_++;
}

void Calls::peer_lost(const Peer& p) {
  for (auto& [id, o] : calls_) {
    if (!o.answer && o.call.node == p.node && p.worker_link == 0) give_up(o);
  }
}

void Calls::give_up(Open& o) {
  const Failure silent{Error::node_failure, fmt::format("node {} does not answer", o.call.node)};
  o.answer.emplace(blame_node_id(silent, context_.catalog.get(), context_.options.node, context_.trouble));
  answers_++;
}

}  // namespace ndb::client
