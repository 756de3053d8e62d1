// A cluster that is a map in memory, behind client::Host: for tests of the blocking API and of what stands on it. It
// speaks the real messages. Isolation is not its subject: transactions change the map at once and undo on abort.
// Scans and snapshots see the newest committed rows, and every lock is granted.
#pragma once
#include <condition_variable>
#include <deque>
#include <functional>
#include <chrono>
#include <map>
#include <mutex>

#include "client/cluster.h"
#include "client/context.h"
#include "client/host.h"
#include "meta/command.h"
#include "store/filter.h"
#include "store/groups.h"
#include "store/index_row.h"
#include "store/projection.h"
#include "engine/index.h"
#include "store/sort_order.h"
#include "wire/aggregation.h"
#include "wire/columns.h"
#include "wire/counter.h"
#include "wire/operation_list.h"
#include "wire/skip_locked.h"
#include "wire/snapshot.h"
#include "wire/steps.h"

namespace ndb::tests {

class FakeCluster {
 public:
  using Rows = std::map<std::string, std::string>;  // key -> image

  FakeCluster() {
    catalog.version = catalog.view = 10;
    catalog.cluster_id = 77;
    catalog.name = "MC";
    catalog.started = true;
    catalog.feature_level = meta::kNewestLevel;
    for (NodeId id = 1; id <= 2; id++) {
      meta::Node n;
      n.id = id;
      n.group = 0;
      n.state = meta::NodeState::in_sync;
      n.incarnation = 1;
      n.address = n.host = "10.0.0." + std::to_string(id);
      n.port = static_cast<std::uint16_t>(1000 + id);
      catalog.nodes[id] = n;
    }
    catalog.groups[0] = meta::Group{0, {1, 2}, 10};
  }
  void add_table(meta::Table t) {
    t.id = catalog.next_table++;
    t.distribution.groups.assign(2, 0);
    t.distribution.map = meta::initial_map(2);
    t.distribution.view = ++catalog.view;
    catalog.version++;
    for (meta::UniqueIndex& u : t.unique) {
      meta::Table hidden = meta::hidden_table(t, u);
      u.table = hidden.id = catalog.next_table++;
      hidden.distribution = t.distribution;
      shapes[hidden.id] = *store::RowShape::make(hidden);
      catalog.tables.put(hidden);
    }
    for (std::size_t i = 0; i < t.ordered.size(); i++) {
      t.ordered[i].id = meta::OrderedIndex::make_id(catalog.version, i);
      t.ordered[i].ready = true;
    }
    shapes[t.id] = *store::RowShape::make(t);
    catalog.tables.put(t);
  }
  // As the metadata log does it.
  meta::CommandResult change(meta::CommandBody body) {
    meta::Command c;
    c.body = std::move(body);
    const meta::CommandResult o = meta::apply(&catalog, catalog.version + 1, c);
    for (const auto& [id, t] : catalog.tables) shapes[id] = *store::RowShape::make(*t);
    return o;
  }
  void drop_table(const std::string& name) {
    const meta::Table* t = catalog.table(name);
    for (const meta::UniqueIndex& u : std::vector(t->unique)) {
      rows.erase(u.table);
      catalog.tables.erase(u.table);
    }
    rows.erase(t->id);
    catalog.tables.erase(t->id);
    catalog.version++;
    catalog.view++;
  }
  client::ClientOptions options() {
    client::ClientOptions o;
    o.session = 0x5e55;
    o.seed = 1;
    o.outlives_nodes = false;  // it answers no replays
    o.catalog = std::make_shared<meta::Catalog>(catalog);
    return o;
  }
  client::MakeHost host() {
    return [this](env::Machine& m) { return std::make_unique<Host>(*this, m); };
  }

