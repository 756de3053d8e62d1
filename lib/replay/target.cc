#include "replay/target.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "admin/schema.h"
#include "os/waiting.h"

namespace ndb::apply {

namespace {

bool has(const auto& items, const std::string& name) {
  return std::any_of(items.begin(), items.end(), [&](const auto& x) { return same_name(x.name, name); });
}

// A later version has dropped the i-th column, and given its name to another one.
bool gave_up_name(const meta::Table& source, std::size_t i) {
  return source.columns[i].name.starts_with(meta::kDropped);
}

// `here` has the columns of `source` without the i-th one, and its former version had one in that place.
bool lacks_only(const meta::Table& here, const meta::Table& source, std::size_t i) {
  std::vector<meta::Column> rest = source.columns;
  rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(i));
  return here.former->columns.size() == source.columns.size() &&
         std::ranges::equal(here.columns, rest, same_name, &meta::Column::name, &meta::Column::name);
}

// A rebuild has dropped the i-th column of `source` here, so another one of its columns has moved to that place.
bool was_dropped(const meta::Table& here, const meta::Table& source, std::size_t i) {
  const std::string& name = source.columns[i].name;
  return i < here.columns.size() && has(source.columns, here.columns[i].name) && !has(here.columns, name) &&
         here.former && (has(here.former->columns, name) || (gave_up_name(source, i) && lacks_only(here, source, i)));
}

// The next change that makes `here` more like `source`.
std::optional<meta::AlterTable> next_change(const client::Table& table, const meta::Table& source, bool lenient) {
  using Change = meta::AlterTable::Change;
  const meta::Table& here = table.definition();
  meta::AlterTable alter;
  alter.table = here.name;
  for (std::size_t i = 0; i < source.columns.size(); i++) {
    if (has(here.columns, source.columns[i].name)) continue;
    const auto common = std::span(source.columns).first(std::min(source.columns.size(), here.columns.size()));
    const bool renamed = i < here.columns.size() && !was_dropped(here, source, i) &&
                         here.columns[i].type == source.columns[i].type &&
                         (gave_up_name(source, i) || !has(common, here.columns[i].name));
    alter.change = renamed ? Change::rename_column : Change::add_column;
    alter.column = source.columns[i];
    alter.new_name = alter.column.name;
    if (renamed) alter.name = here.columns[i].name;
    return alter;
  }
  const auto place = [&](std::uint16_t c) { return static_cast<std::uint16_t>(table.column(source.columns[c].name)); };
  for (const meta::UniqueIndex& index : here.unique) {  // first: an ordered index may take its name
    const auto is_it = [&](const meta::UniqueIndex& other) {
      return same_name(other.name, index.name) && other.prefixes == index.prefixes &&
             std::ranges::equal(index.columns, other.columns, {}, {}, place);
    };
    if (lenient || std::ranges::any_of(source.unique, is_it)) continue;
    alter.change = Change::drop_index;
    alter.name = index.name;
    return alter;
  }
  for (const meta::OrderedIndex& index : source.ordered) {
    alter.index = index;
    for (auto& part : alter.index.parts) part.column = place(part.column);
    const auto namesake =
        std::ranges::find_if(here.ordered, [&](const auto& x) { return same_name(x.name, index.name); });
    const bool exists = namesake != here.ordered.end();
    if (has(here.unique, index.name) || (exists && (lenient || namesake->parts == alter.index.parts))) continue;
    alter.change = exists ? Change::drop_index : Change::add_index;
    if (exists) alter.name = std::exchange(alter.index, {}).name;
    return alter;
  }
  return {};
}

// Tablespaces belong to one cluster. If this one lacks the source's, the table uses the default one.
void fit_tablespace(client::Cluster& cluster, meta::Table* t) {
  if (t->tablespace.empty()) return;
  cluster.refresh();
  const auto catalog = cluster.catalog();
  const meta::Tablespace* space = catalog->disk.space(t->tablespace);
  if (space == nullptr || space->open_bytes() == 0) t->tablespace.clear();
}

Failure redefine(admin::Client& tool, client::Cluster& cluster, meta::Table next, const meta::Table& old) {
  fit_tablespace(cluster, &next);
  const auto started = admin::redefine_table(tool, next, old);
  const auto version = started ? admin::await_redefinition(tool, *started) : started.failure();
  return version ? cluster.wait_for(*version) : version.failure();
}

// Takes over the attributes that change without a rebuild, and leave the rows as they are. False: all are the same.
bool take_details(const meta::Table& source, meta::Table* t) {
  const meta::Table before = *t;
  t->comment = source.comment;
  t->first_number = source.first_number;
  t->collation = source.collation;
  t->on_disk = source.on_disk;
  t->tablespace = source.tablespace;
  for (meta::Column& c : t->columns) {
    const int number = source.column(c.name);
    if (number < 0 || source.columns[static_cast<std::size_t>(number)].type != c.type) continue;
    c.comment = source.columns[static_cast<std::size_t>(number)].comment;
    c.now_on_update = source.columns[static_cast<std::size_t>(number)].now_on_update;
    c.storage = source.columns[static_cast<std::size_t>(number)].storage;
  }
  return !same_definition(before, *t);
}

// The source could rename a column only after it had dropped the checks that use it. False: none does so here.
bool drop_checks_of(admin::Client& tool, const std::string& column, meta::Table* t) {
  return 0 != std::erase_if(t->checks, [&](const meta::Check& check) {
           if (std::ranges::count(check.columns, t->column(column)) == 0) return false;
           tool.note(
               fmt::format("warning: table '{}' loses '{}', whose column the source has renamed", t->name, check.name));
           return true;
         });
}

// A missing column is then not a new one, but the result of several renames.
bool columns_have_moved(const meta::Table& here, const meta::Table& source) {
  return std::ranges::any_of(source.columns, [&](const meta::Column& c) {
    return here.column(c.name) >= 0 && here.column(c.name) != source.column(c.name);
  });
}

// An earlier run may have begun an alteration.
Result<client::Table> when_unchanging(client::Cluster& cluster, const std::string& name) {
  constexpr Time kLookAgain = 200 * kMillisecond;
  const os::Waiting waiting("for the alteration of table " + name + " to end");
  auto table = cluster.table(name);
  for (; table && table->definition().alteration.target; table = cluster.table(name)) cluster.sleep(kLookAgain);
  return table;
}

// Gives each column the name that `source` has in its place. The revision stays.
Failure rename_by_place(admin::Client& tool, client::Cluster& cluster, meta::Table here, const meta::Table& source) {
  const auto rename = [&](std::size_t i, const std::string& name) {
    meta::AlterTable alter;
    alter.change = meta::AlterTable::Change::rename_column;
    alter.name = std::exchange(here.columns[i].name, name);
    alter.new_name = name;
    alter.revision = here.revision;
    const auto version = admin::alter_table(tool, alter, here);
    return version ? cluster.wait_for(*version) : version.failure();
  };
  for (std::size_t i = 0; i < here.columns.size(); i++) {
    const std::string& name = source.columns[i].name;
    if (here.columns[i].name == name) continue;
    if (const int holder = here.column(name); holder > static_cast<int>(i)) {
      if (Failure f = rename(static_cast<std::size_t>(holder), fmt::format("$moving {}", holder))) return f;
    }
    if (Failure f = rename(i, name)) return f;
  }
  return {};
}

// At the same revision, other names mean that both clusters have altered the table, or that the source has gone on.
void warn_of_other_names(admin::Client& tool, const meta::Table& here, const meta::Table& source) {
  for (std::size_t i = 0; i < std::min(here.columns.size(), source.columns.size()); i++) {
    if (same_name(here.columns[i].name, source.columns[i].name) || gave_up_name(source, i)) continue;
    tool.note(fmt::format("warning: the source's column '{}' of table '{}' goes into '{}'; see CAVEATS in ndb-apply(1)",
                          source.columns[i].name, source.name, here.columns[i].name));
  }
}

}  // namespace

