#include "replay/native_backup.h"

#include <algorithm>

#include "base/text.h"
#include "admin/connect.h"
#include "admin/status.h"
#include "client/side_table.h"
#include "meta/features.h"
#include "os/files.h"

namespace ndb::restore {

namespace {

using native::ObjectKind;
using native::StoredRow;
using native::Type;

constexpr std::string_view kPartNumber = "NDB$PART", kPartData = "NDB$DATA";
constexpr std::string_view kCounters = "sys.SYSTAB_0";  // the id of a table, and its next AUTO_INCREMENT number

// Tables that NDB Cluster keeps for itself.
bool internal(const native::Table& t) {
  return t.kind != ObjectKind::user_table || t.holds_parts || t.database == "sys" || t.database == "mysql" ||
         t.name.starts_with("NDB$");
}

bool has_date(Type t) { return t == Type::date || t == Type::datetime || t == Type::timestamp; }

}  // namespace

Restorer::Restorer(admin::Client& tool, native::Backup backup, Options options)
    : Restoration(tool, std::move(options)), backup_(std::move(backup)) {}

Failure Restorer::choose_tables() {
  std::vector<Candidate> tables;
  for (const auto& [id, t] : backup_.tables) {
    if (!internal(t)) tables.push_back({id, t.name, full_name(t)});
  }
  return choose(tables);
}

Failure Restorer::define_tables() {
  std::map<std::uint32_t, meta::Table> tables;
  for (const auto& [id, r] : restored_) {
    auto t = definitions_.define(backup_.tables.at(id));
    if (!t) return t.failure();
    t->name = r.name;
    tables[id] = std::move(*t);
  }
  disk_objects_ = definitions_.disk_objects();
  return create_tables(tables, true);
}

Failure Restorer::find_losses(client::Cluster& /*cluster*/, const std::set<std::uint32_t>& missing) {
  for (std::string& loss : definitions_.losses(missing)) losses_.add(std::move(loss));
  if (options_.dry_run) return {};
  for (const std::string& difference : definitions_.differences(missing)) tool_.note("warning: " + difference);
  return {};
}

Failure Restorer::each_value(std::uint32_t table, std::uint16_t column, const TakeValue& take) {
  texts_.assign(backup_.tables.at(table).columns.size(), {});
  return each_row({table}, [&](const native::Table& t, const StoredRow& row) {
    loading::TextField field;
    const bool is_readable = value_text(t, row, column, &field).empty();  // else its row will be rejected
    if (is_readable) take({.text = field.text, .is_null = field.kind == loading::TextField::Kind::null});
    return Failure{};
  });
}

Failure Restorer::take_part(const native::Table& parts, const StoredRow& row) {
  std::string key;
  std::uint32_t number = 0;
  const std::string* data = nullptr;
  for (std::size_t i = 0; i < parts.columns.size(); i++) {
    const native::Column& c = parts.columns[i];
    if (!row[i]) continue;
    if (c.name == kPartNumber && row[i]->size() >= 4) number = load<std::uint32_t>(row[i]->data());
    if (c.name == kPartData) data = &*row[i];
    if (c.key && !c.name.starts_with("NDB$")) native::append_key_part(c, *row[i], &key);
  }
  if (data != nullptr) parts_[parts.parts_of][{key, parts.parts_column}][number] = *data;
  return {};
}

void Restorer::take_counter(const StoredRow& row) {
  if (row.size() != 2 || !row[0] || !row[1] || row[0]->size() < 4 || row[1]->size() < 8) return;
  counters_[load<std::uint32_t>(row[0]->data())] = load<std::uint64_t>(row[1]->data());
}

// The numbers of rows that were deleted are not used again.
Failure Restorer::raise_counters() {
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  for (const auto& [id, r] : restored_) {
    const auto table = cluster ? (*cluster)->table(r.name) : cluster.failure();
    if (!table) return table.failure();
    if (Failure f = client::SideTable(**cluster, *table).raise_counter(counters_[id])) return f;
  }
  return {};
}

Failure Restorer::survey() {
  for (const native::FileSet& files : backup_.files) {
    if (Failure f = changes_.read(files.log, options_.password, backup_)) return f;
  }
  std::set<std::uint32_t> measured;
  for (const auto& [id, r] : restored_) {
    if (options_.schema && !options_.print && NativeDefinitions::depends_on_rows(backup_.tables.at(id)))
      measured.insert(id);
  }
  StoredRow row;
  for (const native::FileSet& files : backup_.files) {
    Failure failure = native::each_row(
        backup_, files, options_.password, &fragments_, [&](const native::Table& t, Bytes bytes) -> Failure {
          if (measured.contains(t.id) && native::split_row(t, bytes, &row)) definitions_.see(t, row);
          rows_ += restored_.count(t.id);
          if ((options_.dry_run || !options_.print) && restored_.contains(t.id)) {
            restored_[t.id].rows++;
            restored_[t.id].bytes += bytes.size();
          }
          if (full_name(t) == kCounters && native::split_row(t, bytes, &row)) take_counter(row);
          if (!t.holds_parts || restored_.count(t.parts_of) == 0) return {};
          if (!native::split_row(t, bytes, &row)) return {Error::bad_row_image, {}};
          native::Change* change = changes_.find(t, native::key_of(t, row));
          return change != nullptr && !native::Changes::apply(*change, &row) ? Failure{} : take_part(t, row);
        });
    if (failure) return failure;
  }
  for (const auto& [id, t] : backup_.tables) {
    if (!t.holds_parts || restored_.count(t.parts_of) == 0) continue;
    if (Failure f = changes_.each_new(t, [&, &parts = t](const StoredRow& r) { return take_part(parts, r); })) return f;
  }
  return {};
}

std::string Restorer::long_value(const native::Table& t, const StoredRow& row, std::size_t column, std::string* out) {
  native::LongValue v;
  if (!native::split_long(*row[column], &v)) return "its head is damaged";
  out->assign(v.first);
  const auto table = parts_.find(t.id);
  if (out->size() < v.bytes && table != parts_.end()) {
    const auto parts = table->second.find({native::key_of(t, row), static_cast<std::uint32_t>(column)});
    if (parts != table->second.end()) {
      for (const auto& [number, part] : parts->second) out->append(part);
    }
  }
  return out->size() == v.bytes ? std::string() : "a part of it is missing in the backup";
}

std::string Restorer::value_text(const native::Table& t, const StoredRow& row, std::size_t i, loading::TextField* f) {
  const native::Column& c = t.columns[i];
  std::string& text = texts_[i];
  text.clear();
  f->kind = loading::TextField::Kind::null;
  if (!row[i]) return {};
  std::string whole;
  if (c.is_blob()) {
    if (std::string why = long_value(t, row, i, &whole); !why.empty()) return "column '" + c.name + "': " + why;
  }
  if (!native::text_of(c, c.is_blob() ? Bytes(whole) : Bytes(*row[i]), &text))
    return "column '" + c.name + "': its bytes are no value of its type";
  if (has_date(c.type) && text.starts_with("0000-00-00") && !options_.zero_date.empty()) {
    if (options_.zero_date == "null" && c.nullable) return {};
    if (options_.zero_date != "null") text.replace(0, 10, options_.zero_date);
  }
  f->kind = loading::TextField::Kind::text;
  f->text = text;
  return {};
}

Failure Restorer::put(const native::Table& t, const StoredRow& row) {
  if (open_ != t.id) {
    if (Failure f = end_table()) return f;
    if (Failure f = begin_table(t)) return f;
  }
  Restored& r = restored_[t.id];
  r.rows++;
  if (++done_ % 1024 == 0 && progress) progress(done_);
  std::string why;
  for (std::size_t i = 0; i < columns_.size() && why.empty(); i++)
    why = value_text(t, row, columns_[i], &record_.fields[i]);
  if (options_.print && why.empty()) return print_row(r, record_.fields);
  Bytes image;
  if (why.empty()) image = builder_.build(record_, &why);
  if (why.empty()) return load_row(r, image);
  if (loader_ && loader_->encoding_failure()) return loader_->encoding_failure();
  r.rejected++;
  reject(fmt::format("table '{}', row {}: {}", r.name, r.rows, why));
  return {};
}

Failure Restorer::begin_table(const native::Table& t) {
  Restored& r = restored_[t.id];
  if (Failure f = options_.print ? Failure{} : open_loader(r)) return f;
  std::vector<std::string> names;
  columns_.clear();
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    if (!options_.print && !has_column(*loader_->table(), t.columns[i].name)) continue;
    columns_.push_back(i);
    names.push_back(t.columns[i].name);
  }
  texts_.assign(t.columns.size(), {});
  record_.fields.assign(names.size(), {});
  open_ = t.id;
  if (options_.print) return {};
  if (Failure f = builder_.begin(
          loader_->table(),
          {{}, true, std::bind_front(&loading::Loader::encode, loader_.get()), os::utc_text(os::unix_now_ns())}))
    return f;
  const Failure f = builder_.name_fields(names);
  return f ? Failure{f.error, "table '" + r.name + "': " + f.sentence()} : f;
}

