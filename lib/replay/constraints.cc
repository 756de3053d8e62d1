#include "replay/constraints.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.h"
#include "client/retry.h"
#include "client/constraints/table_rules.h"

namespace ndb::restore {

namespace {

constexpr std::size_t kChildrenTogether = 1024;
constexpr Time kTestPatience = 600 * kSecond;  // each attempt scans a whole table

// One foreign key of the table that is being scanned.
struct ParentLookup {
  const client::Reference* reference = nullptr;
  client::Table keyed;                          // the parent, or its unique index
  std::multimap<std::string, std::string> due;  // key in `keyed` -> key of a child; empty: no parent can have it
  std::set<std::string> values{};               // of all parents, if they are not unique
};

// One pass over one table.
class TableTest {
 public:
  TableTest(client::Cluster& cluster, const client::TableRules& rules, std::size_t named, Violations* found)
      : cluster_(cluster), rules_(rules), named_(named), found_(*found) {}

  // `own`: with its checks and all its foreign keys. Otherwise with the keys that refer to `parents`.
  Failure run(bool own, const std::set<TableId>& parents) {
    const auto table = open(rules_.table.name, rules_.table.id);
    if (!table) return table.failure();
    table_ = *table;
    for (const client::Reference& r : rules_.parents) {
      if (r.pending || r.key->unchecked || !(own || parents.contains(r.parent))) continue;
      const auto keyed = open(r.key->parent, r.keyed != 0 ? r.keyed : r.parent);
      if (!keyed) return keyed.failure();
      lookups_.push_back({&r, *keyed, {}});
      if (Failure f = r.keyed == 0 ? read_values(lookups_.back()) : Failure{}) return f;
    }
    const bool checks = own && !rules_.table.checks.empty();
    return checks || !lookups_.empty() ? scan(checks) : Failure{};
  }

 private:
  // The table of this name, or its unique index, that has this id.
  Result<client::Table> open(const std::string& name, TableId id) {
    auto table = cluster_.known_table(name);
    if (!table || table->id() == id) return table;
    for (const client::Table& index : table->unique()) {
      if (index.id() == id) return index;
    }
    return Failure{Error::no_such_table, "table '" + name + "' was altered meanwhile"};
  }

  Failure read_values(ParentLookup& lookup) {
    const client::Reference& r = *lookup.reference;
    auto rows = cluster_.scan(lookup.keyed);
    for (Bytes image;;) {
      const auto more = rows ? rows->next(&image) : rows.failure();
      if (!more || !*more) return more.failure();
      if (const auto name = r.target(lookup.keyed.shape(), image, r.parent_columns))
        lookup.values.insert(r.keyed_shape.identity(name->key));
    }
  }

  Failure scan(bool checks) {
    auto rows = cluster_.scan(table_);
    for (Bytes image;;) {
      const auto more = rows ? rows->next(&image) : rows.failure();
      if (!more) return more.failure();
      for (ParentLookup& lookup : lookups_) {
        if (*more) enqueue(lookup, image);
        if (Failure f = !*more || lookup.due.size() >= kChildrenTogether ? look_up(lookup) : Failure{}) return f;
      }
      if (!*more) return {};
      if (const Failure f = checks ? rules_.check(image) : Failure{}) report(rules_.name_of(image).key, f);
    }
  }

  std::optional<client::RowName> parent_of(const ParentLookup& lookup, Bytes image) const {
    return lookup.reference->parent_of(rules_.shape, image);
  }

  void enqueue(ParentLookup& lookup, Bytes image) const {
    if (auto parent = parent_of(lookup, image)) lookup.due.emplace(std::move(parent->key), rules_.name_of(image).key);
  }