Failure rebuild(admin::Client& tool, client::Cluster& cluster, meta::Table former, meta::Table source, TableId before,
                Mode mode) {
  take_name(&former, source);
  const auto here = when_unchanging(cluster, source.name);
  if (!here) return here.error() == Error::no_such_table ? Failure{} : here.failure();
  // No earlier run has rebuilt it. Nor has an operator, as far as its key and its columns tell.
  bool news = here->id() == before && here->definition().primary_key == former.primary_key;
  // It is rebuilt already if it lacks only columns that were added since.
  meta::Table first = source;
  first.columns.resize(std::min(source.columns.size(), here->definition().columns.size()));
  if (descends_from(here->definition(), before) && begins_like(source, here->definition())) return {};  // but for names
  for (const meta::Column& c : here->definition().columns) {
    news = news && (former.column(c.name) < 0 || former.column(c.name) == here->column(c.name));
  }
  if (!news && !needs_rebuild(here->definition(), first) && needs_rebuild(former, first)) return {};
  Target earlier;
  if (Failure f = earlier.open(tool, cluster, former, mode == Mode::strict ? Mode::lenient : mode)) return f;
  const meta::Table& old = earlier.table().definition();
  for (std::size_t i = former.columns.size(); mode == Mode::strict && i < old.columns.size(); i++) {
    if (has(former.columns, old.columns[i].name) || has(source.columns, old.columns[i].name)) continue;
    return {Error::bad_definition,
            fmt::format("the target's table '{}' has its own column '{}', which the source's rebuild would drop; save "
                        "its values and drop it",
                        old.name, old.columns[i].name)};
  }
  // Constraints may be newer than the rebuild, and than the rows here.
  for (meta::ForeignKey& key : std::exchange(source.foreign, {})) {
    const auto same = std::ranges::find_if(old.foreign, [&](const meta::ForeignKey& k) {
      return k.parent == key.parent && k.parent_columns == key.parent_columns &&
             old.names(k.columns) == source.names(key.columns) && !has(source.foreign, k.name);
    });
    if (same != old.foreign.end()) source.foreign.emplace_back(std::move(key)).name = same->name;
  }
  std::erase_if(source.checks, [&](const meta::Check& check) {
    return std::ranges::none_of(
        old.checks, [&](const auto& c) { return same_name(c.name, check.name) && c.expression == check.expression; });
  });
  std::erase_if(source.unique, [&](const meta::UniqueIndex& index) {
    return std::ranges::none_of(old.unique, [&](const auto& u) {
      return same_name(u.name, index.name) && old.names(u.columns) == source.names(index.columns);
    });
  });
  const auto warn = [&](const auto& before_rebuild, const auto& after) {
    for (const auto& constraint : before_rebuild) {
      if (!has(after, constraint.name))
        tool.note(fmt::format("warning: table '{}' loses '{}', which the source lacks", old.name, constraint.name));
    }
  };
  warn(old.foreign, source.foreign);
  warn(old.checks, source.checks);
  warn(old.unique, source.unique);
  Failure f = redefine(tool, cluster, source, old);
  if (f.error == Error::check_violation || f.error == Error::no_parent_row)
    f.text += "; the source lacked this rule then, so drop it in the target";
  return f;
}

