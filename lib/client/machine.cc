#include "client/machine.h"

#include "base/check.h"
#include "base/text.h"
#include "client/replays.h"
#include "wire/client_rights.h"

namespace ndb::client {

ClientMachine::ClientMachine(ClientOptions options) : context_(std::move(options)) {
  NDB_CHECK(context_.options.session != 0);
  context_.options.catalog ? context_.set_catalog(context_.options.catalog) : context_.refresh();
}

ClientMachine::~ClientMachine() = default;

void ClientMachine::step(Time now, const env::Event& event, env::Outbox& out) {
  // A Lamport clock, as in a node: a request after an answer is never in an earlier epoch than that answer.
  if (event.kind == env::EventKind::frame && event.epoch > context_.epoch) context_.epoch = event.epoch;
  out.epoch = std::max(out.epoch, context_.epoch);
  unix_offset_ = out.unix_offset;
  if (!fetcher_.on_source_event(now, event, out)) on_event(now, event, out);
  if ((event.kind == env::EventKind::no_link || event.kind == env::EventKind::link_down) && !event.data.empty())
    context_.trouble = fmt::format("no TLS with a server: {}", event.data);
  flush(now, out);
}

void ClientMachine::flush(Time now, env::Outbox& out) {
  if (snapshots_.wants_flush() && calls_.wants_flush()) calls_.flush(now, out);  // a round precedes its first read
  if (now >= context_.next_tick) {
    const bool paused = now - context_.next_tick > kOwnerPause;
    context_.next_tick = now + limits::kClientTick;
    transactions_.tick(now, paused, out);
    scans_.tick(now, paused, out);
    links_.follow_certificate(out);
    note_need_for_steps();
  }
  do {
    transactions_.flush(now, out);
    scans_.flush(now, out);
  } while (transactions_.continue_searches());
  if (transactions_.wants_flush()) note_need_for_steps();  // as after the first transaction that may be replayed
  calls_.flush(now, out);
  if (leased_rows_.is_asking()) leased_rows_.take_answers();
  if (snapshots_.busy() || now >= snapshots_.due()) flush_snapshots(now, out);
  if (!snapshots_.busy()) out.wake_at(snapshots_.due());
  // The connection on which an SQL server keeps renewing its catalog also serves its health checks.
  if (context_.refresh_now && context_.options.name.sql_server && context_.for_sql_server) links_.reach_all(now, out);
  fetcher_.flush(now, out);
  links_.keep_table_locks(now, out);
  links_.connect_peers(now, out);
  heartbeats_.send(now, out);
  if (anything_open() || fetcher_.busy() || transactions_.wants_tick()) out.wake_at(context_.next_tick);
}

void ClientMachine::flush_snapshots(Time now, env::Outbox& out) {
  snapshots_.flush(now, out);
  if (snapshots_.wants_flush()) snapshots_.flush(now, out);  // a node has refused to name one
  if (calls_.wants_flush()) calls_.flush(now, out);
  note_need_for_steps();
}

void ClientMachine::note_need_for_steps() {
  const bool is_holder = snapshots_.busy() || snapshots_.due() != kNever || transactions_.replays().is_claimant();
  needs_steps_.store(is_holder, std::memory_order_relaxed);
}

bool ClientMachine::is_awaited() const { return transactions_.replays().is_awaited(); }

void ClientMachine::catalog_changed(Time now, env::Outbox& out) {
  transactions_.catalog_changed();
  scans_.catalog_changed();
  links_.catalog_changed(now, out);
  context_.retry_all(now);
}

void ClientMachine::on_event(Time now, const env::Event& e, env::Outbox& out) {
  switch (e.kind) {
    case env::EventKind::frame:
      return on_frame(now, e, out);
    case env::EventKind::link_up:
      return links_.on_link_up(now, e, out);
    case env::EventKind::link_down: {
      const bool lapsed = heartbeats_.link_down(now, e.link);
      if (const Peer* p = links_.on_link_down(e.link)) {
        fetcher_.peer_lost(*p);
        calls_.peer_lost(*p);
        transactions_.link_lost(now, e.link, p->node, lapsed);
        scans_.link_lost(now, e.link);
      }
      return;
    }
    case env::EventKind::no_link:
      if (const Peer* p = links_.on_no_link(e.tag)) {
        fetcher_.peer_lost(*p);
        calls_.peer_lost(*p);
      }
      return;
    default:
      return;
  }
}

void ClientMachine::on_frame(Time now, const env::Event& e, env::Outbox& out) {
  Peer* p = links_.peer_of_link(e.link);
  if (p == nullptr) return;
  p->silent = false;
  Bytes payload = e.data;
  wire::Message m;
  bool damaged = false;
  const NodeId node = p->node;
  while (wire::next_message(payload, &m, &damaged)) {
    if (m.type == static_cast<std::uint16_t>(wire::Type::execute_reply)) [[likely]] {
      transactions_.on_execute_reply(now, m.body);
      continue;
    }
    on_message(now, *p, m, out);
    p = links_.peer_of_link(e.link);  // a new catalog may have moved or dropped it
    if (p == nullptr || p->node != node) return;
  }
  if (damaged) {
    context_.trouble = fmt::format("node {} sends malformed messages", node);
    links_.close(*p, out);
  }
}

void ClientMachine::on_message(Time now, Peer& p, const wire::Message& m, env::Outbox& out) {
  switch (static_cast<wire::Type>(m.type)) {
    case wire::Type::outcome_reply:
      return transactions_.on_outcome_reply(now, m.body);
    case wire::Type::scan_batch:
      return scans_.on_scan_batch(now, m.body);
    case wire::Type::range_batch:
      return scans_.on_range_batch(now, m.body);
    case wire::Type::call_reply:
      return calls_.on_reply(m.body);
    case wire::Type::catalog:
      return fetcher_.on_catalog(now, m.body, out);
    case wire::Type::hello:
      links_.on_hello(now, p, m.body, out);
      if (!p.closing)
        heartbeats_.link_up(now, p.link, p.worker_link == 0 ? kControl : static_cast<WorkerId>(p.worker_link - 1), out);
      return;
    case wire::Type::client_heartbeat:
      return heartbeats_.on_interval(now, p.link, m.body, out);
    case wire::Type::client_rights:
      if (auto told = wire::read_client_rights(m.body))
        context_.rights = std::make_shared<env::Identity>(std::move(*told));
      return;
    case wire::Type::view_news: {
      const View view = Reader(m.body).u64();
      transactions_.replays().on_view_news(now, view);
      return fetcher_.ask_node(p.node, view, now, out);
    }
    case wire::Type::lost_notice:
      return transactions_.replays().on_lost_notice(now, p, m, out);
    case wire::Type::refused:
      return links_.on_refused(now, p, m.body, out);
    default:
      return;  // of a newer peer
  }
}

}  // namespace ndb::client
