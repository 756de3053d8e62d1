#include "cluster_run.h"

#include <optional>

#include "base/text.h"
#include "scanner.h"
#include "storage_changes.h"
#include "text/table.h"

namespace ndb::simtest {

std::string TestTable::definition(const std::string& name, bool unique) {
  return "{\"name\":\"" + name +
         "\", \"columns\":[{\"name\":\"id\", \"type\":\"ubigint\", \"nullable\":false},"
         "{\"name\":\"value\", \"type\":\"ubigint\", \"nullable\":" +
         (unique ? "true" : "false") +
         "},"
         "{\"name\":\"data\", \"type\":\"varbinary\", \"length\":8000, \"nullable\":false}],"
         "\"primary_key\":[\"id\"]" +
         (unique ? ", \"unique\":[{\"columns\":[\"value\"]}]}" : "}");
}

std::string TestTable::definition_with_names(const std::string& name, bool unique, Prng& prng) {
  meta::Table t = text::parse_table(definition(name, unique))->table;
  const auto collation = static_cast<meta::Collation>(
      prng.between(1, static_cast<std::uint64_t>(meta::Collation::latin1_general_cs)));  // those of level 9
  const std::uint32_t longest = (limits::kIndexBytesMax - 8) / bytes_per_character(charset_of(collation));
  t.columns.push_back({.name = "name", .type = meta::Type::varchar, .nullable = false});
  set_collation(&t.columns.back(), collation, prng.chance(0.3) ? longest : 20);
  t.primary_key.push_back(kName);
  if (prng.chance(0.3)) t.distribution_key = {kName};
  if (unique) t.unique.push_back({"name", {kName}, 0, {12}});
  text::Json j;
  text::write_definition(j.object().member("name", t.name), t);
  return j.end_object().text();
}

std::string TestTable::name(std::uint64_t id) const {
  const meta::Column& c = shape_.column(kName).column;
  if (c.collation == meta::Collation::none) return fmt::format("customer {}", id % kCustomers);
  const bool any_case = std::string_view(name_of(c.collation)).ends_with("_ci");
  const bool any_accent = any_case && charset_of(c.collation) >= meta::Charset::utf8mb3;
  std::string name = any_accent && spelling_.chance(0.3) ? "\u00c9" : any_case && spelling_.chance(0.5) ? "E" : "e";
  name += fmt::format("{:<11}", id);
  if (id % 16 == 0) name.append(c.characters - 14, any_case && spelling_.chance(0.5) ? 'X' : 'x');
  return name.append(spelling_.below(3), ' ');
}

bool TestTable::find(const meta::Catalog& c, const std::string& name) {
  const meta::Table* t = c.table(name);
  if (!t) return false;
  auto shape = store::RowShape::make(*t);
  if (!shape) return false;
  shape_ = *shape;
  id_ = t->id;
  return true;
}

std::string TestTable::key(std::uint64_t id) const {
  Writer w;
  const std::string spelled = has_names() ? name(id) : "";
  std::vector v = {store::Value::of_uint(id)};
  if (has_names()) v.push_back(store::Value::of_bytes(spelled));
  NDB_CHECK(shape_.encode_key(v, w) == Error::ok);
  return std::string(w.view());
}

std::string TestTable::image(std::uint64_t id, std::uint64_t value, Bytes data) const {
  Writer w;
  const bool null = value == 0 && shape_.column(1).column.nullable;
  const std::string spelled = has_names() ? name(id) : "";
  std::vector v = {store::Value::of_uint(id), null ? store::Value::null() : store::Value::of_uint(value),
                   store::Value::of_bytes(data)};
  if (has_names()) v.push_back(store::Value::of_bytes(spelled));
  NDB_CHECK(shape_.encode(v, w) == Error::ok);
  return std::string(w.view());
}

std::string TestTable::patch(std::uint64_t value) const {
  Writer w;
  NDB_CHECK(shape_.encode_patch(1, value == 0 ? store::Value::null() : store::Value::of_uint(value), w) == Error::ok);
  return std::string(w.view());
}

void TestTable::add(client::ClientMachine& m, client::Handle h, wire::Op op, std::uint64_t id) const {
  std::string k = key(id);
  m.add(h, op, id_, hash(k), k);
}

void TestTable::put(client::ClientMachine& m, client::Handle h, wire::Op op, std::uint64_t id, std::uint64_t value,
                    Bytes data) const {
  std::string k = key(id);
  m.add(h, op, id_, hash(k), k, image(id, value, data));
}

namespace {
sim::ClusterSettings drawn(std::uint64_t seed) {
  Prng prng(seed ^ 0x73657474696e67u);
  return sim::ClusterSettings::draw(prng);
}

sim::ClusterSettings sized(sim::ClusterSettings s, std::uint64_t seed) {
  if (ReplicaChanger::drawn_for(seed)) s.spares++;
  if (data_nodes_wanted >= s.spares + s.replicas) s.groups = (data_nodes_wanted - s.spares) / s.replicas;
  if (disk_tables_wanted) s.disk_tables = true;
  return s;
}

}  // namespace

Time Scanner::act(Time now, client::ClientMachine& m) {
  if (done || !m.catalog() || !m.catalog()->table(table_.id())) return done ? kNever : now + 10 * kMillisecond;
  if (scan_ == client::kNoScan) {
    rows.clear();
    doubled.clear();
    client::ScanOptions o;
    scan_ = m.scans().open(table_.id(), o);
    if (scan_ == client::kNoScan) return now + 10 * kMillisecond;
  }
  Bytes bytes;
  std::uint32_t count = 0;
  while (m.scans().batch(scan_, &bytes, &count)) {
    Reader r(bytes);
    for (std::uint32_t i = 0; i < count; i++) {
      Bytes image = r.bytes32();
      std::uint64_t id = table_.id_of(image);
      if (!rows.emplace(id, std::string(image)).second) doubled = "row " + std::to_string(id) + " twice in one scan";
    }
    m.scans().drop(scan_);
  }
  client::ScanState s = m.scans().state(scan_);
  if (s == client::ScanState::finished) {
    m.scans().close(scan_);
    done = true;
    return kNever;
  }
  if (s == client::ScanState::failed) {
    m.scans().close(scan_);
    scan_ = client::kNoScan;
  }
  return now + 5 * kMillisecond;
}

ClusterRun::ClusterRun(std::uint64_t seed) : ClusterRun(seed, drawn(seed)) {}

ClusterRun::ClusterRun(std::uint64_t seed, const sim::ClusterSettings& settings)
    : world(seed), prng(seed), cluster(world, seed, sized(settings, seed)) {
  set_current_world(&world);
}

// A disk may be full for a while just when its first data file is made, and a workload's first rows would be refused.
static bool lacks_data_file(sim::Cluster& cluster) {
  for (NodeId id = 1; id <= cluster.data_nodes(); id++) {
    const node::Node* node = cluster.data_node(id);
    for (std::size_t w = 0; node != nullptr && w < node->workers(); w++) {
      for (const auto& file : node->worker(w).disk_data().report().files) {
        if (file.state != wire::DiskReport::FileState::ready) return true;
      }
    }
  }
  return false;
}

bool ClusterRun::begin(bool unique) {
  if (!cluster.start(kStartLimit) || !create_table("t", unique)) return false;
  if (!cluster.settings().disk_tables) return true;
  world.run_for(100 * kMillisecond);
  return world.run_until([this] { return !lacks_data_file(cluster); }, kStartLimit) || !world.failed();
}

text::Answer ClusterRun::ask(sim::Order o) {
  std::optional<text::Answer> reply;
  const std::string command = o.command;
  o.done = [&](const text::Answer& r) { reply = r; };
  cluster.op().order(std::move(o));
  if (!world.run_until([&] { return reply.has_value(); }, kStartLimit)) world.fail("no answer to '" + command + "'");
  return reply.value_or(text::Answer());
}

text::Answer ClusterRun::ask(std::string command, std::vector<std::pair<std::string, std::string>> keys,
                             std::string bulk) {
  const bool changes = command != "ndb get config" && command != "ndb set live" && command != "ndb stop node" &&
                       command != "ndb restart node";  // the catalog
  return ask({std::move(command), std::move(keys), std::move(bulk), changes, {}, {}});
}

bool ClusterRun::create_table(const std::string& name, bool unique) {
  Prng names(world.seed() ^ 0x6e616d6573u);
  std::string definition = draws_names && names.chance(0.3) ? TestTable::definition_with_names(name, unique, names)
                                                            : TestTable::definition(name, unique);
  if (cluster.settings().disk_tables) definition.insert(1, "\"on_disk\":true, ");
  if (cluster.settings().disk_tables && indexes_value) {
    meta::Table t = text::parse_table(definition)->table;
    t.columns[1].storage = meta::Storage::memory;
    definition = definition_json(t);
  }
  if (orders_value) {
    meta::Table t = text::parse_table(definition)->table;
    t.ordered.push_back({"by_value", {{1}}});
    definition = definition_json(t);
  }
  const text::Answer r = ask("ndb create table", {}, std::move(definition));
  if (world.failed()) return false;
  if (!r.ok()) world.fail("create table: " + r.value("result"));
  if (!table.find(*cluster.newest(), name)) world.fail("the table is not in the catalog");
  return !world.failed();
}

void ClusterRun::faults(Time lasts, const sim::NemesisOptions& options) {
  if (world.failed()) return;
  nemesis = std::make_unique<sim::Nemesis>(world, world.seed(), options);
  nemesis->begin();
  if (ReplicaChanger::drawn_for(world.seed())) changer.begin();
  if (cluster.settings().disk_tables && world.seed() % 2 == 0) change_storage(*this, world.seed(), !redefines_table);
  world.run_for(lasts);
}

void ClusterRun::change_leases(std::uint64_t seed) {
  if (quiet || world.failed()) return;
  Prng p(seed);
  static const char* const intervals_ms[] = {"50", "100", "200", "400", "600", ""};  // leases of 0.2 to 2.4 s
  sim::Order o;
  o.command = "ndb set live";
  o.keys = {{"nodes", "all"}, {"name", "HeartbeatIntervalDbDb"}};
  if (const char* ms = intervals_ms[p.below(6)]; *ms != 0) o.keys.emplace_back("value", ms);
  o.changes = false;
  const Time next = static_cast<Time>(p.chance(0.5) ? p.between(20, 300) : p.between(300, 4000)) * kMillisecond;
  o.done = [this, next, again = p.next()](const text::Answer&) {
    world.after(next, [this, again] { change_leases(again); });
  };
  cluster.op().order(std::move(o));
}

void ClusterRun::calm(const std::function<bool()>& idle) {
  if (nemesis) nemesis->calm();
  changer.end();
  if (world.failed()) return;
  quiet = true;
  if (!world.run_until([&] { return !changer.busy() && idle(); }, kRecoveryLimit))
    world.fail("something still waits for an answer after a minute of calm: " + cluster.describe());
  if (world.failed()) return;
  cluster.await_health(kRecoveryLimit);
  world.run_for(kSecond);  // the last commit points travel
  if (cluster.settings().disk_tables && !world.failed()) damage_data_files();
}

// Of one node whose peers have its rows, so that the checks which follow read through repairs.
void ClusterRun::damage_data_files() {
  const sim::ClusterSettings& s = cluster.settings();
  if (s.diskless) return;
  const auto c = cluster.newest();
  const meta::Group* group = c->group(c->node(1)->group);
  for (NodeId id = 1; id <= cluster.data_nodes(); id++) {
    for (WorkerId w = 0; w < cluster.workers_of(id); w++) cluster.data_files(id, w).set_read_faults(0);
  }
  if (group == nullptr || group->members.size() < 2 || c->running_job() != nullptr || world.seed() % 3 != 0) return;
  Prng where(world.seed());
  for (WorkerId w = 0; w < cluster.workers_of(1); w++) cluster.data_files(1, w).damage(where, 0.2);
}

std::map<std::uint64_t, std::string> ClusterRun::scan_all(const TestTable& t) {
  if (world.failed()) return {};
  Scanner scanner(t);
  sim::ProcessId p = cluster.add_client(scanner, kClientLimit);
  world.start(p);
  if (!world.run_until([&] { return scanner.done; }, kRecoveryLimit)) world.fail("a scan does not end in the quiet");
  if (!scanner.doubled.empty()) world.fail(scanner.doubled);
  world.kill(p, false);
  return scanner.rows;
}

Verdict ClusterRun::verdict(const std::string& note) {
  const sim::ClusterSettings& s = cluster.settings();
  const std::string shape = std::to_string(s.replicas) + " replicas, " + std::to_string(s.workers) + " workers, " +
                            std::to_string(s.management) + " servers, " +
                            (s.diskless      ? "diskless"
                             : s.disk_tables ? "disk tables"
                                             : "disks");
  Verdict v = verdict_of(world, shape + ", " + std::to_string(s.groups) + " groups, " +
                                    std::to_string(changer.changes()) + " changes of replicas; " + note + "; " +
                                    (nemesis ? nemesis->profile() : std::string("no faults")));
  v.shape = shape;
  return v;
}

Time draw_length(Prng& prng) { return static_cast<Time>(prng.between(2000, 10000)) * kMillisecond; }

}  // namespace ndb::simtest
