// The tables about tables: their fragments, memory, traffic and jobs.
#include "info/rows.h"
#include "meta/catalog.h"
#include "meta/declared.h"
#include "meta/names.h"

namespace ndb::info {

namespace {

constexpr int kUserTable = 2, kUniqueHashIndex = 3, kOnline = 4;  // NDB's numbers

std::shared_ptr<const meta::Catalog> present_catalog(const Sources& sources) {
  sources.cluster.refresh();
  return sources.cluster.catalog();
}

// As NDB writes it: "shop/def/orders", and "sys/def/12/code$unique" for a unique index of table 12.
std::string qualified_name(const meta::Catalog& catalog, const meta::Table& t) {
  const meta::Table* owner = catalog.table(t.owner);
  for (std::size_t i = 0; owner != nullptr && i < owner->unique.size(); i++) {
    if (owner->unique[i].table == t.id) return fmt::format("sys/def/{}/{}$unique", owner->id, owner->unique[i].name);
  }
  const std::string& database = (owner != nullptr ? *owner : t).database;
  std::string_view name = own_name(t);
  if (t.database.empty() && !database.empty() && name.starts_with(database + "."))
    name.remove_prefix(database.size() + 1);
  return fmt::format("{}/def/{}", database.empty() ? meta::kDefaultDatabase : database, name);
}

void add_fragment(const meta::Catalog& c, TableId table, FragmentId f, const meta::Group& group, Contents* out) {
  const NodeId primary = c.primary(group.id, {table, f});
  std::vector<NodeId> backups = c.backups(group.id, {table, f});
  const std::size_t members = group.members.size(), alive = backups.size() + (primary != 0 ? 1 : 0);
  backups.resize(3);
  const auto log_part = primary == 0 ? std::nullopt : std::optional(c.worker(*c.node(primary), f));
  add_row(out, kNull, table, f, f, 0, log_part, members, primary, c.preferred_primary(group, {table, f}), backups[0],
          backups[1], backups[2], alive, members - alive, kNull);
}

const char* type_word(const meta::Table& t) {
  return t.purpose == meta::Purpose::unique_index ? "Unique hash index" : "User table";
}

std::ptrdiff_t fragments_of(const meta::Table* t) {
  return t == nullptr ? 0 : std::ranges::count_if(t->distribution.groups, [](GroupId g) { return g != kNoGroup; });
}

// With those of its copies.
std::ptrdiff_t all_fragments_of(const meta::Catalog& catalog, const meta::Table& t) {
  std::ptrdiff_t fragments = fragments_of(&t);
  for (const TableId copy : t.copies) fragments += fragments_of(catalog.table(copy));
  return fragments;
}

// Calls each(counters, add) for every replica. add() makes a row of the replica's names and its own arguments.
template <class Each>
Failure each_counted_replica(const Sources& sources, Contents* out, Each each) {
  const auto counters = client::inspect_counters(sources.cluster);
  if (!counters) return counters.failure();
  const auto catalog = sources.cluster.catalog();
  for (const auto& item : counters->items) {
    const meta::Table* t = catalog->table(item.value.table);
    if (t == nullptr) continue;
    const meta::Table* parent = catalog->table(t->owner);
    each(item.value, [&](auto... figures) {
      add_row(out, qualified_name(*catalog, *t), if_any(parent == nullptr ? "" : qualified_name(*catalog, *parent)),
              type_word(*t), t->id, item.node, item.worker, item.value.fragment, figures...);
    });
  }
  warn_of_gaps(*counters, out);
  return {};
}

}  // namespace

Failure fill_dict_obj_info(const Sources& sources, Contents* out) {
  const auto catalog = present_catalog(sources);
  for (const auto& [id, t] : catalog->tables) {
    add_row(out, t->purpose == meta::Purpose::unique_index ? kUniqueHashIndex : kUserTable, id, if_any(t->revision),
            kOnline, t->owner == 0 ? 0 : kUserTable, t->owner, qualified_name(*catalog, *t));
  }
  return {};
}

Failure fill_table_fragments(const Sources& sources, Contents* out) {
  const auto catalog = present_catalog(sources);
  for (const auto& [id, t] : catalog->tables) {
    for (std::size_t f = 0; f < t->distribution.groups.size(); f++) {
      const meta::Group* group = catalog->group(t->distribution.groups[f]);
      if (group != nullptr && !group->members.empty())
        add_fragment(*catalog, id, static_cast<FragmentId>(f), *group, out);
    }
  }
  return {};
}

Failure fill_table_distribution_status(const Sources& sources, Contents* out) {
  const auto catalog = present_catalog(sources);
  for (const auto& [id, t] : catalog->tables) {
    const bool moves = t->distribution.phase != meta::Phase::none;
    const char* state = t->purpose == meta::Purpose::retired        ? "DROPPING"
                        : t->purpose == meta::Purpose::next_version ? "CREATING"
                                                                    : "ACTIVE";
    add_row(out, kNull, id, moves || t->alteration.target != 0 ? "ALTER_TABLE" : "IDLE", kNull, kNull, state, "NORMAL",
            fragments_of(t.get()), all_fragments_of(*catalog, *t), kNull, kNull, moves);
  }
  return {};
}

// A row is one element, whatever its size. Tables share their pages, so no free slot belongs to a fragment.
Failure fill_memory_per_fragment(const Sources& sources, Contents* out) {
  const auto memory = client::inspect_memory(sources.cluster);
  if (!memory) return memory.failure();
  const auto catalog = sources.cluster.catalog();
  for (const auto& item : memory->items) {
    const wire::ReplicaMemory& m = item.value;
    const auto add = [&](const std::string& name, const meta::Table* parent, const char* type, TableId id) {
      add_row(out, name, if_any(parent == nullptr ? "" : qualified_name(*catalog, *parent)), type, if_any(id),
              item.node, item.worker, m.fragment, m.bytes, 0, kNull, m.rows, 0, 0, 0, 0, m.hash_index_bytes);
    };
    const meta::Table* t = catalog->table(m.table);
    if (t == nullptr) continue;  // it is newer than the question, or gone
    if (!m.is_index) {
      add(qualified_name(*catalog, *t), catalog->table(t->owner), type_word(*t), t->id);
    } else if (const meta::OrderedIndex* index = t->ordered_index(m.index)) {
      add(fmt::format("sys/def/{}/{}", t->id, index->name), t->owner != 0 ? catalog->table(t->owner) : t,
          "Ordered index", 0);
    }
  }
  warn_of_gaps(*memory, out);
  return {};
}

Failure fill_operations_per_fragment(const Sources& sources, Contents* out) {
  using wire::Op;
  return each_counted_replica(sources, out, [](const wire::ReplicaCounters& c, const auto& add) {
    add(c.reads(), c.of(Op::insert), c.of(Op::update) + c.of(Op::replace), c.of(Op::write), c.of(Op::remove), kNull,
        kNull, kNull, kNull, kNull, kNull, c.scans, c.examined_rows, c.returned_rows, kNull, kNull, kNull, kNull, kNull,
        kNull, kNull, kNull);
  });
}

Failure fill_locks_per_fragment(const Sources& sources, Contents* out) {
  return each_counted_replica(sources, out, [](const wire::ReplicaCounters& c, const auto& add) {
    const std::uint64_t x = c.of(wire::Op::read_exclusive) + c.writes(), s = c.of(wire::Op::read_shared);
    const std::uint64_t x_at_once = x - std::min(x, c.exclusive.granted), s_at_once = s - std::min(s, c.shared.granted);
    add(x_at_once + c.exclusive.begun, x_at_once, c.exclusive.granted, c.exclusive.failed, s_at_once + c.shared.begun,
        s_at_once, c.shared.granted, c.shared.failed, c.granted_wait_us / 1000, c.failed_wait_us / 1000);
  });
}

Failure fill_dictionary_tables(const Sources& sources, Contents* out) {
  const auto catalog = present_catalog(sources);
  for (const auto& [id, t] : catalog->tables) {
    if (t->owner != 0) continue;
    const auto shape = store::RowShape::make(*t);
    add_row(out, id, t->database.empty() ? meta::kDefaultDatabase : t->database, own_name(*t), "Retrieved",
            declared_columns(*t).size(), t->primary_key.size(),
            fmt::to_string(fmt::join(t->names(t->primary_key), ",")), t->disk.any() ? "disk" : "memory", kNull, kNull,
            0, t->fully_replicated, kNull, shape->image_bytes_max(), kNull, kNull, if_any(t->disk.tablespace),
            "HashMapPartition", kNull, all_fragments_of(*catalog, *t), fragments_of(t.get()),
            meta::kBalances[static_cast<int>(t->balance)], kNull, "locked", kNull, kNull, kNull);
  }
  return {};
}

Failure fill_jobs(const Sources& sources, Contents* out) {
  const auto jobs = sources.management.jobs();
  if (!jobs) return jobs.failure();
  for (const view::Job& j : *jobs) {
    add_row(out, j.id, j.kind, j.state, if_any(j.phase == "none" ? "" : j.phase), j.table, j.tables, j.tables_moved,
            j.percent, j.rows_to_move, j.rows_moved, if_any(j.rows_per_s), if_any(j.seconds_left), j.paused,
            if_any(j.started_s), if_any(j.error), if_any(j.detail));
  }
  return {};
}

}  // namespace ndb::info
