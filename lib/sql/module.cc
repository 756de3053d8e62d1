// The virtual table. Its declaration has the table's columns, NOT NULL and, if possible, its primary key, so that
// PRAGMA table_info knows them. SQLite identifies the rows that it changes by number (a key of several columns cannot
// serve); state.h has the numbers.
#include <algorithm>
#include <cstring>
#include <new>

#include "client/side_table.h"
#include "sql/convert.h"
#include "sql/definition.h"
#include "sql/encode_row.h"
#include "sql/exact.h"
#include "sql/locking_reads.h"
#include "sql/plan.h"
#include "sql/rivals.h"
#include "sql/row_source.h"
#include "sql/state.h"
#include "sql/text_conditions.h"
#include "sql/tokens.h"
#include "base/text.h"

namespace ndb::sql {

namespace {

constexpr std::size_t kOperationsCollected = 500;  // outside BEGIN: sent together
constexpr std::size_t kBytesCollected = 1u << 20;

struct Cursor : sqlite3_vtab_cursor {
  explicit Cursor(VirtualTable& t) : sqlite3_vtab_cursor{}, rows(*t.state, t.table, t.written) {}
  RowSource rows;
  int plan = kScan;
  std::optional<Passes> passes;  // if the plan has IN lists
};

int failed(VirtualTable& t, Failure f) {
  // Another transaction has written the rival since OR IGNORE or OR REPLACE looked for one.
  if (t.resolves && (f.error == Error::row_exists || f.error == Error::unique_violation)) f = {Error::row_changed, {}};
  t.state->failure = f;
  t.state->failure.text = f.sentence();
  if (f.error == Error::no_such_table) {
    t.state->failure.text = "table '" + t.table.name() + "' was altered or dropped meanwhile";
    if (t.state->embedded) t.state->failure.text += "; SELECT ndb_connect(), then repeat the transaction";
  }
  if (t.resolves && f.error == Error::row_changed && t.state->embedded)
    t.state->failure.text += "; if the table has a new index, SELECT ndb_connect() first";
  if (f.error == Error::no_such_index && t.state->embedded) t.state->failure.text += "; SELECT ndb_connect()";
  sqlite3_free(t.zErrMsg);
  t.zErrMsg = sqlite3_mprintf("%s", t.state->failure.text.c_str());
  const bool violation = f.error == Error::check_violation || f.error == Error::null_in_not_null ||
                         f.error == Error::no_parent_row || f.error == Error::row_referenced;
  // The transaction has ended, so OR IGNORE must not go on.
  const bool constraint =
      f.error == Error::row_exists || f.error == Error::unique_violation || (violation && !t.ignores);
  // Not SQLITE_BUSY, after which a program may repeat the COMMIT alone.
  return constraint ? SQLITE_CONSTRAINT : is_temporary(f.error) ? SQLITE_LOCKED : SQLITE_ERROR;
}

// For any PRIMARY KEY but an INTEGER one, SQLite invents an index with an arbitrary root page, which PRAGMA
// integrity_check then reports as corrupt. A session keeps that pragma away from these tables, but a program does not.
std::string declaration_of(const meta::Table& t, bool embedded) {
  std::string columns, key;
  for (std::uint16_t i = 0; i < t.columns.size(); i++) {
    const meta::Column& c = t.columns[i];
    std::string type = declared_type(c);
    if (embedded && is_text_in_extension(c))
      type = "TEXT COLLATE " + std::string(kExactCollation);
    else if (embedded && is_integer(c.type) && t.primary_key == std::vector{i})
      type = "INTEGER PRIMARY KEY";
    columns += (i == 0 ? "" : ", ") + quoted(c.name) + " " + type + (c.nullable ? "" : " NOT NULL");
  }
  for (const std::uint16_t c : t.primary_key) key += (key.empty() ? "" : ", ") + quoted(t.columns[c].name);
  return "CREATE TABLE x(" + columns + (embedded ? ")" : ", PRIMARY KEY(" + key + "))");
}

int connect(sqlite3* db, void* aux, int, const char* const* argv, sqlite3_vtab** out, char** message) {
  auto* state = static_cast<Session::State*>(aux);
  const Failure forked = state->check_process();
  auto t = forked ? forked : state->cluster->known_table(argv[2]);
  // SQLite connects to a table before it drops it, if it has read its schema again since.
  if (!t && state->own_statement && state->declared.contains(argv[2])) t = state->declared.at(argv[2]);
  if (!t) {
    *message = sqlite3_mprintf("%s", t.failure().sentence().c_str());
    return SQLITE_ERROR;
  }
  const std::string declaration = declaration_of(t->definition(), state->embedded);
  if (int rc = sqlite3_declare_vtab(db, declaration.c_str()); rc != SQLITE_OK) return rc;
  sqlite3_vtab_config(db, SQLITE_VTAB_CONSTRAINT_SUPPORT, 1);
  auto* v = new VirtualTable{};
  v->state = state;
  v->table = state->declared[argv[2]] = *t;
  *out = v;
  return SQLITE_OK;
}

int disconnect(sqlite3_vtab* t) {
  delete &table_of(t);
  return SQLITE_OK;
}

// A program's DROP TABLE would drop nothing in the cluster, and take the table out of the open transaction.
int destroy(sqlite3_vtab* t) { return table_of(t).state->own_statement ? disconnect(t) : SQLITE_PERM; }

int open(sqlite3_vtab* v, sqlite3_vtab_cursor** out) {
  if (Failure f = table_of(v).state->check_name(table_of(v).table)) return failed(table_of(v), f);
  Session::State& s = *table_of(v).state;
  if (s.embedded) s.watch_statements();
  s.cursors++;
  *out = new Cursor(table_of(v));
  return SQLITE_OK;
}

int close(sqlite3_vtab_cursor* c) {
  table_of(c->pVtab).state->cursors--;
  delete static_cast<Cursor*>(c);
  return SQLITE_OK;
}

// The row with these values of a key, the primary one or that of a unique index.
Failure one_row(VirtualTable& t, RowSource& rows, int plan, const std::vector<Condition>& all) {
  const meta::Table& definition = t.table.definition();
  const std::size_t index = plan == kPoint ? 0 : static_cast<std::size_t>(plan - kUnique);
  const auto& columns = plan == kPoint ? definition.primary_key : definition.unique[index].columns;
  const store::RowShape& shape = plan == kPoint ? t.table.shape() : t.table.unique()[index].shape();
  std::vector<store::Value> key(columns.size());
  std::vector<std::string> scratch(key.size());
  Writer encoded;
  bool possible = true;
  for (std::size_t i = 0; i < key.size(); i++) {
    if (sqlite3_value_type(all[i].value) == SQLITE_NULL)
      possible = false;
    else if (from_sqlite(definition.columns[columns[i]], all[i].value, &key[i], &scratch[i]) != Error::ok)
      possible = false;
  }
  // A value that no key can have equals none.
  if (!possible || shape.encode_key(key, encoded) != Error::ok) {
    rows.nothing();
    return {};
  }
  if (plan == kPoint) return rows.by_key(encoded.view());
  if (Failure f = rows.locks() ? t.state->flush() : Failure{}) return f;  // its cascades may change the row
  if (const auto own = t.state->changed.find(t.table.id()); own != t.state->changed.end()) {
    const auto keys = own->second.with(t.table, index, std::string(encoded.view()));
    if (!keys.empty()) return rows.by_key(*keys.begin());
  }
  return rows.by_unique(index, key);
}

// Positions the cursor on the first row that may pass the conditions.
Failure start(Cursor& c, const std::vector<Condition>& all) {
  VirtualTable& t = table_of(c.pVtab);
  const int plan = c.plan;
  const bool changed = t.state->changed.count(t.table.id()) != 0;
  if (plan == kCount && !c.rows.locks() && !changed) return c.rows.count_only();
  Failure f;
  const bool sorted = plan >= kRange && ((plan - kRange) & 2) != 0;
  if (!c.rows.locks() && !changed && !sorted && t.state->lone_statement) {
    TableCopy& copy = t.state->copies[t.table.id()];
    if ((f = copy.ask(*t.state->cluster, t.table, plan == kScan))) return f;
    std::string stored;
    const auto columns = copy.complete() ? equal_columns(t.table, all, &stored) : std::vector<std::uint16_t>();
    const bool by_key = (plan == kPoint || (plan >= kUnique && plan < kRange)) && names_one_row(t.table, all);
    if (copy.complete() && (!columns.empty() || !by_key)) {  // a key is faster than a walk
      c.rows.copied(copy, columns, std::move(stored), columns.empty() ? filter_of(t.table, all) : "");
      return {};
    }
  }
  if (plan >= kRange) {
    const store::SortOrder* order = t.table.orders()[static_cast<std::size_t>(plan - kRange) / 4].get();
    auto [options, loose] = range_of(t, plan, all);
    f = c.rows.scan(std::move(options), order, sorted);
    if (!f && sorted && loose > 0) f = c.rows.sort_behind(loose);
  } else if ((plan == kPoint || plan >= kUnique) && names_one_row(t.table, all))
    f = one_row(t, c.rows, plan, all);
  else
    f = c.rows.scan({.filter = filter_of(t.table, all)});
  return f;
}

// Goes on until the cursor is on a row of its present pass, or behind the last pass.
Failure follow_passes(Cursor& c) {
  while (c.rows.at_end() || !c.passes->includes(c.rows.image())) {
    if (c.rows.at_end() && !c.passes->next()) break;
    if (table_of(c.pVtab).state->interrupted) return {Error::cancelled, "interrupted"};
    if (Failure f = c.rows.at_end() ? start(c, c.passes->conditions()) : c.rows.next()) return f;
  }
  return {};
}

int filter(sqlite3_vtab_cursor* cursor, int plan, const char* plan_text, int argc, sqlite3_value** argv) {
  auto& c = *static_cast<Cursor*>(cursor);
  VirtualTable& t = table_of(c.pVtab);
  // Locks cannot keep a count from changing, so none are taken for it.
  const Result<bool> holds = plan == kCount ? Result<bool>(false) : prepare_locking_read(t);
  if (!holds) return failed(t, holds.failure());
  if (t.state->embedded) t.state->watch_statements();
  c.plan = plan;
  c.passes.reset();
  c.rows.hold_rows(*holds);
  c.rows.nothing();
  auto all = conditions(plan_text, argc, argv);
  const auto is_list = [](const Condition& x) { return x.origin == Origin::list; };
  const auto is_null = [&](const Condition& x) {
    return needs_value(x) && !is_list(x) && sqlite3_value_type(x.value) == SQLITE_NULL;
  };
  if (std::ranges::any_of(all, is_null)) return SQLITE_OK;  // null compares with nothing
  if (Failure f = ignore_doubtful(t, &all)) return failed(t, f);
  if (std::ranges::any_of(all, is_list)) c.passes.emplace(t.table, all);
  const Failure f = c.passes ? follow_passes(c) : start(c, all);
  return f ? failed(t, f) : SQLITE_OK;
}

int next(sqlite3_vtab_cursor* cursor) {
  auto& c = *static_cast<Cursor*>(cursor);
  Session::State& s = *table_of(c.pVtab).state;
  if (s.embedded && c.rows.locks()) s.watch_statements();  // the writing one may have ended
  Failure f = c.rows.next();
  if (!f && c.passes) f = follow_passes(c);
  return f ? failed(table_of(c.pVtab), f) : SQLITE_OK;
}

int eof(sqlite3_vtab_cursor* cursor) { return static_cast<Cursor*>(cursor)->rows.at_end() ? 1 : 0; }

int column(sqlite3_vtab_cursor* cursor, sqlite3_context* ctx, int i) {
  auto& c = *static_cast<Cursor*>(cursor);
  VirtualTable& t = table_of(c.pVtab);
  const auto n = static_cast<std::uint16_t>(i);
  store::Value value = c.rows.image().empty() ? store::Value() : t.table.shape().get(c.rows.image(), n);
  std::string whole;
  if (value.reference && sqlite3_vtab_nochange(ctx) != 0) {
    store::KeyBuffer buffer;
    t.state->unread[{t.table.id(), std::string(t.table.shape().key_of(c.rows.image(), buffer))}] = c.rows.image();
    return SQLITE_OK;
  }
  if (value.reference) {
    if (Failure f = client::SideTable(*t.state->cluster, t.table).read(value, [&](Bytes piece) { whole += piece; }))
      return failed(t, f);
    value = store::Value::of_bytes(whole);
  }
  (t.state->embedded ? to_sqlite_in_extension : to_sqlite)(t.table.definition().columns[n], value, ctx);
  return SQLITE_OK;
}

// Whether an update of one row changes others of the same table.
bool follows_itself(const meta::Table& t) {
  return std::ranges::any_of(t.foreign, [&](const meta::ForeignKey& k) {
    return k.on_update > meta::Action::restrict && same_name(k.parent, t.name);
  });
}

int rowid(sqlite3_vtab_cursor* cursor, sqlite3_int64* number) {
  auto& c = *static_cast<Cursor*>(cursor);
  VirtualTable& t = table_of(c.pVtab);
  if (Failure f = c.rows.need_image()) return failed(t, f);
  if (c.rows.image().empty()) return SQLITE_ERROR;
  t.outgrown = t.outgrown || t.table.shape().is_newer(c.rows.image());
  store::KeyBuffer buffer;
  const std::string key(t.table.shape().key_of(c.rows.image(), buffer));
  *number = t.state->row_numbers[t.table.id()].of(t.table, c.rows.image());
  t.replaced.erase(key);
  if (t.written && follows_itself(t.table.definition())) t.as_read[key] = c.rows.image();
  return SQLITE_OK;
}

// Changes the columns that are known here, and leaves the newer ones as they are.
Failure update_known(VirtualTable& t, Bytes key, Bytes image) {
  const store::RowShape& shape = t.table.shape();
  Writer patch;
  for (std::uint16_t c = 0; c < shape.columns(); c++) {
    if (!shape.column(c).in_key) shape.encode_patch(c, shape.get(image, c), patch);
  }
  return t.state->transaction->add(wire::Op::update, t.table, key, patch.view());
}

// Adds one operation to the transaction and remembers its effect. A remove with an image moves the row to that one's
// key, and the write of that image follows.
Failure change(VirtualTable& t, wire::Op op, Bytes key, Bytes image) {
  Session::State& s = *t.state;
  const bool removes = op == wire::Op::remove;
  if (const auto* mine = s.own(t.table.id(), key); removes && mine != nullptr && !*mine) return {};  // by a cascade
  if (removes && !image.empty() && t.outgrown) return {Error::no_such_table, {}};
  if (Failure f = op == wire::Op::replace && t.outgrown ? update_known(t, key, image)
                                                        : s.transaction->add(op, t.table, key, image))
    return f;
  s.changes++;
  s.collected++;
  s.collected_bytes += image.size();
  s.changed[t.table.id()].set(key, removes ? std::nullopt : OwnRows::Row(image));
  // Only a statement that is a transaction of its own sends its writes together. Others must get their own failures,
  // and see the cascades of those before.
  const bool collects = sqlite3_get_autocommit(s.db) != 0 && !s.commits_later && is_named(t) &&
                        s.collected < kOperationsCollected && s.collected_bytes < kBytesCollected;
  return collects || (removes && !image.empty()) ? Failure{} : s.flush();
}

// The image of the table's row with this key; empty if there is none.
Result<std::string> row_with_key(VirtualTable& t, Bytes key) {
  if (const auto* mine = t.state->own(t.table.id(), key)) return mine->value_or("");
  RowSource row(*t.state, t.table, t.written);
  if (Failure f = row.by_key(key)) return f;
  return std::string(row.at_end() ? Bytes() : row.image());
}

bool same_value(const store::RowShape& shape, Bytes a, Bytes b, std::uint16_t column) {
  return shape.is_null(a, column) == shape.is_null(b, column) && shape.stored(a, column) == shape.stored(b, column);
}

// OR REPLACE deletes the row that has the key. Unless a foreign key acts differently, overwriting it is the same.
Failure make_way(VirtualTable& t, const std::string& key, Bytes image) {
  t.replaced.insert(key);
  const auto catalog = t.state->cluster->catalog();
  bool acts_on_delete = false;
  std::vector<std::uint16_t> followed;  // columns whose changes cascade
  for (const std::string& name : newest(t, *catalog).children) {
    const meta::Table* child = catalog->table(name);
    if (child == nullptr) continue;
    for (const meta::ForeignKey& k : child->foreign) {
      if (!same_name(k.parent, t.table.name())) continue;
      acts_on_delete = acts_on_delete || k.on_delete != meta::Action::no_action;
      for (const std::string& column : k.parent_columns) {
        const int c = t.table.column(column);
        if (c >= 0 && k.on_update > meta::Action::restrict) followed.push_back(static_cast<std::uint16_t>(c));
      }
    }
  }
  if (!acts_on_delete && followed.empty()) return {};
  const auto old = row_with_key(t, key);
  if (!old || old->empty()) return old ? Failure{} : old.failure();
  const auto stays = [&](std::uint16_t c) { return same_value(t.table.shape(), *old, image, c); };
  if (!acts_on_delete && std::ranges::all_of(followed, stays)) return {};
  const Failure f = change(t, wire::Op::remove, key, {});
  return f ? f : t.state->flush();
}

// Columns that the statement leaves alone keep what the cascades of its earlier rows have written.
Failure keep_cascades(VirtualTable& t, const std::string& key, Writer* image) {
  const auto read = t.as_read.extract(key);
  if (Failure f = read && t.state->collected > 0 ? t.state->flush() : Failure{}; f || !read) return f;
  const auto* now = t.state->own(t.table.id(), key);
  if (now == nullptr) return {};
  if (!*now)
    return {Error::illegal_change,
            "the statement has moved or deleted a row that it has yet to update; update one row at a time"};
  const store::RowShape& shape = t.table.shape();
  const Writer wanted = std::exchange(*image, {});
  std::vector<store::Value> values;
  for (std::uint16_t c = 0; c < shape.columns(); c++) {
    const bool same = same_value(shape, wanted.view(), read.mapped(), c);
    values.push_back(shape.get(same ? Bytes(**now) : wanted.view(), c));
  }
  return {shape.encode(values, *image), {}};
}

// Writes a row: a new one (`old_key` is null), or in place of the one with that key. OR IGNORE skips a row that
// conflicts with others, OR REPLACE removes the others.
Failure put(VirtualTable& t, const std::string* old_key, const std::string& key, Bytes image) {
  const int conflict = sqlite3_vtab_on_conflict(t.state->db);
  if (conflict == SQLITE_IGNORE && t.state->returning)
    return {Error::illegal_change, "RETURNING would also show the rows that OR IGNORE skips; use changes() or SELECT"};
  const bool in_place = old_key != nullptr && *old_key == key;
  const bool new_number = std::ranges::count(t.table.definition().primary_key, t.numbered) != 0;
  if (conflict == SQLITE_REPLACE || conflict == SQLITE_IGNORE) {
    if (old_key != nullptr) {
      const auto* mine = t.state->own(t.table.id(), *old_key);
      if (mine != nullptr && !mine->has_value()) return {};  // removed for a row of the same statement
    }
    std::set<std::string> rivals;
    if (Failure f = find_rivals(t, key, image, &rivals)) return f;
    if (old_key != nullptr) rivals.erase(*old_key);
    bool taken = !rivals.empty();
    if (conflict == SQLITE_IGNORE && !taken && !in_place && !new_number) {
      const auto there = row_with_key(t, key);
      if (!there) return there.failure();
      taken = !there->empty();
    }
    if ((t.skipped = conflict == SQLITE_IGNORE && taken)) return {};
    for (const std::string& other : rivals) {
      if (Failure f = change(t, wire::Op::remove, other, {})) return f;
    }
  }
  if (in_place) return change(t, wire::Op::replace, key, image);
  if (new_number) {
    t.state->numbered.try_emplace(t.table.id(), t.table);
    return change(t, wire::Op::insert, key, image);
  }
  t.state->keys_given = true;
  const auto* mine = t.state->own(t.table.id(), key);
  if (conflict != SQLITE_REPLACE && mine != nullptr && mine->has_value()) {
    return {Error::row_exists,
            "table '" + t.table.name() + "': " + std::string(error_info(Error::row_exists).sentence)};
  }
  // A row that a query of this transaction has not found could not be locked, and must not be overwritten.
  const bool replaces =
      conflict == SQLITE_REPLACE && (mine != nullptr || !t.state->absent.contains({t.table.id(), key}));
  if (Failure f = replaces ? make_way(t, key, image) : Failure{}) return f;
  if (old_key != nullptr) t.replaced.insert(*old_key);  // UPDATE .. FROM may offer the row again
  if (Failure f = old_key != nullptr ? change(t, wire::Op::remove, *old_key, image) : Failure{}) return f;
  const Failure f = change(t, replaces ? wire::Op::write : wire::Op::insert, key, image);
  const bool cascades = old_key != nullptr && !newest(t, *t.state->cluster->catalog()).children.empty();
  return f || !cascades ? f : t.state->flush();  // the next row may have the same children
}

// argv[0]: the number of the old row, or null for an INSERT; argv[1]: that of the new one; then the columns.
int update(sqlite3_vtab* v, int argc, sqlite3_value** argv, sqlite3_int64* inserted) {
  VirtualTable& t = table_of(v);
  t.state->begin();
  t.ignores = sqlite3_vtab_on_conflict(t.state->db) == SQLITE_IGNORE;
  t.resolves = t.ignores || sqlite3_vtab_on_conflict(t.state->db) == SQLITE_REPLACE;
  Failure f;
  if (t.state->embedded) t.state->watch_statements();
  std::string old_key;
  const bool had = sqlite3_value_type(argv[0]) != SQLITE_NULL;
  if (had) old_key = t.state->row_numbers[t.table.id()].key(sqlite3_value_int64(argv[0]));
  if (argc == 1) {
    f = change(t, wire::Op::remove, old_key, {});
    return f ? failed(t, f) : SQLITE_OK;
  }
  if (had && t.replaced.contains(old_key)) return SQLITE_OK;
  Writer image;
  const bool sets_rowid =
      had ? sqlite3_value_int64(argv[1]) != sqlite3_value_int64(argv[0]) : sqlite3_value_type(argv[1]) != SQLITE_NULL;
  f = sets_rowid ? Failure{Error::illegal_change, "a rowid cannot be set; name the column of the primary key"}
                 : encode_row(t, had ? &old_key : nullptr, argv + 2, &image);
  if (!f && had) f = keep_cascades(t, old_key, &image);
  if (!f) {
    store::KeyBuffer buffer;
    const std::string key(t.table.shape().key_of(image.view(), buffer));
    f = put(t, had ? &old_key : nullptr, key, image.view());
    if (!had) *inserted = RowNumbers().of(t.table, image.view());
    for (std::uint16_t c = 0; c < t.table.shape().columns(); c++) {
      if (t.table.definition().columns[c].auto_increment) *inserted = t.table.shape().get(image.view(), c).i;
    }
  }
  if (!f) return std::exchange(t.skipped, false) ? SQLITE_CONSTRAINT : SQLITE_OK;
  const int status = failed(t, with_index(t, std::move(f)));
  t.state->give_up();
  return status;
}

int begin(sqlite3_vtab* v) {
  if (Failure f = table_of(v).state->check_name(table_of(v).table)) return failed(table_of(v), f);
  table_of(v).state->begin();
  table_of(v).state->joined = table_of(v).written = true;
  table_of(v).savepoints.assign(1, table_of(v).state->changes);
  table_of(v).as_read.clear();
  table_of(v).replaced.clear();
  return SQLITE_OK;
}

// SQLite asks every table whether it can commit: the first one commits for all. If a local file is locked then,
// SQLite's transaction goes on without another begin(), so `written` must stay.
int sync(sqlite3_vtab* v) {
  VirtualTable& t = table_of(v);
  Session::State& s = *t.state;
  if (!s.transaction) return SQLITE_OK;
  Failure f = s.check_process();
  if (!f) f = with_index(t, s.judge_numbers(s.transaction->commit(s.durable)));
  if (!f && !s.durable && !s.changed.empty())
    s.undoable[client::last_restart(*s.cluster->catalog())] = s.cluster->now();
  s.end();
  return f ? failed(t, f) : SQLITE_OK;
}

int commit(sqlite3_vtab* v) {
  table_of(v).state->joined = table_of(v).written = false;
  if (table_of(v).state->embedded) table_of(v).state->row_numbers.clear();
  return SQLITE_OK;
}

int rollback(sqlite3_vtab* v) {
  table_of(v).state->joined = table_of(v).written = false;
  table_of(v).state->end();
  return SQLITE_OK;
}

// A statement that may fail halfway has a savepoint, too. A table that joins later hears of the last savepoint only.
int savepoint(sqlite3_vtab* v, int number) {
  VirtualTable& t = table_of(v);
  t.savepoints.resize(static_cast<std::size_t>(number) + 1, t.state->changes);
  t.savepoints.push_back(t.state->changes);
  return SQLITE_OK;
}

// The transaction goes on if only local tables have changed since. Savepoint -1 has begun the transaction.
int rollback_to(sqlite3_vtab* v, int number) {
  VirtualTable& t = table_of(v);
  const std::size_t i = number < 0 ? 0 : static_cast<std::size_t>(number) + 1;
  if (i >= t.savepoints.size() || t.savepoints[i] != t.state->changes) t.state->give_up();
  return SQLITE_OK;
}

int rename(sqlite3_vtab* v, const char*) {
  return failed(table_of(v), {Error::illegal_change, "write SELECT ndb_sql('ALTER TABLE ..')"});
}

}  // namespace

const sqlite3_module kModule = {
    .iVersion = 2,
    .xCreate = connect,
    .xConnect = connect,
    .xBestIndex = best_index,
    .xDisconnect = disconnect,
    .xDestroy = destroy,
    .xOpen = open,
    .xClose = close,
    .xFilter = filter,
    .xNext = next,
    .xEof = eof,
    .xColumn = column,
    .xRowid = rowid,
    .xUpdate = update,
    .xBegin = begin,
    .xSync = sync,
    .xCommit = commit,
    .xRollback = rollback,
    .xFindFunction = nullptr,
    .xRename = rename,
    .xSavepoint = savepoint,
    .xRelease = nullptr,
    .xRollbackTo = rollback_to,
    .xShadowName = nullptr,
};

}  // namespace ndb::sql
