// Scans: the fragments of a table are read a few at a time, one batch each. Each request gives its position, a place in
// the order of hashes that all replicas share (store/scan_cursor.h). So when the cursor at a node is lost, a new one
// opens at the same position, at whichever node is the primary then.
//
// When a reorganisation changes where rows are read, the scan continues at the new places. It leaves out rows whose
// hashes it had passed at their old places (`past`): so each row is still returned exactly once.
//
// Ranges of ordered indexes share all this, but for their cursors (ranges.cc).
//
// A request number of a scan: bit 31 · 13 bits handle · 18 bits that count the requests of that handle.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/probe.h"
#include "client/remedy.h"
#include "client/reads/scans.h"
#include "store/scan_cursor.h"
#include "wire/aggregation.h"
#include "wire/columns.h"
#include "wire/scan_number.h"

namespace ndb::client {

namespace {
constexpr std::uint32_t kScanBit = std::uint32_t{1} << 31;
constexpr std::uint64_t kCatalogsAsked = 8;  // so many catalogs must lack a table before it counts as missing
constexpr std::uint32_t kCountBits = 18;
constexpr std::uint32_t kCountMask = (std::uint32_t{1} << kCountBits) - 1;
static_assert(limits::kClientWideScansMax < kScanBit >> kCountBits);
}  // namespace

ScanHandle Scans::open(TableId table, ScanOptions options, std::uint64_t tag) {
  ScanHandle h = 0;
  while (h < scans_.size() && scans_[h]->used) h++;
  if (h > limits::kClientWideScansMax) return kNoScan;  // the last one is for foreign keys (Cluster::scan)
  if (h == scans_.size()) scans_.push_back(std::make_unique<Scan>());
  Scan& s = *scans_[h];
  std::vector<Batch> spare = std::move(s.spare);
  for (Batch& b : s.batches) spare.push_back(std::move(b));
  const std::uint32_t requests = s.requests;  // a late answer to the last scan must not match a request of this one
  s = Scan{};
  s.requests = requests;
  s.spare = std::move(spare);
  s.used = true;
  s.handle = h;
  s.table = table;
  s.options = std::move(options);
  if (!context_.for_sql_server) s.options.allows_moved_rows = false;
  s.moment = context_.moment(s.options.snapshot);
  if (s.options.parallel == 0) s.options.parallel = 1;
  if (s.options.range) s.options.parallel = UINT32_MAX;  // every fragment may have the next row
  s.tag = tag;
  if (s.options.snapshot != 0 && s.moment == nullptr) scan_failed(s, Error::snapshot_interrupted);
  scans_ready_.push_back(h);
  return h;
}

bool Scans::batch(ScanHandle h, Bytes* rows, std::uint32_t* count) {
  Scan& s = *scans_[h];
  if (s.batches.empty()) return false;
  *rows = s.batches.front().bytes.view();
  *count = s.batches.front().rows;
  return true;
}

void Scans::drop(ScanHandle h) {
  Scan& s = *scans_[h];
  NDB_CHECK(!s.batches.empty());
  s.spare.push_back(std::move(s.batches.front()));
  s.batches.pop_front();
  if (s.state == ScanState::running) scans_ready_.push_back(h);
}

bool Scans::take_refusal(ScanHandle h) {
  Scan& s = *scans_[h];
  NDB_CHECK(s.state == ScanState::running);
  s.owner_takes_refusals = context_.for_sql_server;
  if (s.error != Error::lock_timeout || !s.owner_takes_refusals) return false;
  s.error = Error::ok;
  return true;
}

void Scans::close(ScanHandle h) {
  Scan& s = *scans_[h];
  s.used = false;
  s.options.groups.reset();
  if (s.directory_call != 0) stop_locating(s);
  for (Cursor& c : s.cursors) release(s, c);
}

// ---- cursors at the nodes

std::uint8_t Scans::use_of(const Scan& s, const Cursor& c) {
  if (s.options.snapshot != 0) return wire::kInSnapshot;
  return c.begun ? wire::kContinueCursor : c.held ? wire::kOpenCursor : wire::kNoCursor;
}

const std::shared_ptr<const Routing>& Scans::routing_for(const Scan& s) const {
  return s.moment != nullptr ? s.moment->routing : context_.routing;
}

Route Scans::route_of(const Scan& s, const Cursor& c) const {
  if (s.moment == nullptr) return context_.routing->fragment(s.table, c.fragment);
  return s.moment->route(*context_.catalog, s.table, c.fragment, Moment::company_of(c.is_long ? 1 : s.cursors.size()));
}

// They never answer.
void Scans::forget_dead_nodes(Scan& s) {
  for (Cursor& c : s.cursors) {
    if (c.request != 0 && c.node != route_of(s, c).node) c.request = 0;
  }
}

void Scans::put_snapshot(const Scan& s, Writer& w) {
  if (s.moment != nullptr) s.moment->put_name(w);
}

// The reads of a proposed snapshot follow its round on the node's own link.
const Peer* Scans::peer_for(const Scan& s, const Route& route, Time now, env::Outbox& out) {
  const bool needs_node_link = s.moment != nullptr && s.moment->is_proposed;
  return needs_node_link ? links_.up(route.node, now, out) : links_.up(route, now, out);
}

// A cursor belongs to the link on which it was opened, even if a more direct one has come up since.
bool Scans::can_continue(const Cursor& c, const Route& route) {
  return c.held && c.node == route.node && c.worker == route.worker && links_.peer_of_link(c.link) != nullptr;
}

void Scans::release(const Scan& s, Cursor& c) {
  if (std::exchange(c.held, false)) unwanted_.push_back({c.link, c.worker, s.handle, c.fragment});
}

void Scans::close_unwanted(env::Outbox& out) {
  for (const Unwanted& u : unwanted_) {
    if (links_.peer_of_link(u.link) == nullptr) continue;
    wire::ScanRequest r{};  // of no table: a node that knows no cursors refuses it
    r.fragment = u.fragment;
    r.cursor = store::kScanEnd;
    r.cursor_use = wire::kCloseCursor;
    wire::set_scan_number(r, u.scan);
    Writer& w = out.link(u.link);
    const auto at = wire::begin_message(w, wire::Type::scan, u.worker, 0);
    w.put(r);
    wire::end_message(w, at);
  }
  unwanted_.clear();
}

// The cursor that has given the last batch is lost.
void Scans::interrupt(Scan& s, Cursor& c) {
  NDB_PROBE("client.scan_interrupted");
  s.interrupted = true;
  release(s, c);
  c.begun = false;
  if (s.options.range) restart_range(s);
  scans_ready_.push_back(s.handle);
}

// ---- requests

// Sends every request that can be sent now. The others are retried until the deadline has passed without any answer.
void Scans::flush_scan(Scan& s, Time now, env::Outbox& out) {
  if (s.state != ScanState::running) return;
  if (now < s.next_try) {
    context_.next_tick = std::min(context_.next_tick, s.next_try);
    return;
  }
  if (!context_.catalog || !context_.routing->knows(s.table) || !routing_for(s)->knows(s.table)) {
    if (s.options.snapshot != 0) return scan_failed(s, Error::no_such_table);
    if (s.unknown_since == 0) s.unknown_since = context_.counts.catalog_answers + 1;
    if (context_.catalog && context_.counts.catalog_answers - s.unknown_since + 1 >= kCatalogsAsked)
      return scan_failed(s, Error::no_such_table);
    context_.refresh();
    return scan_pauses(s, now, context_.catalog ? Error::no_such_table : Error::unreachable);
  }
  s.unknown_since = 0;
  if (context_.catalog->table(s.table)->purpose == meta::Purpose::retired && s.options.flags != wire::kScanRetired)
    return scan_failed(s, Error::no_such_table);
  if (s.routing != routing_for(s)) s.options.range ? follow_range(s) : follow_rows(s);
  if (s.routing != context_.routing) forget_dead_nodes(s);
  if (s.options.range && s.ordering == nullptr) {
    const meta::OrderedIndex* index = context_.catalog->table(s.table)->ordered_index(s.options.range->index);
    if (index == nullptr) return scan_failed(s, Error::no_such_index);
    if (s.moment != nullptr) s.routing.reset();  // it looks at the index again
    context_.refresh();
    return scan_pauses(s, now, Error::not_ready);
  }
  if (s.options.range && !locate(s)) return;
  if (!s.options.columns.empty()) choose_columns(s);
  if (s.options.range) merge(s);
  if (s.state != ScanState::running) return;
  std::size_t busy = s.batches.size(), left = 0;  // batches that have arrived, and requests in flight
  for (const Cursor& c : s.cursors) {
    busy += c.request != 0 ? 1 : 0;
    left += c.cursor != store::kScanEnd ? 1 : 0;
  }
  if (left == 0 && s.heads.empty()) s.state = ScanState::finished;
  bool blocked = false;
  Time patience = kNever;
  for (std::size_t i = 0; i < s.cursors.size(); i++) {
    Cursor& c = s.cursors[i];
    if (busy >= s.options.parallel) break;
    if (c.request != 0 || c.cursor == store::kScanEnd || (s.options.range && !wants_rows(s, i))) continue;
    const Route route = route_of(s, c);
    if (route.lost && s.moment != nullptr) return scan_failed(s, Error::snapshot_interrupted);
    if (route.node == 0) context_.refresh();
    const bool continues = can_continue(c, route);
    if (c.begun && !continues) return interrupt(s, c);
    const Peer* p = continues ? links_.peer_of_link(c.link) : peer_for(s, route, now, out);
    blocked = blocked || p == nullptr;
    if (p == nullptr) patience = std::min(patience, links_.patience(route, now, out));
    if (p == nullptr) continue;
    if (!continues) release(s, c);
    ask(s, i, route, p->link, now, out);
    busy++;
  }
  if (!blocked) s.unreached_since = 0;
  if (blocked && s.unreached_since == 0) s.unreached_since = now;
  if (blocked && now - s.unreached_since >= patience) return scan_failed(s, Error::unreachable);
  if (blocked) scan_pauses(s, now, s.error == Error::ok ? Error::node_failure : s.error);
}

// The count may wrap around while one fragment is slow to answer, so numbers in flight are skipped.
std::uint32_t Scans::next_request(Scan& s) {
  for (;;) {
    const std::uint32_t request = kScanBit | s.handle << kCountBits | (++s.requests & kCountMask);
    if (std::ranges::find(s.cursors, request, &Cursor::request) == s.cursors.end()) return request;
  }
}

void Scans::ask(Scan& s, std::size_t cursor, const Route& route, env::LinkId link, Time now, env::Outbox& out) {
  close_unwanted(out);  // first: one of them may have the same name
  Cursor& c = s.cursors[cursor];
  c.request = next_request(s);
  c.node = route.node;
  c.worker = route.worker;
  c.link = link;
  c.sent_at = now;
  c.held = s.options.snapshot == 0 && (s.options.stable || s.options.range);
  s.options.range ? ask_for_range(s, cursor, route, out) : ask_for_batch(s, c, route, out);
}

void Scans::ask_for_batch(const Scan& s, const Cursor& c, const Route& route, env::Outbox& out) {
  Writer& w = out.link(c.link);
  const auto at = wire::begin_message(w, wire::Type::scan, route.worker, 0);
  wire::ScanRequest r{};
  r.request = c.request;
  r.table = s.table;
  r.fragment = c.fragment;
  r.batch_rows = s.options.batch_rows;
  r.view = context_.routing->view(s.table);
  r.cursor = c.cursor;
  r.filter_bytes = static_cast<std::uint32_t>(s.options.filter.size());
  r.flags = s.options.count_only ? wire::kScanCountOnly : s.options.summary ? wire::kScanSummary : s.options.flags;
  if (s.projection) r.flags |= wire::kWithColumns;
  if (s.options.groups) r.flags |= wire::kWithAggregates;
  r.cursor_use = use_of(s, c);
  wire::set_scan_number(r, s.handle);
  w.put(r);
  w.raw(s.options.filter);
  if (s.projection) wire::put_columns(w, s.column_bits);
  put_aggregation(s, w);
  put_snapshot(s, w);
  wire::end_message(w, at);
}

// Once, before the first request.
void Scans::choose_columns(Scan& s) {
  std::vector<std::uint16_t> columns = std::exchange(s.options.columns, {});
  const bool has_rows = !s.options.count_only && !s.options.summary && s.options.flags != wire::kScanUncommitted;
  if (!has_rows || s.options.groups) return;
  const meta::Table& t = *context_.catalog->table(s.table);
  if (s.options.range) {
    for (const auto& part : t.ordered_index(s.options.range->index)->parts) columns.push_back(part.column);
  }
  s.column_bits = store::Projection::bits_of(columns);
  if (s.options.range) {
    s.projection.emplace(s.ordering->shape, s.column_bits);
  } else if (const auto shape = store::RowShape::make(t)) {
    s.projection.emplace(*shape, s.column_bits);
  }
  if (s.projection && s.projection->keeps_all()) s.projection.reset();
}

// Makes images of the rows of an answer; they last until the next call. False: the scan has failed.
bool Scans::unpack(Scan& s, Bytes* rows) {
  if (!s.projection || s.projection->packs_images()) return true;
  unpacked_.clear();
  for (Reader r(*rows); r.left() > 0;) {
    if (const Bytes row = r.bytes32(); !r.bad() && s.projection->unpack(row, unpacked_)) continue;
    scan_failed(s, Error::bad_message);
    return false;
  }
  *rows = unpacked_.view();
  return true;
}

// The catalog has changed since the last step of the scan.
void Scans::follow_rows(Scan& s) {
  const auto before = std::exchange(s.routing, routing_for(s));
  const std::vector<FragmentId>& now = s.routing->read_places(s.table);
  const bool moved = before && before->read_places(s.table) != now;
  for (Cursor& c : s.cursors) c.request = moved ? 0 : c.request;  // an answer from an old place would be late
  forget_dead_nodes(s);
  if (before && !moved) return;
  s.interrupted = s.interrupted || moved;
  const bool sums = s.options.count_only || s.options.summary || s.options.groups;
  if (moved && sums) {  // it is unknown which rows were counted
    s.rows = 0;
    s.batches.clear();
    restart_groups(s);
  } else if (moved) {
    NDB_PROBE("client.scan_follows_rows");
    s.past.push_back({before, std::vector<std::uint64_t>(before->fragments(s.table))});
    for (const Cursor& c : s.cursors) s.past.back().cursor[c.fragment] = c.cursor;
    auto shape = store::RowShape::make(*context_.catalog->table(s.table));
    s.shape = std::make_shared<store::RowShape>(std::move(*shape));
  }
  // A fragment that rows have come to is read from its beginning.
  std::vector<bool> grown(s.routing->fragments(s.table), !moved || sums);
  for (std::size_t b = 0; moved && b < now.size(); b++) {
    if (before->read_places(s.table)[b] != now[b]) grown[now[b]] = true;
  }
  std::vector<Cursor> cursors;
  for (const FragmentId f : s.routing->scanned(s.table)) {
    if (s.options.bucket && f != now[*s.options.bucket % limits::kBuckets]) continue;
    Cursor c;
    c.fragment = f;
    for (Cursor& old : s.cursors) {
      if (old.fragment != f || grown[f]) continue;
      c = old;
      old.held = false;
    }
    cursors.push_back(c);
  }
  for (Cursor& old : s.cursors) release(s, old);
  s.cursors = std::move(cursors);
}

// Was this row returned, or passed, at its former place?
bool Scans::given_before(const Scan& s, Bytes image) {
  const std::uint64_t hash = s.shape->hash_of_image(image);
  return std::any_of(s.past.begin(), s.past.end(), [&](const Past& p) {
    const FragmentId f = p.routing->read_places(s.table)[meta::bucket_of(hash)];
    return store::scan_has_passed(p.cursor[f], meta::index_hash(hash));
  });
}

// The cursor that has its answer; nullptr: there is nothing in it, or it is of an earlier time.
Scans::Cursor* Scans::answered(std::uint32_t request, Error error, View view, Time now, ScanHandle* scan) {
  context_.saw_view(view);
  const ScanHandle h = *scan = (request & ~kScanBit) >> kCountBits;
  if ((request & kScanBit) == 0 || h >= scans_.size() || !scans_[h]->used) return nullptr;
  Scan& s = *scans_[h];
  const auto c =
      std::find_if(s.cursors.begin(), s.cursors.end(), [&](const Cursor& x) { return x.request == request; });
  if (c == s.cursors.end() || s.state != ScanState::running) return nullptr;
  c->request = 0;
  if (error == Error::scan_interrupted) {
    interrupt(s, *c);
    return nullptr;
  }
  if (error != Error::ok) {
    // A table, an index or a column may be new to the node.
    const bool unknown =
        error == Error::no_such_table || error == Error::no_such_index || error == Error::no_such_column;
    const bool again = unknown || may_resend(error);
    if (again) context_.refresh();
    again ? scan_pauses(s, now, error) : scan_failed(s, error);
    return nullptr;
  }
  s.error = Error::ok;
  s.deadline = s.next_try = 0;
  s.attempts = 0;
  c->begun = c->held;
  c->is_long = true;
  return &*c;
}

void Scans::on_scan_batch(Time now, Bytes body) {
  if (body.size() < sizeof(wire::ScanBatch)) return;
  const auto head = load<wire::ScanBatch>(body.data());
  ScanHandle h = 0;
  Cursor* c = answered(head.request, head.error, head.view, now, &h);
  if (c == nullptr) return;
  Scan& s = *scans_[h];
  c->cursor = head.cursor;
  if (c->cursor == store::kScanEnd) c->held = false;
  s.scanned += head.scanned;
  if (s.options.count_only) s.rows += head.rows;
  body.remove_prefix(sizeof head);
  if (s.options.groups) return merge_groups(s, body, head.scanned);
  if (!s.options.count_only && head.rows > 0 && unpack(s, &body)) keep_batch(s, body, head.rows);
  scans_ready_.push_back(h);
}

void Scans::keep_batch(Scan& s, Bytes rows, std::uint32_t count) {
  Batch b;
  if (!s.spare.empty()) {
    b = std::move(s.spare.back());
    s.spare.pop_back();
  }
  b.bytes.clear();
  b.rows = count;
  if (s.past.empty()) {
    b.bytes.raw(rows);
  } else {
    Reader r(rows);
    b.rows = 0;
    for (Bytes image = r.bytes32(); !r.bad(); image = r.bytes32()) {
      if (given_before(s, image)) continue;
      b.bytes.bytes32(image);
      b.rows++;
    }
  }
  s.rows += b.rows;
  if (b.rows > 0)
    s.batches.push_back(std::move(b));
  else
    s.spare.push_back(std::move(b));
}

void Scans::scan_failed(Scan& s, Error e) {
  NDB_CHECK(e != Error::ok);
  const bool gone = e == Error::no_such_table || e == Error::no_such_index;
  s.state = ScanState::failed;
  s.error = gone && s.options.snapshot != 0 ? Error::snapshot_table_changed : e;
}

void Scans::scan_pauses(Scan& s, Time now, Error e) {
  if (s.moment != nullptr) s.moment->uses_backups = false;
  s.error = e;
  context_.counts.retries++;
  if (e == Error::lock_timeout && s.owner_takes_refusals) s.deadline = 0;
  if (s.deadline == 0) s.deadline = deadline_after(now, context_.options.deadline);
  if (now >= s.deadline) return scan_failed(s, e);
  s.attempts = static_cast<std::uint16_t>(std::min(s.attempts + 1, 1000));
  s.next_try = context_.back_off(now, s.attempts);
}

// Repeats the requests of a link that is gone.
void Scans::link_lost(Time now, env::LinkId link) {
  std::erase_if(unwanted_, [&](const Unwanted& u) { return u.link == link; });
  for (const auto& s : scans_) {
    if (!s->used) continue;
    for (Cursor& c : s->cursors) {
      if (c.link != link) continue;
      c.held = false;
      if (c.request == 0 || s->state != ScanState::running) continue;
      c.request = 0;
      scan_pauses(*s, now, Error::node_failure);
    }
  }
}

bool Scans::any_open() const {
  return std::any_of(scans_.begin(), scans_.end(), [](const auto& s) { return s->used; });
}

void Scans::flush(Time now, env::Outbox& out) {
  if (!locating_.empty()) wake_located();
  while (!scans_ready_.empty()) {
    ScanHandle h = scans_ready_.back();
    scans_ready_.pop_back();
    if (scans_[h]->used) flush_scan(*scans_[h], now, out);
  }
  if (!unwanted_.empty()) close_unwanted(out);
}

void Scans::tick(Time now, bool paused, env::Outbox& out) {
  for (ScanHandle h = 0; h < scans_.size(); h++) {
    Scan& s = *scans_[h];
    if (!s.used || s.state != ScanState::running) continue;
    if (paused) s.deadline = s.unreached_since = 0;
    for (Cursor& c : s.cursors) {
      if (c.request == 0) continue;
      if (now - c.sent_at > limits::kClientPatience) context_.late = true;
      if (paused) c.sent_at = now;
      if (now - c.sent_at > context_.options.deadline) scan_failed(s, Error::unreachable);
    }
    flush_scan(s, now, out);
  }
}

}  // namespace ndb::client