  meta::Catalog catalog;
  bool last_durable = false;  // the last commit asked to wait until it is on disk
  std::map<TableId, store::RowShape> shapes;
  std::map<TableId, Rows> rows;
  std::deque<Error> fail_next;  // the next executes are aborted with these; outcome_unknown: done, but nobody can tell
  std::uint8_t outcome = 0;     // what is told to who asks for one: 0 = nobody can tell, 1 = committed, 2 = aborted
  std::size_t executes = 0, operations = 0, scans = 0, one_shots = 0, ranges = 0, range_rows = 0;
  std::function<void()> before_scan_batch, before_execute;

 private:
  struct Undo {
    TableId table;
    std::string key;
    bool had;
    std::string image;
    std::uint32_t step = 0;
  };
  class Host : public client::Host {
   public:
    Host(FakeCluster& c, env::Machine& m) : cluster_(c), machine_(m) {}
    Time now() override {
      return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::steady_clock::now().time_since_epoch())
          .count();
    }
    void kick() override {
      machine_.step(now(), env::Event{}, out_);
      settle();
    }
    void pump(Time most) override {
      std::unique_lock lock(mutex_);
      Time wait = std::min(most, std::max<Time>(0, wake_ - now()));
      wait = std::min(wait, kSecond);
      if (posted_.empty()) posted_changed_.wait_for(lock, std::chrono::nanoseconds(wait));
      auto now_posted = std::move(posted_);
      posted_.clear();
      lock.unlock();
      for (auto& f : now_posted) f();
      out_.begin_step();
      kick();
      wake_ = out_.wake;
    }
    void post(std::function<void()> f) override {
      std::lock_guard lock(mutex_);
      posted_.push_back(std::move(f));
      posted_changed_.notify_all();
    }

   private:
    void settle() {
      for (bool more = true; more;) {
        more = false;
        for (auto& c : std::exchange(out_.connects, {})) {
          env::Event e;
          e.kind = env::EventKind::link_up;
          e.tag = c.tag;
          e.link = static_cast<env::LinkId>(c.port - 1000);
          machine_.step(now(), e, out_);
          more = true;
        }
        for (auto l : std::exchange(out_.touched(), {})) {
          std::string payload(out_.slot(l).bytes.view());
          out_.slot(l).bytes.clear();
          out_.slot(l).touched = false;
          Writer answers;
          Bytes rest = payload;
          wire::Message m;
          bool damaged = false;
          while (wire::next_message(rest, &m, &damaged)) cluster_.answer(static_cast<NodeId>(l), m, answers);
          if (answers.empty()) continue;
          env::Event e;
          e.kind = env::EventKind::frame;
          e.link = l;
          e.data = answers.view();
          machine_.step(now(), e, out_);
          more = true;
        }
      }
    }
    FakeCluster& cluster_;
    env::Machine& machine_;
    env::Outbox out_;
    Time wake_ = 0;
    std::mutex mutex_;
    std::condition_variable posted_changed_;
    std::vector<std::function<void()>> posted_;
  };

