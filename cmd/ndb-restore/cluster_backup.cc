#include "cluster_backup.h"

#include <algorithm>

#include "base/text.h"
#include "client/text.h"

namespace ndb::restore {

Failure ClusterBackup::open(std::vector<FilePart> parts, std::uint64_t backup) {
  files_ = std::move(parts);
  const Result<std::uint64_t> chosen = backup == 0 && options_.until ? newest_before(*options_.until) : backup;
  if (!chosen) return chosen.failure();
  for (FilePart& part : files_) reader_.add(part);
  if (Failure f = reader_.open(*chosen, options_.password)) return f;
  if (Failure f = reader_.check()) return f;  // before anything is made
  if (Failure f = reader_.read_changes()) return f;
  epoch_ = reader_.epoch();
  if (Failure f = options_.until ? replay_archive(*options_.until) : Failure{}) return f;
  std::vector<Candidate> tables;
  for (const auto& [id, t] : reader_.tables()) {
    if (t.index_of == 0 && !t.name.empty()) tables.push_back({id, t.name, t.name});
  }
  rows_ = reader_.rows();
  return choose(tables);
}

// If there is none, the oldest one: replay_archive() then says what can be restored.
Result<std::uint64_t> ClusterBackup::newest_before(const feed::PointInTime& until) {
  std::set<std::uint64_t, std::greater<>> ids;
  for (FilePart& part : files_) {
    const auto name = feed::PartReader(part).identify();
    if (!name) return name.failure();
    ids.insert(name->backup);
  }
  for (const std::uint64_t id : ids) {
    feed::BackupReader reader;
    for (FilePart& part : files_) reader.add(part);
    if (!reader.open(id, options_.password) && reader.epoch() <= until.epoch && reader.written_ms() <= until.time_ms)
      return id;
  }
  return *ids.rbegin();
}

Failure ClusterBackup::replay_archive(const feed::PointInTime& until) {
  const auto names = os::list_directory(options_.archive);
  if (!names)
    return {Error::feed_gap, "there is no archive in '" + options_.archive + "'; --archive names another directory"};
  feed::ArchiveReplay replay(reader_.about().cluster, reader_.epoch(), until,
                             [&](const feed::EntryHead& head, Bytes body) { return reader_.replay(head, body); });
  for (const std::string& name : feed::split_segments(*names, reader_.epoch()).rest) {
    if (!replay.wants_more()) break;
    auto segment = FilePart::open(options_.archive + "/" + name);
    if (Failure f = segment ? replay.read(*segment, options_.password) : segment.failure()) return f;
  }
  epoch_ = replay.epoch();
  const auto when = [](std::uint64_t ms) { return cli::show_when(static_cast<std::int64_t>(ms / 1000)); };
  const std::string backup =
      fmt::format("backup {} is of epoch {} ({} UTC)", id(), reader_.epoch(), when(reader_.written_ms()));
  if (replay.too_early()) return {Error::feed_gap, "that point precedes the backup: " + backup};
  const bool latest = until.epoch == UINT64_MAX && until.time_ms == UINT64_MAX;
  if (replay.reached() || (latest && !replay.gap())) return {};
  return {Error::feed_gap,
          fmt::format("{}, and the archive {} after epoch {} ({} UTC)", backup, replay.gap() ? "has a gap" : "ends",
                      epoch_, when(std::max(replay.time_ms(), reader_.written_ms())))};
}

Failure ClusterBackup::print_rows() {
  for (const auto& [id, r] : restored_) {
    from_ = *store::RowShape::make(reader_.tables().at(id));
    std::vector<client::TextField> fields(from_.columns());
    const Failure f = reader_.each_row(id, [&, &table = r](Bytes image) {
      texts_.assign(fields.size(), {});
      for (std::uint16_t i = 0; i < fields.size(); i++) {
        const store::Value v = from_.get(image, i);
        if (!v.is_null()) client::value_to_text(from_.column(i).column, v, &texts_[i]);
        fields[i] = {texts_[i], v.is_null() ? client::TextField::Kind::null : client::TextField::Kind::text};
      }
      return print_row(table, fields);
    });
    if (f) return f;
  }
  return {};
}

Failure ClusterBackup::run() {
  if (options_.print) return print_rows();
  std::map<std::uint32_t, meta::Table> definitions;
  for (auto& [id, r] : restored_) {
    (definitions[id] = reader_.tables().at(id)).name = r.name;
    if (!options_.dry_run || !options_.data) continue;
    const Failure f = reader_.each_row(id, [&, &table = r](Bytes image) -> Failure {
      table.rows++;
      table.bytes += image.size();
      return {};
    });
    if (f) return f;
  }
  if (Failure f = create_tables(definitions)) return f;
  if (!options_.data || options_.dry_run) return {};
  for (auto& [id, r] : restored_) {
    if (Failure f = write_table(id, r)) return f;
  }
  return verify();
}

Failure ClusterBackup::write_table(std::uint32_t id, Restored& r) {
  if (Failure f = open_loader(r)) return f;
  if (Failure f = prepare(id)) return f;
  std::string why;
  const Failure f = reader_.each_row(id, [&](Bytes image) -> Failure {
    r.rows++;
    if (++done_ % 1024 == 0 && progress) progress(done_);
    why.clear();
    const Bytes row = column_of_.empty() ? image : convert(image, &why);
    if (why.empty()) return load_row(r, row);
    r.rejected++;
    reject(fmt::format("table '{}', row {}: {}", r.name, r.rows, why));
    return {};
  });
  const Failure end = close_loader();
  return f ? f : end;
}

// Compares the table in the backup with the one here. Columns are found by their names.
Failure ClusterBackup::prepare(std::uint32_t id) {
  const meta::Table& then = reader_.tables().at(id);
  const meta::Table& now = *loader_->table();
  column_of_.clear();
  auto shape = store::RowShape::make(then);
  if (!shape) return shape.failure();
  from_ = std::move(*shape);
  if (then.columns == now.columns && then.primary_key == now.primary_key && then.added == now.added) return {};
  values_.assign(now.columns.size(), store::Value::null());
  texts_.assign(now.columns.size(), {});
  scratch_.assign(now.columns.size(), {});
  for (std::size_t i = 0; i < now.columns.size(); i++) {
    const meta::Column& c = now.columns[i];
    const auto same = std::find_if(then.columns.begin(), then.columns.end(),
                                   [&](const meta::Column& x) { return same_name(x.name, c.name); });
    column_of_.push_back(same == then.columns.end() ? -1 : static_cast<int>(same - then.columns.begin()));
    if (same != then.columns.end()) continue;
    if (c.default_value && client::value_from_text(c, *c.default_value, &values_[i], &texts_[i]) != Error::ok)
      return {Error::bad_definition, "table '" + now.name + "': the default of column '" + c.name + "' is no value"};
  }
  return {};
}

// Values of another type go through their text.
Bytes ClusterBackup::convert(Bytes image, std::string* why) {
  const meta::Table& now = *loader_->table();
  for (std::size_t i = 0; i < column_of_.size(); i++) {
    if (column_of_[i] < 0) continue;
    const auto from = static_cast<std::uint16_t>(column_of_[i]);
    const meta::Column &was = from_.column(from).column, &is = now.columns[i];
    values_[i] = from_.get(image, from);
    const bool same = was.type == is.type && was.precision == is.precision && was.scale == is.scale;
    if (same || values_[i].is_null()) continue;
    texts_[i].clear();
    client::value_to_text(was, values_[i], &texts_[i]);
    if (client::value_from_text(is, texts_[i], &values_[i], &scratch_[i]) == Error::ok) continue;
    *why = "column '" + is.name + "': '" + texts_[i] + "' is no value of its type";
    return {};
  }
  image_.clear();
  if (const Error e = loader_->shape().encode(values_, image_); e != Error::ok) *why = error_info(e).sentence;
  return image_.view();
}

}  // namespace ndb::restore
