// The virtual table. Its declaration has the table's columns, NOT NULL and, if possible, its primary key, so that
// PRAGMA table_info knows them. SQLite identifies the rows that it changes by number (a key of several columns cannot
// serve); state.h has the numbers.
#include <algorithm>
#include <cstring>
#include <new>

#include "handler/write_effects.h"
#include "meta/declared.h"
#include "sql/convert.h"
#include "sql/cursor.h"
#include "sql/ddl/definition.h"
#include "sql/encode_row.h"
#include "sql/exact.h"
#include "sql/local_files.h"
#include "sql/locking_query.h"
#include "sql/locking_reads.h"
#include "sql/plan.h"
#include "sql/state.h"
#include "sql/text_conditions.h"
#include "sql/tokens.h"
#include "base/text.h"
#include "client/constraints/unique_key.h"

namespace ndb::sql {

namespace {

// A statement that writes locks the rows that it reads in the transaction's tables.
handler::Locking locking_of(const Cursor& c) {
  if (c.query) return c.query->locking(c.table);
  const VirtualTable& t = table_of(c.pVtab);
  const bool writes = t.written && !t.state->reading_only, holds = c.holds && t.state->transaction.open();
  const client::Lock held =
      c.plan != kCount && expects_write(*t.state) ? client::Lock::exclusive : client::Lock::shared;
  return {.lock = writes  ? client::Lock::exclusive
                  : holds ? held
                          : client::Lock::none,
          .batch = handler::kLockedTogether,
          .reads_all = writes && t.state->lone_statement,
          .to_end = writes && t.state->lone_statement,
          .alone = c.is_alone,
          .shares_absent_keys = writes};
}

int failed(VirtualTable& t, Failure f) {
  if (f.error == handler::kSnapshotConflict) {
    f = {Error::row_changed,
         "another transaction has changed a row of table '" + t.table.name() + "' since this one began to read"};
    t.state->transaction.give_up();
  }
  const bool has_changed = f.error == Error::snapshot_table_changed && !t.state->transaction.read_view().has_snapshot();
  if (has_changed && t.state->cluster->catalog()->table(t.table.id()) == nullptr) f = {Error::no_such_table, {}};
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
  if (constraint) return SQLITE_CONSTRAINT;
  return is_temporary(f.error) || f.error == Error::lock_wait_timeout ? SQLITE_LOCKED : SQLITE_ERROR;
}

// For any PRIMARY KEY but an INTEGER one, SQLite invents an index with an arbitrary root page, which PRAGMA
// integrity_check then reports as corrupt. A session keeps that pragma away from these tables, but a program does not.
std::string declaration_of(const meta::Table& t, bool embedded) {
  std::string columns, key;
  for (const std::uint16_t i : declared_columns(t)) {
    const meta::Column& c = t.columns[i];
    std::string type = declared_type(c);
    if (c.hidden)
      type = c.auto_increment ? "BIGINT HIDDEN" : "BLOB HIDDEN";
    else if (embedded && is_text_in_extension(c))
      type = "TEXT COLLATE " + std::string(kExactCollation);
    else if (embedded && is_integer(c.type) && t.primary_key == std::vector{i})
      type = "INTEGER PRIMARY KEY";
    if (c.collation != meta::Collation::none) type += " COLLATE " + std::string(name_of(c.collation));
    columns += (columns.empty() ? "" : ", ") + quoted(c.name) + " " + type + (c.nullable ? "" : " NOT NULL");
  }
  for (const std::uint16_t c : t.primary_key) key += (key.empty() ? "" : ", ") + quoted(t.columns[c].name);
  return "CREATE TABLE x(" + columns + (embedded || t.hidden_key() >= 0 ? ")" : ", PRIMARY KEY(" + key + "))");
}

int connect(sqlite3* db, void* aux, int argc, const char* const* argv, sqlite3_vtab** out, char** message) {
  auto* state = static_cast<Session::State*>(aux);
  const Failure forked = state->check_process();
  const bool alias = argc > 3;  // of the table that its argument names
  const std::string key = alias ? alias_key(argv[1], argv[2]) : argv[2];
  auto t = forked ? forked : state->cluster->known_table(alias ? unquoted(argv[3]) : key);
  // SQLite connects to a table before it drops it, if it has read its schema again since.
  if (!t && state->own_statement && state->declared.contains(key)) t = state->declared.at(key);
  if (!t) {
    *message = sqlite3_mprintf("%s", t.failure().sentence().c_str());
    return SQLITE_ERROR;
  }
  const std::string declaration = declaration_of(t->definition(), state->embedded);
  if (int rc = sqlite3_declare_vtab(db, declaration.c_str()); rc != SQLITE_OK) return rc;
  sqlite3_vtab_config(db, SQLITE_VTAB_CONSTRAINT_SUPPORT, 1);
  auto* v = new VirtualTable{};
  v->state = state;
  v->schema = argv[1];
  v->name = argv[2];
  v->table = state->declared[key] = *t;
  v->declared = declared_columns(t->definition());
  v->writer.emplace(state->transaction, *t);
  state->connected.insert(v);
  *out = v;
  return SQLITE_OK;
}

int disconnect(sqlite3_vtab* t) {
  table_of(t).state->connected.erase(&table_of(t));
  delete &table_of(t);
  return SQLITE_OK;
}

// A program's DROP TABLE would drop nothing in the cluster, and take the table out of the open transaction.
int destroy(sqlite3_vtab* t) { return table_of(t).state->own_statement ? disconnect(t) : SQLITE_PERM; }

int open(sqlite3_vtab* v, sqlite3_vtab_cursor** out) {
  if (Failure f = table_of(v).state->check_name(table_of(v).table)) return failed(table_of(v), f);
  Session::State& s = *table_of(v).state;
  if (s.embedded) s.watch_statements();
  auto query = LockingQuery::of_running_statement(s);
  if (!query) return failed(table_of(v), query.failure());
  std::vector<WideNumbers::Use> uses;
  if (s.embedded) uses = uses_of_wide_numbers(table_of(v));
  if (Failure f = check_uses(table_of(v), uses)) return failed(table_of(v), f);
  auto* cursor = new Cursor(table_of(v));
  s.cursors.add(cursor);
  cursor->query = std::move(*query);
  cursor->uses = std::move(uses);
  *out = cursor;
  return SQLITE_OK;
}

int close(sqlite3_vtab_cursor* c) {
  Session::State& s = *table_of(c->pVtab).state;
  s.cursors.remove(static_cast<Cursor*>(c));
  s.open_reads.remove(c);
  const bool had_clause = static_cast<Cursor*>(c)->query != nullptr;
  delete static_cast<Cursor*>(c);
  if (had_clause) end_locking_query(s);
  if (s.embedded && s.cursors.empty() && s.transaction.reads_moments() && !s.own_statement) {
    const bool hears_of_end = s.joined && sqlite3_get_autocommit(s.db) == 0;
    hears_of_end ? s.transaction.read_view().end_statement() : s.transaction.read_view().end_snapshot();
  }
  return SQLITE_OK;
}

// A write transaction cannot lock a row that its query does not find, but it must not find the row later.
Failure row_by_key(Cursor& c, const std::vector<Condition>& all, Bytes key) {
  VirtualTable& t = table_of(c.pVtab);
  handler::Transaction& x = t.state->transaction;
  const bool writes = c.rows.locks() && !c.query && !t.state->reading_only && t.state->lone_statement;
  const Result<bool> locked = writes ? c.lock_ahead.start(c, all, key) : false;
  Failure f = !locked || *locked ? locked.failure() : c.rows.by_key(key);
  if (f || !c.holds || !c.rows.locks() || x.writes().own(t.table.id(), key) != nullptr) return f;
  if (c.rows.at_end() && t.state->reading_only) x.locks().rely_on_absence(t.table, key);
  return {!c.rows.at_end() && x.locks().relies_on_absence(t.table, key) ? Error::row_changed : Error::ok, {}};
}

// The row with these values of a key, the primary one or that of a unique index.
Failure one_row(Cursor& c, const std::vector<Condition>& all) {
  const VirtualTable& t = table_of(c.pVtab);
  const int plan = c.plan;
  const meta::Table& definition = t.table.definition();
  const std::size_t index = plan == kPoint ? 0 : static_cast<std::size_t>(plan - kUnique);
  const auto& columns = plan == kPoint ? definition.primary_key : definition.unique[index].columns;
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
  const auto encode = [&] {
    return plan == kPoint ? t.table.shape().encode_key(key, encoded) : encode_unique_key(t.table, index, key, encoded);
  };
  if (!possible || encode() != Error::ok) {
    c.rows.nothing();
    return {};
  }
  return plan == kPoint ? row_by_key(c, all, encoded.view()) : c.rows.by_unique(index, key);
}

// For the scans of a cursor; none = all. The read that locks a row brings all of it.
std::vector<std::uint16_t> scanned_columns(const Cursor& c) {
  if (c.query || (c.table.written && !c.rows.locks())) return {};  // rowid() keeps their images
  return columns_in(c.table.table, c.rows.locks() && finds_rows_to_update(c.plan_text) ? 0 : used_columns(c.plan_text));
}

// A statement that writes cannot pause, so its locks last. A write that waits could still cascade to the rows.
bool may_lock_next_keys(const Session::State& s) {
  return !s.reading_only && s.lone_statement && s.transaction.locks_ranges() && !s.transaction.writes().has_collected();
}

// Positions the cursor on the first row that may pass the conditions.
Failure start(Cursor& c, const std::vector<Condition>& all) {
  VirtualTable& t = table_of(c.pVtab);
  const int plan = c.plan;
  c.look_ahead.forget();
  const auto* chosen = c.query ? c.query->chosen(t) : nullptr;
  if (chosen != nullptr && plan < kRange) return c.rows.given(*chosen, {.filter = filter_of(t.table, all)});
  const bool changed =
      c.query || t.state->transaction.writes().changed(t.table.id()) != nullptr;  // so no shortcut is taken
  Failure f;
  if (plan == kCount && !c.rows.locks() && !changed) {
    f = c.rows.count_only();
    if (!f && t.state->counted) t.state->counted = c.rows.take_count();
    return f;
  }
  const bool sorted = plan >= kRange && ((plan - kRange) & 2) != 0;
  if (!c.rows.locks() && !changed && t.state->lone_statement) {
    if (const Result<bool> started = c.look_ahead.start(all, sorted); !started || *started) return started.failure();
  }
  if (c.rows.locks() && !changed && may_lock_next_keys(*t.state)) {
    const Result<bool> started = c.look_ahead.start_locked(all, sorted, locking_of(c));
    if (!started || *started) return started.failure();
  }
  if (plan >= kRange) {
    auto [options, loose] = range_of(t, plan, all);
    options.columns = scanned_columns(c);
    f = chosen != nullptr ? c.rows.given(*chosen, std::move(options), sorted) : c.rows.scan(std::move(options), sorted);
    if (!f && sorted && loose > 0) f = c.rows.sort_behind(loose);
  } else if ((plan == kPoint || plan >= kUnique) && names_one_row(t.table, all))
    f = one_row(c, all);
  else
    f = c.rows.scan({.filter = filter_of(t.table, all), .columns = scanned_columns(c)});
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

void note_open_read(Cursor& c) {
  Session::State& s = *c.table.state;
  if (s.chosen_level || c.query || c.rows.locks() || c.rows.at_end()) return;
  if (s.transaction.read_view().has_moment())
    s.open_reads.add_snapshot(&c, c.table.table.id(), s.transaction.read_view().committed());
  else if (c.is_alone)
    s.open_reads.add_row(&c, c.table.table.id(), c.rows.image());
}

int filter(sqlite3_vtab_cursor* cursor, int plan, const char* plan_text, int argc, sqlite3_value** argv) {
  auto& c = *static_cast<Cursor*>(cursor);
  VirtualTable& t = table_of(c.pVtab);
  if (!t.state->reading_only && !t.state->own_statement) t.state->only_locks = t.state->only_reads = false;
  if (Failure f = c.query ? prepare_locking_query(t) : Failure{}) return failed(t, f);
  if (Failure f = c.query ? c.query->prepare(t, {argv, static_cast<std::size_t>(argc)}) : Failure{})
    return failed(t, f);
  // Row locks cannot keep a count from changing, so none are taken for it.
  const bool counts = plan == kCount && !t.state->transaction.locks_ranges();
  const Result<bool> holds = counts || c.query ? Result<bool>(false) : prepare_locking_read(t);
  if (!holds) return failed(t, holds.failure());
  if (t.state->embedded) t.state->watch_statements();
  c.plan = plan;
  c.number.reset();
  c.plan_text = plan_text;
  c.started = t.state->cursors.next_start();
  c.look_ahead.forget();
  c.lock_ahead.forget();
  c.passes.reset();
  c.holds = *holds;
  auto all = conditions(plan_text, argc, argv);
  const bool by_key = (plan == kPoint || (plan >= kUnique && plan < kRange)) && std::ranges::none_of(all, is_list);
  c.is_alone = by_key && !c.query && reads_one_table_once(t) && names_one_row(t.table, all);
  c.rows.set_locking(locking_of(c));
  c.rows.nothing();
  const auto is_null = [](const Condition& x) {
    return needs_value(x) && !is_list(x) && sqlite3_value_type(x.value) == SQLITE_NULL;
  };
  if (std::ranges::any_of(all, is_null)) return SQLITE_OK;  // null compares with nothing
  if (Failure f = ignore_doubtful(t, &all)) return failed(t, f);
  if (std::ranges::any_of(all, is_list)) c.passes.emplace(t.table, all);
  if (Failure f = c.passes ? follow_passes(c) : start(c, all)) return failed(t, f);
  if (t.state->embedded) note_open_read(c);
  return SQLITE_OK;
}

int next(sqlite3_vtab_cursor* cursor) {
  auto& c = *static_cast<Cursor*>(cursor);
  Session::State& s = *table_of(c.pVtab).state;
  if (c.rows.locks()) {
    if (s.embedded) s.watch_statements();  // the writing one may have ended
    c.rows.set_locking(locking_of(c));
  }
  c.number.reset();
  Failure f = c.rows.next();
  if (!f && c.passes) f = follow_passes(c);
  return f ? failed(table_of(c.pVtab), f) : SQLITE_OK;
}

int eof(sqlite3_vtab_cursor* cursor) { return static_cast<Cursor*>(cursor)->rows.at_end() ? 1 : 0; }

int column(sqlite3_vtab_cursor* cursor, sqlite3_context* ctx, int i) {
  auto& c = *static_cast<Cursor*>(cursor);
  VirtualTable& t = table_of(c.pVtab);
  const std::uint16_t n = t.declared[static_cast<std::size_t>(i)];
  t.state->cursors.note_read(&c, n);
  if (const store::ColumnShape& s = t.table.shape().column(n);  // the commonest case, without a store::Value
      s.column.type == meta::Type::integer && s.added == 0 && !c.rows.image().empty()) {
    const bool null = t.table.shape().is_null(c.rows.image(), n);
    null ? sqlite3_result_null(ctx) : sqlite3_result_int(ctx, load<std::int32_t>(c.rows.image().data() + s.slot));
    return SQLITE_OK;
  }
  store::Value value = c.rows.image().empty() ? store::Value() : t.table.shape().get(c.rows.image(), n);
  std::string whole;
  if (value.reference && sqlite3_vtab_nochange(ctx) != 0) {
    store::KeyBuffer buffer;
    t.state->unread[{t.table.id(), std::string(t.table.shape().key_of(c.rows.image(), buffer))}] = c.rows.image();
    return SQLITE_OK;
  }
  if (value.reference) {
    if (Failure f = c.rows.read_value(value, [&](Bytes piece) { whole += piece; })) return failed(t, f);
    value = store::Value::of_bytes(whole);
  }
  if (!c.uses.empty()) {
    const auto given =
        give_wide_number(t.table.definition().columns[n], value, c.uses[static_cast<std::size_t>(i)], ctx);
    if (!given) return failed(t, given.failure());
    if (*given) return SQLITE_OK;
  }
  (t.state->embedded ? to_sqlite_in_extension : to_sqlite)(t.table.definition().columns[n], value, ctx);
  return SQLITE_OK;
}

// Within a transaction, its old image tells whether an update can wait for the next one.
bool needs_old_rows(const VirtualTable& t) {
  if (has_stamps(t.table)) return true;
  return !t.state->reading_only && sqlite3_get_autocommit(t.state->db) == 0 && t.table.definition().has_rules();
}

int rowid(sqlite3_vtab_cursor* cursor, sqlite3_int64* number) {
  auto& c = *static_cast<Cursor*>(cursor);
  VirtualTable& t = table_of(c.pVtab);
  if (c.number) return *number = *c.number, SQLITE_OK;
  if (Failure f = c.rows.need_image()) return failed(t, f);
  if (c.rows.image().empty()) return SQLITE_ERROR;
  if (c.query && c.query->looks_for_candidates(t)) {
    *number = c.query->number_of_candidate(t.table, c.rows.image());
    return SQLITE_OK;
  }
  *number = t.state->row_numbers[t.table.id()].of(t.table, c.rows.image());
  if (t.written && !t.state->reading_only && t.state->lone_statement) c.number = *number;
  if (t.written && c.rows.locks() && !t.state->reading_only) {
    if (Failure f = t.state->open_reads.check_unchanged(t.table, c.rows.image())) return failed(t, f);
  }
  if (t.written) t.writer->will_change(c.rows.image());
  if (t.written && !t.state->reading_only) t.rows_to_change++;
  if (store::KeyBuffer buffer; t.written && needs_old_rows(t))
    t.state->unread[{t.table.id(), std::string(t.table.shape().key_of(c.rows.image(), buffer))}] = c.rows.image();
  return SQLITE_OK;
}

handler::WriteOptions write_options(const VirtualTable& t) {
  const Session::State& s = *t.state;
  using enum handler::OnConflict;
  // Only a statement that is a transaction of its own sends its writes together. Others must get their own failures,
  // and see the cascades of those before. OR FAIL keeps the rows before the one that fails.
  const bool collects = sqlite3_get_autocommit(s.db) != 0 && !s.commits_later && is_named(t) &&
                        sqlite3_vtab_on_conflict(s.db) != SQLITE_FAIL;
  return {t.ignores ? ignore : t.resolves ? replace : fail, collects, t.numbered, true};
}

// Within a transaction, SQLite has found all rows of an UPDATE or a DELETE before it changes the first. If no rule can
// refuse these changes, they are sent together, at the latest with that of the last row.
bool waits_for_next_row(const VirtualTable& t) {
  const Session::State& s = *t.state;
  return t.rows_to_change > 0 && sqlite3_vtab_on_conflict(s.db) == SQLITE_ABORT && is_named(t);
}

bool has_rules(const VirtualTable& t) { return handler::newest(t.table, *t.state->cluster->catalog()).has_rules(); }

// Of an update that keeps the key of a row that the statement has locked.
handler::UpdateEffect effect_of(VirtualTable& t, const std::string& key, Bytes after) {
  Session::State& s = *t.state;
  if (t.resolves || sqlite3_get_autocommit(s.db) != 0 || !t.table.definition().has_rules())
    return {has_rules(t) ? handler::Effect::unknown : handler::Effect::none};
  const auto before = s.unread.find({t.table.id(), key});
  const handler::OwnRows::Row* own = s.transaction.writes().own(t.table.id(), key);
  if (before == s.unread.end() || (own != nullptr && *own != before->second)) return {handler::Effect::unknown};
  return handler::effect_of_update(s.transaction, t.table, before->second, after);
}

// `is_certain`: no rule can refuse it, and it changes no other row of a user.
template <class Write>
Result<bool> write_row(VirtualTable& t, bool is_certain, Write write) {
  handler::Transaction& x = t.state->transaction;
  handler::WriteOptions options = write_options(t);
  if (options.collects) return write(options);
  options.collects = is_certain && waits_for_next_row(t);
  if (Failure f = options.collects ? Failure{} : x.writes().flush()) return f;
  return write(options);
}

// OR REPLACE overwrites a row without reading it, although the program may have read an earlier version.
Failure check_replaced_row(VirtualTable& t, Bytes image) {
  Session::State& s = *t.state;
  if (s.transaction.read_view().conflicts() == nullptr && s.open_reads.empty()) return {};
  store::KeyBuffer buffer;
  handler::RowSource row(s.transaction, t.table, {.lock = client::Lock::exclusive});
  if (Failure f = row.by_key(t.table.shape().key_of(image, buffer))) return f;
  return row.at_end() ? Failure{} : s.open_reads.check_unchanged(t.table, row.image());
}

// Inserts a row, or updates the one with `old_key`. False: OR IGNORE skips it.
Result<bool> put(VirtualTable& t, const std::string* old_key, sqlite3_value** argv, sqlite3_int64* inserted) {
  const bool sets_rowid = old_key != nullptr ? sqlite3_value_int64(argv[1]) != sqlite3_value_int64(argv[0])
                                             : sqlite3_value_type(argv[1]) != SQLITE_NULL;
  if (sets_rowid) return {Error::illegal_change, "a rowid cannot be set; name the column of the primary key"};
  Writer& image = t.encoded.image;
  image.clear();
  if (Failure f = encode_row(t, old_key, argv + 2, &image)) return f;
  if (t.ignores && t.state->returning)
    return {Error::illegal_change, "RETURNING would also show the rows that OR IGNORE skips; use changes() or SELECT"};
  // Outside BEGIN, the statement's own source is the only thing that it has read.
  const bool has_read_before = sqlite3_get_autocommit(t.state->db) == 0 || !t.state->lone_statement;
  if (t.resolves && !t.ignores && has_read_before) {
    if (Failure f = check_replaced_row(t, image.view())) return f;
  }
  if (store::KeyBuffer buffer; old_key != nullptr) {
    const bool keeps_key = t.table.shape().key_of(image.view(), buffer) == *old_key;
    handler::UpdateEffect update{handler::Effect::unknown};
    if (keeps_key) update = effect_of(t, *old_key, image.view());
    return write_row(t, update.effect <= handler::Effect::hidden, [&](handler::WriteOptions options) {
      options.patch = update.patch;
      return t.writer->update(*old_key, image.view(), options);
    });
  }
  *inserted = RowNumbers().of(t.table, image.view());
  for (std::uint16_t c = 0; c < t.table.shape().columns(); c++) {
    if (t.table.definition().columns[c].auto_increment) *inserted = t.table.shape().get(image.view(), c).i;
  }
  return write_row(t, false, [&](const auto& options) { return t.writer->insert(image.view(), options); });
}

// argv[0]: the number of the old row, or null for an INSERT; argv[1]: that of the new one; then the columns.
int update(sqlite3_vtab* v, int argc, sqlite3_value** argv, sqlite3_int64* inserted) {
  VirtualTable& t = table_of(v);
  Session::State& s = *t.state;
  if (s.transaction.read_view().has_snapshot()) return failed(t, {Error::read_only_snapshot, {}});
  s.transaction.begin();
  t.just_joined = s.only_locks = s.only_reads = false;
  const int on_conflict = sqlite3_vtab_on_conflict(s.db);
  t.ignores = on_conflict == SQLITE_IGNORE;
  t.resolves = t.ignores || on_conflict == SQLITE_REPLACE;
  if (s.embedded) s.watch_statements();
  std::string old_key;
  const bool had = sqlite3_value_type(argv[0]) != SQLITE_NULL;
  if (argc == 1 || !had) s.statistics[t.table.id()].count_change();
  if (had) old_key = s.row_numbers[t.table.id()].key(sqlite3_value_int64(argv[0]));
  if (had && t.rows_to_change > 0) t.rows_to_change--;
  Result<bool> done = true;
  if (argc == 1) {
    s.unread.erase({t.table.id(), old_key});
    done = write_row(t, !has_rules(t), [&](const auto& options) {
      const Failure f = t.writer->remove(old_key, options);
      return f ? Result<bool>(f) : true;
    });
  } else if (!had || !t.writer->was_replaced(old_key)) {
    done = put(t, had ? &old_key : nullptr, argv, inserted);
  }
  had ? s.seen.note_match(s.transaction) : s.seen.note_insert(s.transaction);  // it may have waited for a restart
  if (done) return *done ? SQLITE_OK : SQLITE_CONSTRAINT;  // SQLite does not count a row that it ignores
  const bool repeat = is_temporary(done.error()) || done.error() == Error::no_such_table;  // the whole transaction
  if (repeat) s.transaction.give_up();
  return failed(t, done.failure());
}

int begin(sqlite3_vtab* v) {
  VirtualTable& t = table_of(v);
  Session::State& s = *t.state;
  if (Failure f = s.check_name(t.table)) return failed(t, f);
  if (s.transaction.read_view().has_snapshot() && !s.own_statement) return failed(t, {Error::read_only_snapshot, {}});
  s.transaction.begin();
  if (!s.joined) s.savepoints.assign(1, sqlite3_get_autocommit(s.db) != 0 ? 0 : s.transaction.mark());
  s.joined = t.just_joined = true;
  t.written = !s.transaction.read_view().has_snapshot();
  t.writer->forget_reads();
  t.rows_to_change = 0;
  return SQLITE_OK;
}

// SQLite asks every table whether it can commit: the first one commits for all. If a local file is locked,
// SQLite's transaction goes on without another begin(), so `written` must stay.
int sync(sqlite3_vtab* v) {
  VirtualTable& t = table_of(v);
  Session::State& s = *t.state;
  if (!s.transaction.active()) return SQLITE_OK;
  Failure f = s.check_process();
  if (!f && s.embedded && s.transaction.writes().has_changes()) {
    const bool was_own = std::exchange(s.own_statement, true);
    const Result<bool> is_ready = prepare_local_files(s.db);
    s.own_statement = was_own;
    if (is_ready && !*is_ready) return SQLITE_BUSY;  // the program may repeat the COMMIT
    f = is_ready.failure();
  }
  if (!f) f = handler::ConflictProbe(s.transaction, t.table).name_index(s.transaction.commit(s.durable));
  if (!f && s.durable) f = s.seen.await(s.transaction);
  if (!f && !s.durable && s.transaction.writes().has_changes())
    s.undoable[client::last_restart(*s.cluster->catalog())] = s.cluster->now();
  s.end();
  return f ? failed(t, f) : SQLITE_OK;
}

int commit(sqlite3_vtab* v) {
  table_of(v).state->transaction.read_view().end_snapshot();
  table_of(v).state->open_reads.end_transaction();
  table_of(v).state->joined = table_of(v).written = false;
  if (table_of(v).state->embedded) table_of(v).state->row_numbers.clear();
  return SQLITE_OK;
}

int rollback(sqlite3_vtab* v) {
  table_of(v).state->transaction.read_view().end_snapshot();
  table_of(v).state->open_reads.end_transaction();
  table_of(v).state->joined = table_of(v).written = false;
  table_of(v).state->end();
  return SQLITE_OK;
}

// The place in State::savepoints. Savepoint -1 has begun the transaction.
std::size_t place_of(int savepoint) { return savepoint < 0 ? 0 : static_cast<std::size_t>(savepoint) + 1; }

int release(sqlite3_vtab* v, int number) {
  Session::State& s = *table_of(v).state;
  const std::size_t place = place_of(number);
  // A statement may have changed fewer rows than it had found. SQLite rolls the transaction back if this fails.
  const bool waiting = s.transaction.writes().has_collected() && sqlite3_get_autocommit(s.db) == 0;
  if (Failure f = waiting ? s.transaction.writes().flush() : Failure{}) return failed(table_of(v), f);
  if (place == 0 || place >= s.savepoints.size()) return SQLITE_OK;
  s.transaction.release(s.savepoints[place]);
  s.savepoints.resize(place);
  return SQLITE_OK;
}

// SQLite tells each table of the transaction about each savepoint, also about that of a statement which may fail
// halfway. A table that joins later hears of the last one, which exists already.
int savepoint(sqlite3_vtab* v, int number) {
  Session::State& s = *table_of(v).state;
  const std::size_t place = place_of(number);
  if (Failure f = s.check_process()) return failed(table_of(v), f);
  table_of(v).rows_to_change = 0;
  if (const int rc = std::exchange(table_of(v).just_joined, false) ? SQLITE_OK : release(v, number)) return rc;
  while (s.savepoints.size() <= place) s.savepoints.push_back(s.transaction.mark());
  return SQLITE_OK;
}

int rollback_to(sqlite3_vtab* v, int number) {
  Session::State& s = *table_of(v).state;
  const std::size_t place = place_of(number);
  if (s.check_process()) return SQLITE_OK;  // COMMIT fails
  s.transaction.roll_back(place < s.savepoints.size() ? s.savepoints[place] : 0);
  if (place < s.savepoints.size()) s.savepoints.resize(place + 1);
  return SQLITE_OK;
}

int rename(sqlite3_vtab* v, const char*) {
  return failed(table_of(v), {Error::illegal_change, "write SELECT ndb_sql('ALTER TABLE ..')"});
}

}  // namespace

// Later versions of SQLite add members, which iVersion leaves unused.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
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
    .xRelease = release,
    .xRollbackTo = rollback_to,
    .xShadowName = nullptr,
};
#pragma GCC diagnostic pop

}  // namespace ndb::sql
