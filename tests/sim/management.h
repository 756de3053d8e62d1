// Somebody who makes node groups, spreads tables and gives other orders while a workload runs.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "alteration.h"
#include "base/text.h"
#include "meta/members.h"

namespace ndb::simtest {

// Gives one order after the other, drawn from what the workload is about.
class Management {
 public:
  enum class Kind : std::uint8_t { move, ddl, drain, index };
  Management(ClusterRun& run, Kind kind, std::vector<std::string> tables = {"t"})
      : run_(run), kind_(kind), prng_(run.prng.next()), tables_(std::move(tables)) {}
  std::uint64_t accepted = 0, refused = 0;

  void begin() { later(static_cast<Time>(prng_.below(1500)) * kMillisecond); }
  void end() { stopped_ = true; }
  bool busy() const { return busy_; }

 private:
  void later(Time t) {
    run_.world.after(t, [this] { next(); });
  }
  void next() {
    if (stopped_) return;
    sim::Order o = draw();
    busy_ = true;
    o.done = [this](const text::Answer& r) {
      busy_ = false;
      (r.ok() ? accepted : refused)++;
      run_.world.remark("answer: " + r.value("result") + " " + r.value("text"));
      later(static_cast<Time>(prng_.below(kind_ == Kind::ddl ? 400 : 800)) * kMillisecond + 10 * kMillisecond);
    };
    run_.world.remark("order: " + o.command + (o.keys.empty() ? "" : " " + o.keys[0].first + "=" + o.keys[0].second));
    run_.cluster.op().order(std::move(o));
  }
  sim::Order order(std::string command, std::vector<std::pair<std::string, std::string>> keys, std::string bulk = {}) {
    sim::Order o;
    o.command = std::move(command);
    o.keys = std::move(keys);
    o.bulk = std::move(bulk);
    return o;
  }
  sim::Order draw() {
    switch (kind_) {
      case Kind::move:
      case Kind::drain:
        return draw_move();
      case Kind::ddl:
        return prng_.chance(0.3) ? draw_move() : draw_schema();
      case Kind::index:
        return prng_.chance(0.4) ? draw_move() : draw_alteration();
    }
    return {};
  }
  sim::Order draw_move() {
    auto c = run_.cluster.newest();
    std::string free;
    std::uint32_t n = 0;
    for (const auto& [id, node] : c->nodes) {
      bool takes = node.type == meta::NodeType::data && node.group == kNoGroup &&
                   node.state == meta::NodeState::in_sync && n < wanted_replicas(*c);
      if (!takes) continue;
      free += (n++ ? " " : "") + std::to_string(id);
    }
    if (n == wanted_replicas(*c) && prng_.chance(0.7)) return order("ndb create nodegroup", {{"nodes", free}});
    if (c->running_job() && prng_.chance(0.15)) return order("ndb cancel reorg", {{"job", "0"}});
    GroupId last = c->groups.empty() ? 0 : c->groups.rbegin()->first;
    if (kind_ == Kind::drain && c->groups.size() > 1 && prng_.chance(0.5)) {
      if (prng_.chance(0.4)) return order("ndb drop nodegroup", {{"group", std::to_string(last)}});
      return order("ndb start reorg", {{"table", table()}, {"drain", std::to_string(last)}});
    }
    const std::string resume = prng_.chance(0.5) ? "1" : "0";
    if (prng_.chance(0.3)) return order("ndb start reorg", {{"all", "1"}, {"resume_on_failure", resume}});
    return order("ndb start reorg", {{"table", table()}, {"resume_on_failure", resume}});
  }
  const std::string& table() { return tables_[tables_.size() == 1 ? 0 : prng_.below(tables_.size())]; }
  sim::Order draw_schema() {
    std::string name = "u" + std::to_string(prng_.below(4));
    if (prng_.chance(0.5)) {
      if (run_.cluster.newest()->databases.empty()) return order("ndb create database", {{"database", "d"}});
      if (prng_.chance(0.25)) return order("ndb drop database", {{"database", "d"}});
      if (prng_.chance(0.15)) return order("ndb drop table", {{"name", "d." + name}});
      return order("ndb create table", {}, in_database("d", TestTable::definition("d." + name)));
    }
    if (prng_.chance(0.6)) return order("ndb create table", {}, TestTable::definition(name));
    return order("ndb drop table", {{"name", name}});
  }

  // Local and global indexes i0 to i3 over any columns, and columns c0 to c2: some rows are older than those.
  sim::Order draw_alteration() {
    const auto alter = [&](const std::string& change) {
      return order("ndb alter table", {{"name", table()}}, "{\"change\":" + change + "}");
    };
    const std::string index = "i" + std::to_string(prng_.below(4));
    const auto c = run_.cluster.newest();
    const meta::Table* now = c->table(table());
    const bool has_index = now != nullptr && !now->ordered.empty();
    if (c->feature_level < meta::kNewestLevel) return order("ndb upgrade", {});
    if (has_index && now->ties == meta::Ties::by_hash) return alter("\"convert indexes\"");
    if (has_index && prng_.chance(0.4)) {
      meta::Table t = *now;
      t.ordered[prng_.below(t.ordered.size())].global ^= true;
      return order("ndb redefine table", {{"based_on", hex(fingerprint(*now))}}, definition_json(t));
    }
    if (prng_.chance(0.3)) return alter("\"drop index\", \"name\":\"" + index + "\"");
    if (prng_.chance(0.2)) {
      const std::string column = "c" + std::to_string(prng_.below(3));
      return alter("\"add column\", \"column\":{\"name\":\"" + column + "\", \"type\":\"ubigint\", " +
                   (column == "c1" ? "\"nullable\":false, \"default\":\"7\", \"old_rows\":\"BwAAAAAAAAA=\"}"
                                   : "\"nullable\":true}"));
    }
    static const char* const columns[] = {"value", "value", "value", "id", "c0", "c1", "c2"};
    const std::size_t first = prng_.below(std::size(columns)), second = prng_.below(std::size(columns));
    std::string parts;
    if (run_.table.has_names() && prng_.chance(0.5))
      parts = "{\"name\":\"name\", \"prefix\":" + std::to_string(prng_.below(5)) + "}";
    for (const char* column : {columns[first], columns[second]}) {
      if (!parts.empty() && (column == columns[first] || prng_.chance(0.5))) continue;
      parts += (parts.empty() ? "" : ", ") + std::string("{\"name\":\"") + column +
               "\", \"descending\":" + (prng_.chance(0.4) ? "true}" : "false}");
    }
    return alter("\"add index\", \"index\":{\"name\":\"" + index + "\", \"columns\":[" + parts + "]}");
  }

  ClusterRun& run_;
  Kind kind_;
  Prng prng_;
  std::vector<std::string> tables_;
  bool stopped_ = false, busy_ = false;
};

// One node group, and nodes for one or two more.
inline sim::ClusterSettings growing_cluster(std::uint64_t seed) {
  Prng prng(seed ^ 0x6d6f7665u);
  sim::ClusterSettings s = sim::ClusterSettings::draw(prng);
  s.groups = 1;
  s.spares = prng.chance(0.8) ? s.replicas : 2 * s.replicas;
  return s;
}

}  // namespace ndb::simtest