  Failure look_up(ParentLookup& lookup) {
    std::vector<std::string> parents, suspects;
    for (const auto& [parent, child] : lookup.due) {
      if (!parent.empty() && (parents.empty() || parents.back() != parent)) parents.push_back(parent);
    }
    std::set<std::string> present;
    Failure f = cluster_.run(
        [&](client::Transaction& x) { return read_present(x, wire::Op::read, lookup, parents, &present); });
    for (const auto& [parent, child] : std::exchange(lookup.due, {})) {
      if (!present.contains(parent)) suspects.push_back(child);
    }
    std::vector<std::string> orphans;
    if (!f && !suspects.empty())
      f = cluster_.run([&](client::Transaction& x) { return confirm(x, lookup, suspects, &orphans); });
    if (f) return f;
    const meta::ForeignKey& key = *lookup.reference->key;
    for (const std::string& child : orphans)
      report(child,
             {Error::no_parent_row, fmt::format("foreign key '{}': table '{}' has no such row", key.name, key.parent)});
    return {};
  }

  static Failure read_present(client::Transaction& x, wire::Op read, const ParentLookup& lookup,
                              const std::vector<std::string>& keys, std::set<std::string>* present) {
    present->clear();
    if (lookup.reference->keyed == 0) {
      for (const std::string& key : keys) {
        if (lookup.values.contains(lookup.reference->keyed_shape.identity(key))) present->insert(key);
      }
      return {};
    }
    for (const std::string& key : keys) {
      if (Failure f = x.add(read, lookup.keyed, key)) return f;
    }
    std::size_t next = 0;
    return keys.empty() ? Failure{} : x.execute([&](Error e, Bytes) {
      if (e == Error::ok) present->insert(keys[next]);
      next++;
    });
  }

  // While a child is locked, no writer can take its parent away. The lock of the parent waits for the rest of a commit
  // that has written both.
  Failure confirm(client::Transaction& x, const ParentLookup& lookup, const std::vector<std::string>& suspects,
                  std::vector<std::string>* orphans) const {
    for (const std::string& key : suspects) {
      if (Failure f = x.add(wire::Op::read_shared, table_, key)) return f;
    }
    std::vector<std::pair<std::string, std::string>> children;  // with the keys of their parents
    std::vector<std::string> parents;
    Failure f = x.execute([&](Error e, Bytes image) {
      const auto parent = e == Error::ok ? parent_of(lookup, image) : std::nullopt;
      if (parent) children.emplace_back(rules_.name_of(image).key, parent->key);
      if (parent && !parent->key.empty()) parents.push_back(parent->key);
    });
    std::set<std::string> present;
    if (!f) f = read_present(x, wire::Op::read_shared, lookup, parents, &present);
    orphans->clear();
    for (const auto& [child, parent] : children) {
      if (!present.contains(parent)) orphans->push_back(child);
    }
    return f;
  }

  void report(Bytes key, const Failure& why) {
    found_.count++;
    if (found_.first.size() >= named_) return;
    found_.first.push_back(
        {why.error, fmt::format("table '{}', row {}: {}", rules_.table.name, rules_.key_text(key), why.sentence())});
  }

  client::Cluster& cluster_;
  const client::TableRules& rules_;
  const std::size_t named_;
  Violations& found_;
  client::Table table_;
  std::vector<ParentLookup> lookups_;
};

}  // namespace

Result<Violations> find_violations(client::Cluster& cluster, const std::vector<std::string>& tables,
                                   std::size_t named) {
  cluster.refresh();
  client::Rules rules(cluster.catalog());
  std::set<TableId> given, tested;
  for (const std::string& name : tables) {
    const meta::Table* t = rules.catalog().table(name);
    if (t == nullptr) continue;
    given.insert(t->id);
    if (!t->checks.empty() || !t->foreign.empty()) tested.insert(t->id);
    for (const std::string& child : t->children) tested.insert(rules.catalog().table(child)->id);
  }
  Violations all;
  for (const TableId id : tested) {
    Violations found;
    client::Retry retry(cluster, kTestPatience);
    retry.also(client::Remedy::wait_for_slot).also(client::Remedy::wait_for_cluster);
    const Failure failure = retry.run([&] {
      found = all;
      return TableTest(cluster, rules.of(id), named, &found).run(given.contains(id), given);
    });
    if (failure) return failure;
    all = std::move(found);
  }
  return all;
}

}  // namespace ndb::restore