  void answer(NodeId node, const wire::Message& m, Writer& w) {
    switch (static_cast<wire::Type>(m.type)) {
      case wire::Type::hello: {
        wire::Hello h;
        h.kind = wire::PeerKind::data;
        h.node = node;
        auto at = wire::begin_message(w, wire::Type::hello, 0, kControl);
        wire::encode(w, h);
        wire::end_message(w, at);
        break;
      }
      case wire::Type::get_catalog: {
        auto at = wire::begin_message(w, wire::Type::catalog, 0, kControl);
        w.u32(load<std::uint32_t>(m.body.data()));
        w.u64(catalog.version);
        Writer news;
        if (load<std::uint64_t>(m.body.data() + 4) < catalog.version) meta::encode_for_client(news, catalog, nullptr);
        w.u32(static_cast<std::uint32_t>(news.size()));
        w.u32(0);  // all at once
        w.raw(news.view());
        wire::end_message(w, at);
        break;
      }
      case wire::Type::execute:
        execute(m.body, w);
        break;
      case wire::Type::outcome: {
        auto at = wire::begin_message(w, wire::Type::outcome_reply, 0, m.to);
        w.u32(load<std::uint32_t>(m.body.data()));
        w.u8(outcome);
        w.put(Error::ok);
        w.u64(catalog.view);
        w.u64(0);
        wire::end_message(w, at);
        break;
      }
      case wire::Type::lookup:  // the client then reads ranges
      case wire::Type::feed_state: {
        auto at = wire::begin_message(w, wire::Type::call_reply, 0, m.to);
        w.u32(load<std::uint32_t>(m.body.data()));
        w.put(static_cast<wire::Type>(m.type) == wire::Type::lookup ? Error::not_ready : Error::no_feed);
        wire::end_message(w, at);
        break;
      }
      case wire::Type::snapshot:
      case wire::Type::counter:
      case wire::Type::store_epoch:
        answer_call(m, w);
        break;
      case wire::Type::scan:
        next_batch(m.body, w);
        break;
      case wire::Type::range:
        next_range(m.body, w);
        break;
      default:
        break;
    }
  }

  void answer_call(const wire::Message& m, Writer& w) {
    Reader in(m.body);
    const std::uint32_t call = in.u32();
    Writer rest;
    Error error = Error::ok;
    if (static_cast<wire::Type>(m.type) == wire::Type::snapshot) error = answer_snapshot(in, rest);
    if (static_cast<wire::Type>(m.type) == wire::Type::counter) change_counter(in, rest);
    const auto at = wire::begin_message(w, wire::Type::call_reply, 0, m.to);
    w.u32(call);
    w.put(error);
    w.raw(rest.view());
    wire::end_message(w, at);
  }

  Error answer_snapshot(Reader& in, Writer& w) {
    const auto head = in.get<wire::SnapshotCall>();
    if (head.step == wire::SnapshotStep::keep) {
      w.u64(++epoch_);
      w.u64(catalog.view);
    } else if (head.step == wire::SnapshotStep::propose) {
      if (head.argument != catalog.view) return Error::stale_view;
      w.u64(head.snapshot);
    } else if (head.step == wire::SnapshotStep::read) {
      const auto table = static_cast<TableId>(head.argument);
      if (catalog.table(table) == nullptr) return Error::snapshot_table_changed;
      Rows seen = committed(table);
      for (in.u64(); in.left() > 0;) w.bytes32(seen[std::string(in.bytes16())]);
    }
    return Error::ok;
  }

  void change_counter(Reader& in, Writer& w) {
    std::uint64_t& counter = counters_.try_emplace(in.u32(), 1).first->second;
    const auto change = in.get<wire::CounterChange>();
    const std::uint64_t before = std::exchange(counter, change.after(counter));
    w.put(wire::CounterReply{before, counter});
  }

  // So a direct request goes to its coordinator again. The messages without a request number get no answer.
  void decline(const wire::Execute& head, Writer& w) const {
    if (head.request == 0) return;
    wire::ExecuteReply reply{};
    reply.request = head.request;
    reply.view = catalog.view;
    const auto at = wire::begin_message(w, wire::Type::execute_reply, 0, 0);
    w.put(reply);
    wire::end_message(w, at);
  }

  static void restore(const Undo& u, Rows& table) {
    if (u.had)
      table[u.key] = u.image;
    else
      table.erase(u.key);
  }

  void undo(std::vector<Undo>& log, std::uint32_t from_step = 0) {
    for (; !log.empty() && log.back().step >= from_step; log.pop_back()) restore(log.back(), rows[log.back().table]);
  }

  Rows committed(TableId table) {
    Rows seen = rows[table];
    for (const auto& [number, log] : open_) {
      for (auto u = log.rbegin(); u != log.rend(); ++u) {
        if (u->table == table) restore(*u, seen);
      }
    }
    return seen;
  }