Failure release_children(admin::Client& tool, client::Cluster& cluster, const std::string& name) {
  const auto parent = cluster.table(name);
  for (const std::string& child : parent ? parent->definition().children : std::vector<std::string>()) {
    if (child == parent->name()) continue;
    const auto table = when_unchanging(cluster, child);
    if (!table) return table.failure();
    meta::Table next = table->definition();
    std::erase_if(next.foreign, [&](const meta::ForeignKey& key) {
      if (key.parent != parent->name()) return false;
      tool.note(fmt::format("warning: table '{}' loses '{}', whose parent the source has replaced", child, key.name));
      return true;
    });
    if (Failure f = redefine(tool, cluster, next, table->definition())) return f;
  }
  return {};
}

Failure revise(admin::Client& tool, client::Cluster& cluster, const std::string& table, std::uint32_t revision) {
  meta::AlterTable alter;
  alter.change = meta::AlterTable::Change::revise;
  alter.revision = std::max(revision, 1u);
  auto here = cluster.known_table(table);
  if (here && here->definition().revision < alter.revision) here = when_unchanging(cluster, table);
  if (!here) return here.failure();
  if (here->definition().revision >= alter.revision) return {};
  const auto version = admin::alter_table(tool, alter, here->definition());
  // The feature level is too low, or the server does not know this change.
  if (version.error() == Error::illegal_change || version.error() == Error::bad_definition) return {};
  return version ? cluster.wait_for(*version) : version.failure();
}

