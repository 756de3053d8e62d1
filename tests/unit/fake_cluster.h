// A cluster that is a map in memory, behind client::Host: for tests of the blocking API and of what stands on it. It
// speaks the real messages. Isolation is not its subject: transactions change the map at once and undo on abort.
#pragma once
#include <condition_variable>
#include <deque>
#include <functional>
#include <chrono>
#include <map>
#include <mutex>

#include "client/cluster.h"
#include "meta/command.h"
#include "store/filter.h"
#include "store/projection.h"
#include "engine/index.h"
#include "wire/columns.h"

namespace ndb::tests {

class FakeCluster {
 public:
  using Rows = std::map<std::string, std::string>;  // key -> image

  FakeCluster() {
    catalog.version = catalog.view = 10;
    catalog.cluster_id = 77;
    catalog.name = "MC";
    catalog.started = true;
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

  void undo(std::vector<Undo>& log) {
    for (auto u = log.rbegin(); u != log.rend(); ++u) {
      if (u->had)
        rows[u->table][u->key] = u->image;
      else
        rows[u->table].erase(u->key);
    }
    log.clear();
  }

  void execute(Bytes body, Writer& w) {
    if (before_execute) before_execute();
    executes++;
    auto head = load<wire::Execute>(body.data());
    if (head.flags & wire::kCommit) last_durable = (head.flags & wire::kDurable) != 0;
    body.remove_prefix(sizeof head);
    auto& log = open_[head.number];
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
      if (e != Error::ok && reply.error == Error::ok) reply.error = e;
      if (e != Error::ok && !read) reply.state = wire::TxnState::aborted;
    }
    if ((head.flags & wire::kAbort) != 0) reply.state = wire::TxnState::aborted;
    if (reply.state == wire::TxnState::aborted)
      undo(log);
    else if ((head.flags & wire::kCommit) != 0 && reply.state == wire::TxnState::open)
      reply.state = wire::TxnState::committed;
    if (reply.state != wire::TxnState::open) open_.erase(head.number);
    auto at = wire::begin_message(w, wire::Type::execute_reply, 0, 0);
    w.put(reply);
    w.raw(results.view());
    wire::end_message(w, at);
  }

  Error one(const wire::Operation& op, const std::string& key, Bytes payload, std::vector<Undo>& log,
            std::string* image) {
    if (shapes.count(op.table) == 0 || catalog.table(op.table) == nullptr) return Error::no_such_table;
    Rows& table = rows[op.table];
    auto row = table.find(key);
    const bool there = row != table.end();
    if (op.kind <= wire::Op::read_exclusive) {
      if (!there) return Error::no_such_row;
      *image = row->second;
      return Error::ok;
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

  // Takes the columns off the end of a request.
  static std::optional<store::Projection> projection_of(std::uint8_t flags, const store::RowShape& shape, Bytes* body) {
    Bytes bits;
    if ((flags & wire::kWithColumns) == 0 || !wire::take_columns(body, &bits)) return {};
    return store::Projection(shape, bits);
  }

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
    const auto projection = projection_of(q.flags, shape, &body);
    auto filter = store::Filter::parse(body.substr(sizeof q), shape);
    if (!filter) b.error = filter.error();
    std::multimap<std::uint32_t, Bytes> there;
    for (const auto& [key, image] : rows[q.table]) {
      const std::uint64_t hash = shape.hash(key);
      const bool here = t->distribution.map[meta::bucket_of(hash)] == q.fragment;
      if (here && !store::scan_has_passed(q.cursor, meta::index_hash(hash)))
        there.emplace(meta::index_hash(hash), image);
    }
    Writer images;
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
      if ((q.flags & wire::kScanCountOnly) == 0) projection ? projection->pack(image, images) : images.bytes32(image);
    }
    put(w, b, images.view());
  }

  // In the order of an index.
  void next_range(Bytes body, Writer& w) {
    const auto q = load<wire::RangeRequest>(body.data());
    ranges++;
    wire::RangeBatch b{q.request, Error::ok, 0, 0, 0, catalog.view};
    const meta::Table* t = catalog.table(TableId{q.table});
    const meta::OrderedIndex* index = t == nullptr ? nullptr : t->ordered_index(q.index);
    Writer place, images;
    if (index == nullptr) {
      b.error = Error::no_such_index;
    } else {
      const store::RowShape& shape = shapes[q.table];
      const store::SortOrder order(*index, shape);
      const auto projection = projection_of(q.flags, shape, &body);
      const Bytes rest = body.substr(sizeof q);
      auto filter = store::Filter::parse(rest.substr(0, q.filter_bytes), shape);
      const store::SortPlace first{rest.substr(q.filter_bytes, q.first_bytes),
                                   (q.flags & wire::kRangeBehindFirst) != 0};
      const store::SortPlace last{rest.substr(q.filter_bytes + q.first_bytes), (q.flags & wire::kRangeBehindLast) != 0};
      std::map<std::string, Bytes> there;
      store::SortBuffer buffer;
      for (const auto& [key, image] : rows[q.table]) {
        if (t->distribution.map[meta::bucket_of(shape.hash(key))] != q.fragment) continue;
        const Bytes sort_key = order.sort_key(image, buffer);
        if (!first.follows(sort_key) && last.follows(sort_key)) there.emplace(sort_key, image);
      }
      while (!there.empty() && b.rows < q.batch_rows) {
        const auto next = (q.flags & wire::kRangeDescending) != 0 ? std::prev(there.end()) : there.begin();
        place.clear();
        place.raw(next->first);
        b.scanned++;
        if (filter->matches(next->second)) {
          projection ? projection->pack(next->second, images) : images.bytes32(next->second);
          b.rows++;
        }
        there.erase(next);
      }
      if (there.empty()) place.clear();
    }
    range_rows += b.rows;
    b.place_bytes = static_cast<std::uint16_t>(place.size());
    const auto at = wire::begin_message(w, wire::Type::range_batch, 0, 0);
    w.put(b);
    w.raw(place.view());
    w.raw(images.view());
    wire::end_message(w, at);
  }

  static void put(Writer& w, const wire::ScanBatch& b, Bytes images) {
    auto at = wire::begin_message(w, wire::Type::scan_batch, 0, 0);
    w.put(b);
    w.raw(images);
    wire::end_message(w, at);
  }

  std::map<std::uint64_t, std::vector<Undo>> open_;
};

}  // namespace ndb::tests