  void execute(Bytes body, Writer& w) {
    auto head = load<wire::Execute>(body.data());
    if ((head.reserved & (wire::kDirect | wire::kReport | wire::kGiveUp)) != 0) return decline(head, w);
    if (before_execute) before_execute();
    executes++;
    if (head.flags & wire::kCommit) last_durable = (head.flags & wire::kDurable) != 0;
    body.remove_prefix(sizeof head);
    auto& log = open_[head.number];
    wire::Steps steps;
    if ((head.flags & wire::kWithSteps) != 0)
      steps = load<wire::Steps>(body.data() + wire::first_operations(body, head.operations).size());
    if (steps.undo_from != 0) undo(log, steps.undo_from);
    const std::size_t logged = log.size();
    wire::ExecuteReply reply{};
    reply.request = head.request;
    reply.view = catalog.view;
    reply.state = wire::TxnState::open;
    Writer results;
    if ((head.flags & wire::kBegin) != 0 && (head.flags & wire::kCommit) != 0) one_shots++;
    if (!fail_next.empty()) {
      reply.error = fail_next.front();
      fail_next.pop_front();
      if (reply.error != Error::ok) reply.state = wire::TxnState::aborted;
      if (reply.error == Error::outcome_unknown) reply.state = wire::TxnState::unknown;
    }
    for (int i = 0; i < head.operations && reply.state == wire::TxnState::open; i++) {
      operations++;
      auto op = load<wire::Operation>(body.data());
      std::string key(body.substr(sizeof op, op.key_bytes));
      Bytes payload = body.substr(sizeof op + op.key_bytes, op.payload_bytes);
      body.remove_prefix(sizeof op + op.key_bytes + op.payload_bytes);
      std::string image;
      Error e = one(op, key, payload, log, &image);
      const bool read = op.kind <= wire::Op::read_exclusive;
      results.put(wire::OpResult{e, 0, static_cast<std::uint32_t>(image.size())});
      results.raw(image);
      reply.results++;
      if (e == Error::ok) continue;
      if (reply.error == Error::ok || !read) reply.error = e;
      const bool fails_alone = steps.step != 0 && wire::fails_alone(e);
      if (!read) reply.state = fails_alone ? wire::TxnState::undone : wire::TxnState::aborted;
    }
    for (std::size_t i = logged; i < log.size(); i++) log[i].step = steps.step;
    if ((head.flags & wire::kAbort) != 0) reply.state = wire::TxnState::aborted;
    if (reply.state == wire::TxnState::aborted)
      undo(log);
    else if ((head.flags & wire::kCommit) != 0 && reply.state == wire::TxnState::open)
      reply.state = wire::TxnState::committed;
    if (reply.state != wire::TxnState::open && reply.state != wire::TxnState::undone) open_.erase(head.number);
    auto at = wire::begin_message(w, wire::Type::execute_reply, 0, 0);
    w.put(reply);
    w.raw(results.view());
    wire::end_message(w, at);
  }

  // Replaces the row of a unique index by the row that it names. That counts as a second read.
  Error follow_index_row(TableId hidden, std::string* image) {
    const meta::Table& owner = *catalog.table(catalog.table(hidden)->owner);
    const meta::UniqueIndex& index = *std::ranges::find(owner.unique, hidden, &meta::UniqueIndex::table);
    Writer key;
    const Error e = shapes[owner.id].encode_key(store::primary_key_in(owner, index, shapes[hidden], *image), key);
    if (e != Error::ok) return e;
    operations++;
    *image = rows[owner.id].at(std::string(key.view()));
    return Error::ok;
  }