bool is_outdated(const meta::Table& source, const meta::Table& here) {
  for (std::size_t i = 0; i < source.columns.size(); i++) {
    if (was_dropped(here, source, i)) return true;
  }
  return false;
}

Failure check_new_columns(client::Cluster& cluster, const meta::Table& source, std::size_t known) {
  if (known == 0 || known >= source.columns.size()) return {};
  const auto table = cluster.table(source.name);
  if (!table) return {};
  const std::vector<meta::Column>& here = table->definition().columns;
  for (std::size_t i = known; i < std::min(here.size(), source.columns.size()); i++) {
    if (has(here, source.columns[i].name) || has(source.columns, here[i].name)) continue;
    return {Error::bad_definition,
            fmt::format("the target's table '{}' has its own column '{}' where the source has added '{}'; drop it, or "
                        "rename it if the two are the same",
                        source.name, here[i].name, source.columns[i].name)};
  }
  return {};
}

Failure other_order(const std::string& table) {
  return {Error::bad_definition,
          fmt::format("the columns of table '{}' have another order here than in the source; see ndb-apply(1)", table)};
}

Failure Target::open(admin::Client& tool, client::Cluster& cluster, meta::Table source, Mode mode) {
  const bool lenient = mode != Mode::strict;
  source.foreign.clear();
  fit_tablespace(cluster, &source);
  Result<Version> version = cluster.catalog()->version;
  if (cluster.catalog()->table(source.name) == nullptr) version = admin::create_table(tool, source, true);
  while (true) {
    if (Failure f = version ? cluster.wait_for(*version) : version.failure()) return f;
    auto table = cluster.table(source.name);
    if (!table) return table.failure();
    table_ = *table;
    if (table_.definition().primary_key != source.primary_key) {
      return {Error::bad_definition, fmt::format("table '{}' must have the primary key ({}) here, as the source had at "
                                                 "this point; later changes of the key follow by themselves",
                                                 source.name, fmt::join(source.names(source.primary_key), ", "))};
    }
    auto change = next_change(table_, source, lenient);
    if (!change) break;
    if (change->change == meta::AlterTable::Change::add_column && columns_have_moved(table_.definition(), source) &&
        !lenient)
      return other_order(source.name);
    const bool renames = change->change == meta::AlterTable::Change::rename_column && mode != Mode::two_way;
    if (meta::Table next = table_.definition(); renames && drop_checks_of(tool, change->name, &next)) {
      if (Failure f = redefine(tool, cluster, next, table_.definition())) return f;
      continue;
    }
    if (meta::Table next = table_.definition(); change->change == meta::AlterTable::Change::add_index) {
      next.ordered.push_back(change->index);
      if (needs_rebuild(table_.definition(), next) || indexes_disk_column(table_.definition(), next)) {
        if (Failure f = redefine(tool, cluster, next, table_.definition())) return f;
        continue;
      }
    }
    if (lenient && change->change != meta::AlterTable::Change::add_index)
      tool.note(fmt::format("warning: table '{}' gets column '{}', as in the source", source.name, change->new_name));
    if (mode == Mode::two_way) change->revision = table_.definition().revision;  // until it has all of the next one
    version = admin::alter_table(tool, *change, table_.definition());
    if (!version)
      return {version.error(), fmt::format("the target's table '{}': {}", source.name, version.failure().sentence())};
  }
  if (mode == Mode::two_way && !columns_have_moved(table_.definition(), source)) {
    if (Failure f = revise(tool, cluster, source.name, source.revision)) return f;
  }
  return follow_attributes(tool, cluster, source, mode);
}