Failure Restorer::end_table() {
  open_ = 0;
  return close_loader();
}

// As they were at the moment of the backup.
Failure Restorer::each_row(const std::set<std::uint32_t>& tables, const TakeRow& take) {
  StoredRow row;
  for (const native::FileSet& files : backup_.files) {
    Failure failure = native::each_row(
        backup_, files, options_.password, &fragments_, [&](const native::Table& t, Bytes bytes) -> Failure {
          if (!tables.contains(t.id)) return {};
          if (!native::split_row(t, bytes, &row)) return {Error::bad_row_image, {}};
          native::Change* change = changes_.find(t, native::key_of(t, row));
          return change != nullptr && !native::Changes::apply(*change, &row) ? Failure{} : take(t, row);
        });
    if (failure) return failure;
  }
  for (const std::uint32_t id : tables) {
    const native::Table& t = backup_.tables.at(id);
    if (Failure f = changes_.each_new(t, [&](const StoredRow& x) { return take(t, x); })) return f;
  }
  return {};
}

Failure Restorer::write_rows() {
  std::set<std::uint32_t> tables;
  for (const auto& [id, r] : restored_) tables.insert(id);
  if (Failure f = each_row(tables, std::bind_front(&Restorer::put, this))) return f;
  return end_table();
}

Failure Restorer::run() {
  if (Failure f = choose_tables()) return f;
  if (Failure f = survey()) return f;
  for (const auto& [id, r] : restored_) {
    const std::uint32_t all = backup_.tables.at(id).fragments;
    if (fragments_[id].size() >= all || options_.one_node) continue;
    return {Error::os_failed,
            fmt::format("the files hold {} of the {} fragments of table '{}': the files of a data node are missing",
                        fragments_[id].size(), all, r.from)};
  }
  if (options_.print) return write_rows();
  if (Failure f = define_tables()) return f;
  if (options_.dry_run) return {};
  if (!options_.data) return options_.check_only ? check_constraints() : Failure{};
  if (Failure f = raise_counters()) return f;
  if (Failure f = write_rows()) return f;
  if (Failure f = verify()) return f;
  return check_constraints();
}

}  // namespace ndb::restore