  Error one(const wire::Operation& op, const std::string& key, Bytes payload, std::vector<Undo>& log,
            std::string* image) {
    if (shapes.count(op.table) == 0 || catalog.table(op.table) == nullptr) return Error::no_such_table;
    Rows& table = rows[op.table];
    auto row = table.find(key);
    const bool there = row != table.end();
    if (op.kind <= wire::Op::read_exclusive) {
      if ((op.flags & wire::kRange) != 0) image->assign(sizeof(std::uint64_t) + 1, '\0');  // a sum, and no rows
      if ((op.flags & (wire::kRange | wire::kUnlock)) != 0) return Error::ok;
      if (!there) return Error::no_such_row;
      *image = row->second;
      return (op.flags & wire::kFollows) != 0 ? follow_index_row(op.table, image) : Error::ok;
    }
    const meta::Table& definition = *catalog.table(TableId{op.table});
    if ((definition.has_insert_rules() || (definition.owner != 0 && definition.purpose != meta::Purpose::side)) &&
        (op.flags & wire::kPlanned) == 0)
      return Error::indexes_not_kept;
    if (op.kind == wire::Op::insert && there) {
      return definition.owner != 0 ? Error::unique_violation : Error::row_exists;
    }
    const bool needs = op.kind == wire::Op::update || op.kind == wire::Op::replace || op.kind == wire::Op::remove;
    if (needs && !there)
      return op.kind == wire::Op::remove && (op.flags & wire::kIfExists) != 0 ? Error::ok : Error::no_such_row;
    std::string next(payload);
    if (op.kind == wire::Op::update) {
      Writer w;
      if (Error e = shapes[op.table].apply_update(row->second, payload, w); e != Error::ok) return e;
      next = std::string(w.view());
    } else if (op.kind != wire::Op::remove && !shapes[op.table].valid_image(payload)) {
      return Error::bad_row_image;
    }
    log.push_back({op.table, key, there, there ? row->second : ""});
    if (op.kind == wire::Op::remove)
      table.erase(row);
    else
      table[key] = next;
    return Error::ok;
  }

  // The rows of a batch, in the form that its request asks for.
  class Answer {
   public:
    // Takes the optional parts off the end of the request.
    Answer(std::uint8_t flags, std::uint8_t cursor_use, const store::RowShape& shape, Bytes* request) {
      if (cursor_use == wire::kInSnapshot) request->remove_suffix(sizeof(View) + sizeof(Epoch));
      if ((flags & wire::kSkipsLocked) != 0) request->remove_suffix(sizeof(wire::SkipLocked));
      Bytes part;
      if ((flags & wire::kWithAggregates) != 0 && wire::take_aggregation(request, &part))
        groups_.emplace(shape, *store::Aggregation::parse(part, shape));
      if ((flags & wire::kWithColumns) != 0 && wire::take_columns(request, &part)) projection_.emplace(shape, part);
    }
    void add(Bytes image) {
      if (groups_) return groups_->add({&image, 1});
      projection_ ? projection_->pack(image, bytes_) : bytes_.bytes32(image);
    }
    Bytes bytes() {  // at the end
      if (groups_) groups_->write(bytes_);
      return bytes_.view();
    }

   private:
    std::optional<store::Projection> projection_;
    std::optional<store::Groups> groups_;
    Writer bytes_;
  };