Failure Target::follow_attributes(admin::Client& tool, client::Cluster& cluster, const meta::Table& source, Mode mode) {
  meta::Table next = table_.definition();
  const auto numbered = std::ranges::find_if(source.columns, &meta::Column::auto_increment);
  const bool lacks_numbers = numbered != source.columns.end() && next.side == 0;
  if (lacks_numbers) {
    meta::Column& column = next.columns[static_cast<std::size_t>(table_.column(numbered->name))];
    column.auto_increment = true;
    column.default_value.reset();
  }
  const bool differs = mode == Mode::strict && take_details(source, &next);
  if (!lacks_numbers && !differs) return use(table_);
  if (Failure f = redefine(tool, cluster, next, table_.definition())) return f;
  const auto table = cluster.table(source.name);
  return table ? use(*table) : table.failure();
}

Result<bool> Target::open_by_revision(admin::Client& tool, client::Cluster& cluster, const meta::Table& source,
                                      const meta::Table* former, bool followed) {
  auto table = cluster.table(source.name);
  if (table && table->definition().revision < source.revision) table = when_unchanging(cluster, source.name);
  if (!table || table->definition().revision == 0 || source.revision == 0) return false;
  const meta::Table& here = table->definition();
  const auto handled = [](const Failure& f) { return f ? Result<bool>(f) : true; };
  const auto version = here.revision >= source.revision ? version_at(here, source) : std::nullopt;
  const bool has_names = std::ranges::all_of(source.columns, [&](const auto& c) { return has(here.columns, c.name); });
  if (!followed && (!version || has_names))  // it may have been made by hand
    return has_names && columns_have_moved(here, source) ? handled(other_order(source.name)) : false;
  if (here.revision > source.revision) return handled(use(*table, version ? *version : here));
  if (here.revision == source.revision) {
    if (!version) return false;  // both clusters have altered it
    warn_of_other_names(tool, here, source);
    const bool lacks_numbers = here.side == 0 && std::ranges::any_of(source.columns, &meta::Column::auto_increment);
    const bool lacks_more = !needs_rebuild(here, source) && (lacks_numbers || next_change(*table, source, true));
    return handled(lacks_more ? open(tool, cluster, source, Mode::two_way) : use(*table, *version));
  }
  const bool rebuilds = former != nullptr && here.revision <= former->revision;
  if (!begins_like(rebuilds ? *former : source, here)) return false;
  Failure f = rename_by_place(tool, cluster, here, rebuilds ? *former : source);
  if (!f && rebuilds) f = rebuild(tool, cluster, *former, source, here.id, Mode::two_way);
  return handled(f ? f : open(tool, cluster, source, Mode::two_way));
}

Failure Target::use(const client::Table& table, const meta::Table& version) {
  table_ = table;
  rows_ = {};
  keys_ = {};
  upgrades_ = {};
  if (Failure f = rows_.begin(std::make_shared<meta::Table>(version), {})) return f;
  return keys_.begin(std::make_shared<meta::Table>(key_table(version)), {});
}

bool Target::follow_own_rebuild(client::Cluster& cluster) {
  const auto now = cluster.known_table(table_.name());
  if (!now || !descends_from(now->definition(), table_.id())) return false;
  table_ = *now;
  upgrades_ = {};
  return true;
}

Failure Target::convert(const Line& line, VersionedRow* row) {
  const bool removes = line.operation == "delete";
  loading::RowBuilder& builder = removes ? keys_ : rows_;
  std::size_t consumed = 0;
  if (reader_.next(removes ? line.key : line.row, true, &record_, &consumed) != loading::RecordReader::State::record) {
    return {Error::bad_message, removes ? "it has no key" : "it has no row"};
  }
  std::string why;
  const Bytes built = builder.build(record_, &why);
  if (!why.empty()) return {Error::bad_row_image, fmt::format("table '{}': {}", table_.name(), why)};
  store::KeyBuffer buffer;
  *row = {rows_.table().id, std::string(builder.shape().key_of(built, buffer)), std::string(removes ? Bytes() : built)};
  return {};
}

}  // namespace ndb::apply
