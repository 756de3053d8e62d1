#include "client/constraints/violations.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.h"
#include "client/retry.h"

namespace ndb::client {

namespace {

constexpr std::size_t kChildrenTogether = 1024;
constexpr Time kTestPatience = 600 * kSecond;  // each attempt scans a whole table

// One foreign key of the table that is being scanned.
struct ParentLookup {
  const Reference* reference = nullptr;
  Table keyed;                                  // the parent, or its unique index
  std::multimap<std::string, std::string> due;  // key in `keyed` -> key of a child; empty: no parent can have it
  std::set<std::string> values{};               // of all parents, if they are not unique
};

// One pass over one table.
class TableTest {
 public:
  TableTest(Cluster& cluster, const TableRules& rules, std::size_t named, Violations* found)
      : cluster_(cluster), rules_(rules), named_(named), found_(*found) {}

  // `own`: with its checks and all its foreign keys. Otherwise with the keys that refer to `parents`.
  Failure run(bool own, const std::set<TableId>& parents) {
    const auto table = open(rules_.table.name, rules_.table.id);
    if (!table) return table.failure();
    table_ = *table;
    for (const Reference& r : rules_.parents) {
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
  Result<Table> open(const std::string& name, TableId id) {
    auto table = cluster_.known_table(name);
    if (!table || table->id() == id) return table;
    for (const Table& index : table->unique()) {
      if (index.id() == id) return index;
    }
    return Failure{Error::no_such_table, "table '" + name + "' was altered meanwhile"};
  }

  Failure read_values(ParentLookup& lookup) {
    const Reference& r = *lookup.reference;
    auto rows = cluster_.scan(lookup.keyed);
    for (Bytes image;;) {
      const auto more = rows ? rows->next(&image) : rows.failure();
      if (!more || !*more) return more.failure();
      if (const auto name = r.target(lookup.keyed.shape(), image, r.parent_columns))
        lookup.values.insert(r.keyed_shape.identity(name->key));
    }
  }

  Failure scan(bool checks) {
    auto rows = cluster_.scan_fragments(table_);  // no snapshot shows the copy of an ALTER TABLE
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

  std::optional<RowName> parent_of(const ParentLookup& lookup, Bytes image) const {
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
    Failure f =
        cluster_.run([&](Transaction& x) { return read_present(x, wire::Op::read, lookup, parents, &present); });
    for (const auto& [parent, child] : std::exchange(lookup.due, {})) {
      if (!present.contains(parent)) suspects.push_back(child);
    }
    std::vector<std::string> orphans;
    if (!f && !suspects.empty())
      f = cluster_.run([&](Transaction& x) { return confirm(x, lookup, suspects, &orphans); });
    if (f) return f;
    const meta::ForeignKey& key = *lookup.reference->key;
    for (const std::string& child : orphans)
      report(child,
             {Error::no_parent_row, fmt::format("foreign key '{}': table '{}' has no such row", key.name, key.parent)});
    return {};
  }

  static Failure read_present(Transaction& x, wire::Op read, const ParentLookup& lookup,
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
  Failure confirm(Transaction& x, const ParentLookup& lookup, const std::vector<std::string>& suspects,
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

  Cluster& cluster_;
  const TableRules& rules_;
  const std::size_t named_;
  Violations& found_;
  Table table_;
  std::vector<ParentLookup> lookups_;
};

// Adds to `all`. The other parameters are those of TableTest.
Failure test_table(Cluster& cluster, const TableRules& rules, std::size_t named, bool own,
                   const std::set<TableId>& parents, Violations* all) {
  const Violations before = *all;
  Retry retry(cluster, kTestPatience);
  retry.also(Remedy::wait_for_slot).also(Remedy::wait_for_cluster);
  return retry.run([&] {
    *all = before;
    return TableTest(cluster, rules, named, all).run(own, parents);
  });
}

}  // namespace

Result<Violations> find_violations(Cluster& cluster, const TableRules& rules, std::size_t named) {
  Violations found;
  if (Failure failure = test_table(cluster, rules, named, true, {}, &found)) return failure;
  return found;
}

Result<Violations> find_violations(Cluster& cluster, const std::vector<std::string>& tables, std::size_t named) {
  cluster.refresh();
  Rules rules(cluster.catalog());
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
    if (Failure failure = test_table(cluster, rules.of(id), named, given.contains(id), given, &all)) return failure;
  }
  return all;
}

}  // namespace ndb::client