  // In the order of their hashes, as a fragment does it.
  void next_batch(Bytes body, Writer& w) {
    if (before_scan_batch) before_scan_batch();
    const auto q = load<wire::ScanRequest>(body.data());
    if (q.cursor == 0) scans++;
    wire::ScanBatch b{};
    b.request = q.request;
    b.view = catalog.view;
    b.cursor = store::kScanEnd;
    const meta::Table* t = catalog.table(q.table);
    if (t == nullptr) {
      b.error = Error::no_such_table;
      return put(w, b, {});
    }
    const store::RowShape& shape = shapes[q.table];
    if ((q.flags & wire::kScanSummary) != 0) {
      scans--;
      b.rows = 1;
      Writer summary;
      summary.u32(10);
      summary.u64(rows[q.table].size() / 2);
      summary.u16(0);
      return put(w, b, summary.view());
    }
    Answer answer(q.flags, q.cursor_use, shape, &body);
    auto filter = store::Filter::parse(body.substr(sizeof q), shape);
    const Rows seen = (q.flags & wire::kScanUncommitted) != 0 ? rows[q.table] : committed(q.table);
    if (!filter) b.error = filter.error();
    std::multimap<std::uint32_t, Bytes> there;
    for (const auto& [key, image] : seen) {
      const std::uint64_t hash = shape.hash(key);
      const bool here = t->distribution.map[meta::bucket_of(hash)] == q.fragment;
      if (here && !store::scan_has_passed(q.cursor, meta::index_hash(hash)))
        there.emplace(meta::index_hash(hash), image);
    }
    std::uint32_t last = 0;
    for (const auto& [hash, image] : there) {
      if (b.rows >= 100 && hash != last) {
        b.cursor = std::uint64_t{last} + 1;
        break;
      }
      last = hash;
      b.scanned++;
      if (!filter || !filter->matches(image)) continue;
      b.rows++;
      if ((q.flags & wire::kScanCountOnly) == 0) answer.add(image);
    }
    put(w, b, answer.bytes());
  }

  // In the order of an index.
  void next_range(Bytes body, Writer& w) {
    const auto q = load<wire::RangeRequest>(body.data());
    ranges++;
    wire::RangeBatch b{q.request, Error::ok, 0, 0, 0, catalog.view};
    const meta::Table* t = catalog.table(TableId{q.table});
    const meta::OrderedIndex* index = t == nullptr ? nullptr : t->ordered_index(q.index);
    Writer place;
    std::string images;
    if (index == nullptr) {
      b.error = Error::no_such_index;
    } else {
      const store::RowShape& shape = shapes[q.table];
      const store::SortOrder order(*index, shape);
      Answer answer(q.flags, q.cursor_use, shape, &body);
      const Rows seen = committed(q.table);
      const Bytes rest = body.substr(sizeof q);
      auto filter = store::Filter::parse(rest.substr(0, q.filter_bytes), shape);
      const store::SortPlace first{rest.substr(q.filter_bytes, q.first_bytes),
                                   (q.flags & wire::kRangeBehindFirst) != 0};
      const store::SortPlace last{rest.substr(q.filter_bytes + q.first_bytes), (q.flags & wire::kRangeBehindLast) != 0};
      std::map<std::string, Bytes> there;
      store::SortBuffer buffer;
      for (const auto& [key, image] : seen) {
        if (t->distribution.map[meta::bucket_of(shape.hash(key))] != q.fragment) continue;
        const Bytes sort_key = order.sort_key(image, buffer);
        if (!first.follows(sort_key) && last.follows(sort_key)) there.emplace(sort_key, image);
      }
      while (!there.empty() && (q.batch_rows == 0 || b.rows < q.batch_rows)) {
        const auto next = (q.flags & wire::kRangeDescending) != 0 ? std::prev(there.end()) : there.begin();
        place.clear();
        place.raw(next->first);
        b.scanned++;
        if (filter->matches(next->second)) {
          answer.add(next->second);
          b.rows++;
        }
        there.erase(next);
      }
      if (there.empty()) place.clear();
      images = answer.bytes();
    }
    range_rows += b.rows;
    b.place_bytes = static_cast<std::uint16_t>(place.size());
    const auto at = wire::begin_message(w, wire::Type::range_batch, 0, 0);
    w.put(b);
    w.raw(place.view());
    w.raw(images);
    wire::end_message(w, at);
  }

  static void put(Writer& w, const wire::ScanBatch& b, Bytes images) {
    auto at = wire::begin_message(w, wire::Type::scan_batch, 0, 0);
    w.put(b);
    w.raw(images);
    wire::end_message(w, at);
  }

  std::map<std::uint64_t, std::vector<Undo>> open_;
  std::map<TableId, std::uint64_t> counters_;  // by side table
  Epoch epoch_ = 1;
};

}  // namespace ndb::tests
