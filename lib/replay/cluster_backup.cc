#include "replay/cluster_backup.h"

#include <algorithm>
#include <forward_list>

#include "base/text.h"
#include "meta/compressed_columns.h"
#include "meta/declared.h"
#include "store/spilled_row.h"
#include "store/text.h"
#include "feed/batch.h"
#include "archive/archive_position.h"
#include "archive/download.h"
#include "client/side_table.h"
#include "follow/pairs.h"
#include "meta/load_mark.h"
#include "meta/names.h"
#include "objects/store.h"
#include "objects/table_triggers.h"
#include "os/files.h"
#include "replay/accounts.h"
#include "replay/keyless_twins.h"
#include "replay/long_value_parts.h"
#include "replay/object_restorer.h"
#include "replay/sequences.h"
#include "replay/value_heads.h"
#include "replay/row_meter.h"
#include "meta/server_image.h"
#include "view/letters.h"

namespace ndb::restore {

static std::string loss_of(const RestoredObject& object) {
  return fmt::format("{} is not restored: {}", object.title, view::printable(object.obstacle));
}

static std::set<std::string> tables_amid_foreign_loads(const feed::BackupReader& reader) {
  std::set<std::string> names;
  for (const auto& [id, t] : reader.tables()) {
    if (is_copy(t) && meta::marks_foreign_load(t, reader.about().cluster))
      names.emplace(meta::without_copy_suffix(t.name));
  }
  return names;
}

Failure ClusterBackup::open(std::vector<archive::FilePart> parts, std::uint64_t backup) {
  Failure damage;  // of a header, so it may be of any backup
  archive::drop_stray_copies(&parts);
  for (archive::FilePart& part : parts) {
    const auto name = feed::PartReader(part).identify();
    const bool of_others = name && options_.print && options_.node != 0 && name->node != options_.node;
    if (name && !of_others) files_.push_back(std::move(part));
    if (!name) damage = name.failure();
  }
  const bool chooses = backup == 0 && options_.until;
  if (damage && backup == 0 && (!chooses || files_.empty()))
    return {damage.error, damage.sentence() + "; --backupid can name another backup"};
  if (damage && chooses) tool_.note("warning: " + damage.sentence());
  if (Failure f = chooses ? read_newest_before(*options_.until) : read(backup))
    return damage && f.error == Error::no_such_backup ? damage : f;
  epoch_ = reader_.epoch();
  time_ms_ = reader_.written_ms();
  share_ = reader_.is_share();
  if (Failure f = options_.until ? replay_archive(*options_.until) : Failure{}) return f;
  if (Failure f = find_outdated_objects()) return f;
  std::vector<TableId> emptied;
  if (!options_.restore_epoch) emptied = reader_.undo_loads(epoch_);  // otherwise the feed completes or undoes them
  std::vector<Candidate> tables;
  const std::set<std::string> amid_loads = tables_amid_foreign_loads(reader_);
  const auto rewrite_of = [&](TableId id) {
    if (options_.restore_epoch) return feed::Rewrite::none;  // the feed completes the table
    if (amid_loads.contains(reader_.tables().at(id).name)) return feed::Rewrite::doubtful;
    return epoch_ > reader_.epoch() ? reader_.rewrite_after_replay(id) : reader_.rewrite(id);
  };
  for (const auto& [id, t] : reader_.tables()) {
    if (t.owner != 0 || t.name.empty()) continue;
    tables.push_back({id, t.name, full_name(t), &t, rewrite_of(id)});
  }
  disk_objects_ = reader_.disk_objects();
  rows_ = reader_.rows();
  if (Failure f = choose(tables, reader_.databases(), reader_.about().partial)) return f;
  for (const TableId id : emptied) {
    if (!restored_.contains(id)) continue;
    tool_.note(fmt::format("table '{}' gets no rows, because its LOAD DATA had not ended", restored_.at(id).from));
  }
  return {};
}

Failure ClusterBackup::read(std::uint64_t backup) {
  reader_ = {};
  for (archive::FilePart& part : files_) reader_.add(part);
  if (Failure f = reader_.open(backup, options_.password, options_.until ? NodeId{0} : options_.node)) return f;
  if (Failure f = reader_.check()) return f;  // before anything is made
  return reader_.read_changes();
}

Failure ClusterBackup::read_newest_before(const feed::PointInTime& until) {
  Failure damage;
  while (true) {
    const Result<std::uint64_t> chosen = newest_before(until);
    if (!chosen) return damage ? damage : chosen.failure();
    const Failure failure = read(*chosen);
    const bool replaces_all = !failure && !reader_.about().partial;
    if (damage && !archive::is_damage(failure) && !replaces_all && options_.include.empty()) return damage;
    if (!archive::is_damage(failure)) return failure;
    if (!damage) damage = failure;
    reader_ = {};
    std::erase_if(files_, [&](archive::FilePart& part) {
      const auto name = feed::PartReader(part).identify();
      return !name || name->backup == *chosen;
    });
    if (!files_.empty()) tool_.note(fmt::format("warning: backup {} is left out: {}", *chosen, failure.sentence()));
  }
}

// Preferably of the archive's cluster, and of all tables. If there is none, the oldest one: replay_archive() then says
// what can be restored.
Result<std::uint64_t> ClusterBackup::newest_before(const feed::PointInTime& until) {
  std::set<std::uint64_t, std::greater<>> ids;
  for (archive::FilePart& part : files_) {
    if (const auto name = feed::PartReader(part).identify()) ids.insert(name->backup);
  }
  if (ids.empty()) return Failure{Error::no_such_backup, "there is no backup here"};
  archive::ArchivePosition archive;
  if (archive.read(options_.archive)) archive = {};
  struct Choice {
    bool same_cluster = false, whole = false;
    std::uint64_t written_ms = 0, id = 0;
    auto operator<=>(const Choice&) const = default;
  };
  Choice best{.id = *ids.rbegin()}, foreign;
  std::map<std::uint64_t, Failure> unreadable;
  for (const std::uint64_t id : ids) {
    feed::BackupReader reader;
    for (archive::FilePart& part : files_) reader.add(part);
    if (Failure f = reader.open(id, options_.password)) unreadable[id] = std::move(f);
    if (unreadable.contains(id) || reader.epoch() > until.epoch || reader.written_ms() > until.time_ms) continue;
    const Choice c{reader.about().cluster == archive.head.cluster, !reader.about().partial, reader.written_ms(), id};
    best = std::max(best, c);
    if (!c.same_cluster && c.written_ms > foreign.written_ms) foreign = c;
  }
  if (best.same_cluster && foreign.written_ms > std::max(best.written_ms, archive.head.time_ms)) {
    return {Error::wrong_cluster,
            fmt::format("backup {} is newer than the archive, and of another cluster; restore it without a point in "
                        "time, or give --backupid={} for the cluster of the archive",
                        foreign.id, best.id)};
  }
  if (best.written_ms != 0 && !best.whole && options_.include.empty()) {
    if (!unreadable.empty()) return unreadable.rbegin()->second;
    losses_.add(fmt::format("backup {} has only chosen tables, and none of all tables precedes that point", best.id));
  }
  for (const auto& [id, failure] : unreadable) {
    if (id > best.id) tool_.note(fmt::format("warning: backup {} is left out: {}", id, failure.sentence()));
  }
  return best.id;
}

Failure ClusterBackup::replay_archive(const feed::PointInTime& until) {
  archive::ArchivePosition written;  // first: the archiver writes it after the segments
  if (written.read(options_.archive) || written.head.cluster != reader_.about().cluster) written = {};
  const auto take = [&](const feed::EntryHead& head, Bytes body) {
    Failure failure = reader_.replay(head, body);
    if (!failure) trigger_tables_.note(head, body, reader_);
    return failure;
  };
  feed::ArchiveReplay replay(reader_.about().cluster, reader_.epoch(), until, take);
  replay.on_earlier_entry([&](const feed::EntryHead& head, Bytes body) {
    if (head.kind == feed::EntryKind::event) reader_.note_earlier_event(body);
    trigger_tables_.note(head, body, reader_);
  });
  // The backup's own epoch can do without the archive.
  if (Failure f = archive::replay_segments(options_.archive, options_.password, &replay);
      f && (until.epoch != reader_.epoch() || f.error == Error::feed_gap)) {
    if (!archive::is_damage(f) || replay.epoch() == reader_.epoch()) return f;
    return {f.error, fmt::format("{}; --to-epoch={} stops before that", f.sentence(), replay.epoch())};
  }
  epoch_ = replay.epoch();
  if (epoch_ > reader_.epoch()) time_ms_ = std::max(time_ms_, replay.sure_ms());
  const auto when = [](std::uint64_t ms) { return os::utc_text(static_cast<Time>(ms) * kMillisecond).substr(0, 19); };
  const std::string backup =
      fmt::format("backup {} is of epoch {} ({} UTC)", id(), reader_.epoch(), when(reader_.written_ms()));
  if (replay.too_early()) return {Error::feed_gap, "that point precedes the backup: " + backup};
  const bool latest = until.epoch == UINT64_MAX && until.time_ms == UINT64_MAX;
  const bool gap = replay.gap() || epoch_ < written.head.epoch;
  if (replay.doubtful()) {
    losses_.add(
        "tables were dropped or truncated while the archive was behind, and it cannot tell when; "
        "those may be missing, or have earlier rows than at that point");
  }
  if (replay.reached() && replay.changes_follow() && until.time_ms != UINT64_MAX &&
      until.time_ms > replay.time_ms() + 1000) {
    losses_.add(
        fmt::format("the last point before that time is {} UTC; the archive knows no times between that "
                    "and its next point, which has more changes",
                    when(replay.time_ms())));
  }
  if (latest && !gap && epoch_ == reader_.epoch() && written.head.epoch < epoch_)
    tool_.note("warning: the archive has nothing that follows the backup, so later changes are missing: " + backup);
  constexpr Time kLongAgo = 3600 * kSecond;
  if (latest && !gap && epoch_ > reader_.epoch() &&
      static_cast<Time>(replay.time_ms()) * kMillisecond < os::unix_now_ns() - kLongAgo)
    tool_.note(fmt::format("the archive ends at {} UTC", when(replay.time_ms())));
  if (replay.reached() || (latest && !gap)) return {};
  return {Error::feed_gap,
          fmt::format("{}, and the archive {} after epoch {} ({} UTC){}", backup, gap ? "has a gap" : "ends", epoch_,
                      when(std::max(replay.time_ms(), reader_.written_ms())),
                      gap ? fmt::format("; --to-epoch={} stops before that", epoch_)
                          : "; a running archive is some seconds behind")};
}

Failure ClusterBackup::find_outdated_objects() {
  auto all = objects_in(reader_, kObjectsTable);
  if (!all) return all.failure();
  for (const SqlObject& object : *all) dropped_objects_.insert({object.kind, object.database, object.name});
  const Result<bool> has_followed = trigger_tables_.follow(reader_, &*all);
  if (!has_followed) return has_followed.failure();
  has_outdated_objects_ = *has_followed;
  for (const SqlObject& object : *all) dropped_objects_.erase({object.kind, object.database, object.name});
  return {};
}

// Also where the table of objects is restored whole, because the new cluster's journal will not know of the drop.
bool ClusterBackup::is_dropped_object(const Restored& r, const store::RowShape& shape, Bytes image) const {
  if (dropped_objects_.empty() || share_ || r.from != kObjectsTable || r.name != kObjectsTable) return false;
  return dropped_objects_.contains(objects::ObjectStore::object_in(shape, image).first);
}

Failure ClusterBackup::print_rows() {
  for (const auto& [id, r] : restored_) {
    const meta::Table& t = reader_.tables().at(id);
    const store::RowShape shape = *store::RowShape::make(t);
    auto parts = long_value_parts(reader_, t);
    if (!parts) return parts.failure();
    std::vector<std::uint16_t> columns = declared_columns(t);
    std::erase_if(columns, [&](std::uint16_t c) { return t.columns[c].hidden; });
    std::vector<loading::TextField> fields(columns.size());
    const Failure f = reader_.each_row_once(id, [&, &table = r](Bytes image) {
      std::vector<std::string> texts(fields.size());
      for (std::uint16_t i = 0; i < fields.size(); i++) {
        const store::Value v = shape.get(image, columns[i]);
        if (v.reference) {
          for (const auto& [number, part] : (*parts)[store::LongValue::of(v.bytes)->id]) texts[i] += part;
        } else if (!v.is_null()) {
          store::value_to_text(t.columns[columns[i]], v, &texts[i]);
        }
        fields[i] = {texts[i], v.is_null() ? loading::TextField::Kind::null : loading::TextField::Kind::text};
      }
      return print_row(table, fields);
    });
    if (f) return f;
  }
  return {};
}

// Whether objects are restored one by one. Otherwise their table is restored like any other, or was excluded by name.
bool ClusterBackup::picks_objects(const meta::Catalog& catalog) const {
  const meta::Table* table = object_table_in(reader_, kObjectsTable);
  if (table == nullptr) return false;
  const auto has = [](const std::set<std::string>& names, const std::string& name) {
    return std::ranges::any_of(names, [&](const std::string& given) { return same_name(given, name); });
  };
  if (has(options_.include, table->name) || has(options_.include_databases, table->database)) return false;
  if (has(options_.exclude, table->name) || has(options_.exclude_databases, table->database)) return false;
  if (!restored_.contains(table->id)) return true;
  if (options_.restore_epoch) return false;  // the feed continues the whole table
  if (options_.renames() || has_outdated_objects_) return true;
  if (share_) return false;  // a long definition lies in the parts of several nodes
  return options_.chooses() || (options_.data && catalog.table(table->name) != nullptr);
}

// Objects come with the rows, so a run without those loses none.
Failure ClusterBackup::find_losses(client::Cluster& cluster, const std::set<std::uint32_t>& /*missing*/) {
  if (!picks_objects_ || !writes_rows() || losses_.are_accepted()) return {};
  Options trial = options_;
  trial.dry_run = true;
  const auto outcomes = ObjectRestorer(tool_, cluster, trial, reader_, trigger_tables_).run(selection_);
  if (!outcomes) return outcomes.failure();
  for (const RestoredObject& object : *outcomes) {
    if (!object.obstacle.empty()) losses_.add(loss_of(object));
  }
  return {};
}

Failure ClusterBackup::each_value(std::uint32_t table, std::uint16_t column, const TakeValue& take) {
  const meta::Table& t = reader_.tables().at(table);
  const store::RowShape shape = *store::RowShape::make(t);
  Result<LongValueParts> parts = LongValueParts();
  if (is_long(t.columns[column].type)) parts = long_value_parts(reader_, t);
  if (!parts) return parts.failure();
  return reader_.each_row(table, [&](Bytes image) {
    const store::Value v = shape.get(image, column);
    std::string text;
    if (v.reference) {
      for (const auto& [number, part] : (*parts)[store::LongValue::of(v.bytes)->id]) text += part;
    } else if (!v.is_null()) {
      store::value_to_text(t.columns[column], v, &text);
    }
    take({.text = text, .is_null = v.is_null(), .is_in_parts = v.reference});
    return Failure{};
  });
}

Failure ClusterBackup::restore_objects(client::Cluster& cluster) {
  if (!picks_objects_ || !(options_.schema || writes_rows())) return {};
  cluster.refresh();
  ObjectRestorer restorer(tool_, cluster, options_, reader_, trigger_tables_);
  auto outcomes = restorer.run(selection_);
  if (!outcomes) return outcomes.failure();
  objects_ = std::move(*outcomes);
  for (const RestoredObject& object : objects_) {
    if (!object.obstacle.empty()) tool_.note("warning: " + loss_of(object));
  }
  for (const std::string& warning : restorer.warnings()) tool_.note("warning: " + warning);
  return options_.dry_run || objects_.empty() ? Failure{} : await_durable(cluster);
}

// Otherwise a write just after the restore could miss its table's triggers.
void ClusterBackup::publish_objects() {
  const auto is_shared = [](const auto& r) {
    return r.second.name == kObjectsTable || r.second.name == kAccountsTable;
  };
  if (objects_.empty() && std::ranges::none_of(restored_, is_shared)) return;
  if (const Failure f = tool_.ask("ndb publish objects").failure())
    tool_.note("warning: the SQL servers may need some seconds to notice the restored objects: " + f.sentence());
}

// A certificate without the right to do this has restored no trigger either.
Failure ClusterBackup::note_triggers(client::Cluster& cluster) const {
  if (object_table_in(reader_, kObjectsTable) == nullptr) return {};
  const Failure f = objects::note_stored_triggers(cluster);
  if (!f || objects::is_lack_of_right(f.error)) return {};
  return {f.error,
          "the rows are restored, but other programs than MariaDB may still bypass the triggers: " + f.sentence()};
}

// Before they are written, so that a restore that fails halfway has named them, too.
Failure ClusterBackup::name_accounts(client::Cluster& cluster) {
  const meta::Table* table = object_table_in(reader_, kAccountsTable);
  if (table == nullptr || !writes_rows() || !restored_.contains(table->id)) return {};
  if (restored_.at(table->id).name != kAccountsTable) return {};
  auto accounts = accounts_to_restore(reader_, cluster, options_.load.replace);
  if (!accounts) return accounts.failure();
  accounts_ = std::move(*accounts);
  for (const RestoredAccount& account : accounts_) {
    tool_.note(fmt::format("account '{}' {} {}", view::printable(account.name), options_.dry_run ? "would" : "will",
                           account.exists ? "get the password and the privileges of the backup" : "come back"));
  }
  return {};
}

Failure ClusterBackup::run() {
  if (options_.print) return print_rows();
  if (options_.inspect) return restore_definitions();
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (!cluster) return cluster.failure();
  const auto catalog = (*cluster)->catalog();
  picks_objects_ = picks_objects(*catalog);
  for (const char* name : {kObjectsTable, kMarksTable}) {
    const meta::Table* table = object_table_in(reader_, name);
    if (picks_objects_ && table != nullptr) leave_out(table->id);
  }
  const bool lacks_objects = reader_.about().partial && object_table_in(reader_, kObjectsTable) == nullptr;
  if (lacks_objects && catalog->table(kObjectsTable) != nullptr)
    tool_.note(
        fmt::format("warning: backup {} has no triggers, because it was made without --table={}", id(), kObjectsTable));
  if (Failure f = name_accounts(**cluster)) return f;
  if (Failure f = restore_definitions()) return f;
  if (options_.dry_run) return restore_objects(**cluster);
  if (!options_.data && !options_.restore_epoch) {
    if (Failure f = fill_new_sequences(**cluster)) return f;
    if (Failure f = restore_objects(**cluster)) return f;
    if (Failure f = note_triggers(**cluster)) return f;
    return options_.check_only ? check_constraints() : Failure{};
  }
  if (Failure f = restore_contents(**cluster)) return f;
  const auto is_left_out = [](const RestoredObject& object) { return !object.obstacle.empty(); };
  if (losses_.are_accepted() || !writes_rows() || std::ranges::none_of(objects_, is_left_out)) return {};
  return {Error::row_exists, "the rows are restored, but not all views, triggers, routines and events"};
}

Failure ClusterBackup::restore_definitions() {
  std::map<std::uint32_t, meta::Table> definitions;
  for (auto& [id, r] : restored_) {
    (definitions[id] = reader_.tables().at(id)).name = r.name;
    r.provenance.identity = reader_.identity(id);
    if (options_.restore_epoch) r.provenance.origin = {reader_.about().cluster, reader_.last_event()};
  }
  if (!options_.data || (!options_.dry_run && surely_fits(definitions))) return create_tables(definitions);
  for (auto& [id, r] : restored_) {
    const meta::Table& t = definitions[id];
    meta::Table side = meta::side_table(t);
    mark_compressed_parts(t, &side);
    RowMeter rows(t, &r), parts(side, &r);
    if (Failure f = reader_.each_row_once(id, std::bind_front(&RowMeter::add, &rows))) return f;
    if (reader_.tables().contains(t.side)) reader_.each_row(t.side, std::bind_front(&RowMeter::add, &parts));
  }
  return create_tables(definitions);
}

// The row of a sequence holds its definition.
Failure ClusterBackup::fill_new_sequences(client::Cluster& cluster) {
  for (auto& [id, r] : restored_) {
    if (!r.created || !schema::is_sequence(reader_.tables().at(id))) continue;
    if (Failure f = open_loader(r, Loading::images)) return f;
    const Failure f =
        reader_.each_row_once(id, [this, &sequence = r](Bytes image) { return load_row(sequence, image); });
    const Failure end = close_loader();
    if (f || end) return f ? f : end;
  }
  const auto has_rows = [](const auto& r) { return r.second.written != 0; };
  return std::ranges::any_of(restored_, has_rows) ? await_durable(cluster) : Failure{};
}

Failure ClusterBackup::keep_advanced_sequences(client::Cluster& cluster) {
  if (!options_.load.replace || options_.restore_epoch) return {};
  std::vector<TableId> kept;
  for (const auto& [id, r] : restored_) {
    if (r.created || options_.include.contains(r.from)) continue;
    const Result<bool> has_advanced = has_sequence_advanced(reader_, id, cluster, r.name);
    if (!has_advanced) return has_advanced.failure();
    if (!*has_advanced) continue;
    tool_.note(
        fmt::format("warning: sequence '{}' stays at its later value; --table={} takes it back", r.name, r.from));
    kept.push_back(id);
  }
  for (const TableId id : kept) leave_out(id);
  return {};
}

Failure ClusterBackup::restore_and_verify() {
  for (auto& [id, r] : restored_) {
    if (Failure f = restore_table(id, r)) return f;
  }
  return verify();
}

Failure ClusterBackup::restore_contents(client::Cluster& cluster) {
  if (Failure f = keep_advanced_sequences(cluster)) return f;
  for (const auto& [id, r] : restored_) {
    if (r.created || share_ || !writes_rows()) continue;
    if (Failure f = check_is_no_twin(reader_, id, cluster, r.name)) return f;
  }
  const auto status = std::ranges::find(restored_, meta::kApplyStatus, [](const auto& r) { return r.second.name; });
  const bool all_sources = status != restored_.end();
  // The positions of another cluster count only once its rows have been verified.
  const bool later = all_sources && options_.restore_epoch && reader_.about().cluster != cluster.catalog()->cluster_id;
  const TableId positions = later ? restored_.extract(status).key() : 0;
  if (all_sources && !later && !writes_rows()) restored_.erase(status);  // recording the epoch changes it
  // The objects come after the comparison of the other tables, because an event may change rows.
  const meta::Table* objects = object_table_in(reader_, kObjectsTable);
  auto last = objects != nullptr ? restored_.extract(objects->id) : decltype(restored_)::node_type();
  if (Failure f = restore_and_verify()) return f;
  if (!last.empty()) {
    auto others = std::exchange(restored_, {});
    restored_.insert(std::move(last));
    Failure failure = restore_and_verify();
    restored_.merge(others);
    if (failure) return failure;
  }
  if (Failure f = restore_objects(cluster)) return f;
  publish_objects();
  if (Failure f = note_triggers(cluster)) return f;
  if (Failure f = check_constraints()) return f;
  if (Failure f = options_.restore_epoch ? record_position(positions) : Failure{}) return f;
  if (!all_sources && !options_.restore_epoch) return {};
  cluster.refresh();
  // Without --restore-epoch the rows are this cluster's own news, as when it undoes a mistake.
  if (!options_.restore_epoch && reader_.about().cluster == cluster.catalog()->cluster_id) return {};
  std::vector<std::string> tables;
  for (const auto& [id, r] : restored_) {
    if (options_.restore_epoch) tables.push_back(r.name);
  }
  return replay::note_restore(cluster, all_sources ? "" : hex(reader_.about().cluster), tables);
}

// This cluster is to follow the backup's cluster, so the other sources of that one are cleared. Its position of this
// cluster shows ndb-apply that the two have changed their roles.
Failure ClusterBackup::inherit_positions(TableId table, const std::string& own, follow::Status* status) {
  if (table == 0) return {};
  if (Failure f = follow::Status::check(reader_.tables().at(table))) return f;
  for (const follow::StatusRow& row : status->positions()) {
    if (share_ && row.source != own) status->put(follow::StatusRow{row.source});  // other runs have restored it
  }
  return reader_.each_row(table, [&](Bytes image) {
    const follow::StatusRow row = follow::Status::row_of(image);
    if (row.table.empty() && row.source.size() == own.size())
      status->put(row.source == own ? row : follow::StatusRow{row.source});
    return Failure{};
  });
}

// Each table here is paired with its original, whatever the source has done with that since.
Failure ClusterBackup::record_position(TableId positions) {
  for (const auto& [id, r] : restored_) {
    if (r.verified || (share_ && r.rejected == 0) || same_name(r.name, meta::kApplyStatus)) continue;
    return {Error::verify_failed,
            fmt::format("table '{}' differs from the backup, so the epoch is not recorded; drop the table and repeat",
                        r.name)};
  }
  if (share_) {
    tool_.note(
        fmt::format("warning: only the rows of node {} were compared; restore those of all data nodes before "
                    "you start ndb-apply",
                    options_.node));
  }
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (!cluster) return cluster.failure();
  if (Failure f = replay::create_status(tool_, **cluster)) return f;
  auto status = replay::read_status(**cluster);
  if (!status) return status.failure();
  follow::Target target{.options = {}, .source = {reader_.about().cluster}, .catalog = (*cluster)->catalog()};
  target.status = std::move(*status);
  if (Failure f = inherit_positions(positions, hex(target.catalog->cluster_id), &target.status)) return f;
  const bool all = !reader_.about().partial && !options_.chooses();
  std::set<std::string> chosen;
  follow::Pairs pairs(target);
  for (const auto& [id, r] : restored_) {
    const meta::Table &original = reader_.tables().at(id), *here = target.catalog->table(r.name);
    if (!all) chosen.insert(follow::Status::stored_name(lowered(original.name)));
    if (here == nullptr || same_name(r.name, meta::kApplyStatus)) continue;
    pairs.erase(pairs.claim_on(*here));
    pairs.put(id, {original.name, here->id, r.created ? original.columns.size() : 0});
  }
  target.status.choose(hex(target.source.cluster), chosen);
  target.forget_events();
  target.status.put({hex(target.source.cluster), "", epoch_, reader_.written_ms(), epoch_});
  return replay::save_status(**cluster, target.status);
}

// Notes the long values of a row. False: another row holds one of them.
bool ClusterBackup::hold(const meta::Table& table, const store::RowShape& shape, Bytes image, Holders* holders) {
  store::KeyBuffer buffer;
  const std::string key = shape.identity(shape.key_of(image, buffer));
  for (std::uint16_t c = 0; c < shape.columns(); c++) {
    const store::Value v = is_long(table.columns[c].type) ? shape.get(image, c) : store::Value();
    if (v.reference && holders->try_emplace(store::LongValue::of(v.bytes)->id, key).first->second != key) return false;
  }
  return true;
}

// Raises the table's AUTO_INCREMENT counter to that of the backup, and finds the rows that hold long values.
// Returns its definition.
Result<meta::Table> ClusterBackup::prepare_existing(const std::string& name, std::uint64_t counter, Holders* holders) {
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  const auto table = cluster ? (*cluster)->table(name) : cluster.failure();
  if (!table) return table.failure();
  if (Failure f = client::SideTable(**cluster, *table).raise_counter(counter)) return f;
  auto scan = (*cluster)->scan(*table);
  for (Bytes image;;) {
    const auto more = scan ? scan->next(&image) : scan.failure();
    if (!more) return more.failure();
    if (!*more) return table->definition();
    hold(table->definition(), table->shape(), image, holders);
  }
}

// Adds the long values that only those columns of a table refer to which are not long any more, or gone.
Failure ClusterBackup::find_excluded(TableId id, const meta::Table& now, std::set<std::uint64_t>* values) {
  const meta::Table& then = reader_.tables().at(id);
  std::vector<std::uint16_t> excluded, kept;
  for (std::uint16_t c = 0; c < then.columns.size(); c++) {
    if (!is_long(then.columns[c].type)) continue;
    const int place = now.column(then.columns[c].name);
    (place >= 0 && is_long(now.columns[static_cast<std::size_t>(place)].type) ? kept : excluded).push_back(c);
  }
  if (excluded.empty()) return {};
  const store::RowShape shape = *store::RowShape::make(then);
  return reader_.each_row(id, [&](Bytes image) {
    for (const std::uint16_t c : excluded) {
      const store::Value v = shape.get(image, c);
      const auto shares = [&](std::uint16_t other) {
        return shape.stored(image, other).starts_with(store::without_head(v.bytes));
      };
      if (v.reference && std::ranges::none_of(kept, shares)) values->insert(store::LongValue::of(v.bytes)->id);
    }
    return Failure{};
  });
}

namespace {

// The store::LongValue of each reference in a row.
std::string long_values_in(const store::RowShape& shape, Bytes image) {
  Writer all;
  for (std::uint16_t c = 0; c < shape.columns(); c++) {
    const store::Value v = is_long(shape.column(c).column.type) ? shape.get(image, c) : store::Value();
    if (v.reference) all.put(*store::LongValue::of(v.bytes));
  }
  return std::string(all.view());
}

// Rows that had just fitted before columns were added. They fit again when long values move into parts.
struct Overflow {
  std::vector<std::string> parts, rows;
  std::vector<store::SpilledRow::Part> moved;  // by the last convert()

  void keep(Bytes converted) {
    for (auto& part : moved) parts.push_back(std::move(part.image));
    rows.emplace_back(converted);
  }

  // A repeated restore finds the same ids, and so the same row.
  Failure convert(const store::RowConverter& converter, const ValueHeads& heads, Bytes image, Writer& converted) {
    auto spilled = store::spill(converter.from(), image);
    if (!spilled) return spilled.failure();
    moved = std::move(spilled->parts);
    converted.clear();
    if (Failure f = converter.convert(spilled->image, converted)) return f;
    return heads.add(converted, moved);
  }
};

}  // namespace

Failure ClusterBackup::write_rows(Restored& r, const std::vector<std::string>& images) {
  Failure f = open_loader(r, how_to_load());
  for (std::size_t i = 0; !f && i < images.size(); i++)
    f = load_row(r, images[i], long_values_in(loader_->shape(), images[i]));
  const Failure end = close_loader();
  return f ? f : end;
}

// CURRENT_TIMESTAMP as a constant, so that a repeated restore writes the same rows.
static meta::Table with_time(meta::Table t, std::uint64_t time_ms) {
  const std::string time = os::utc_text(static_cast<std::int64_t>(time_ms) * kMillisecond);
  for (meta::Column& c : t.columns) {
    if (c.now_by_default && !c.old_rows) c.default_value = store::time_for(c, time);  // else ADD COLUMN fixed a time
    c.now_by_default = false;
  }
  return t;
}

Failure ClusterBackup::restore_table(TableId id, Restored& r) {
  const meta::Table& then = reader_.tables().at(id);
  Holders holders;
  // A table keeps its side table when it loses the last column that needs one.
  const bool side = then.has_long_values() || std::ranges::any_of(then.columns, &meta::Column::auto_increment);
  if (Failure f = side && reader_.tables().contains(then.side) ? write_side(id, r, &holders) : Failure{}) return f;
  std::set<std::uint64_t> held;
  for (const auto& [value, key] : holders) held.insert(held.end(), value);
  if (Failure f = write_table(id, r, &holders)) return f;
  if (!writes_rows()) r.there = 0;  // they would be reported as restored
  return writes_rows() && !r.unused.empty() ? free_unused(r, held) : Failure{};
}

// Removes the parts that were written for rejected rows. `held`: the values that rows had before the restore.
Failure ClusterBackup::free_unused(const Restored& r, const std::set<std::uint64_t>& held) {
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  const auto table = cluster ? (*cluster)->table(r.name) : cluster.failure();
  if (!table || !table->definition().has_long_values()) return table.failure();
  client::Batch batch = (*cluster)->batch();
  for (Reader unused(r.unused); unused.left() > 0;) {
    const auto value = unused.get<store::LongValue>();
    if (held.contains(value.id)) continue;
    for (std::uint64_t part = 1; part <= value.parts(); part++)
      batch.add(wire::Op::remove, table->side(), store::side_key(value.id, part), {});
  }
  for (const client::Batch::Failed& failed : batch.finish()) {
    if (failed.error == Error::no_such_row) continue;
    return {failed.error, fmt::format("table '{}': the long values of rejected rows cannot be removed: {}", r.name,
                                      error_info(failed.error).sentence)};
  }
  return {};
}

Failure ClusterBackup::write_table(TableId id, Restored& r, Holders* holders) {
  const meta::Table& then = reader_.tables().at(id);
  if (Failure f = open_loader(r, how_to_load())) return f;
  const meta::Table& now = *loader_->table();
  const bool same = then.columns == now.columns && then.primary_key == now.primary_key && then.added == now.added;
  const store::RowConverter converter(then, with_time(now, reader_.written_ms()));
  const bool has_side = now.has_long_values();
  ValueHeads heads(reader_, id, now, converter);
  if (Failure f = heads.read()) return f;
  Overflow overflow;
  Writer converted;
  Failure f = reader_.each_row_once(id, [&](const Bytes stored) -> Failure {
    if (is_dropped_object(r, converter.from(), stored)) {
      if (!options_.restore_epoch) r.unused += long_values_in(converter.from(), stored);  // or the feed removes them
      return {};
    }
    r.rows++;
    if (++done_ % 1024 == 0 && progress) progress(done_);
    converted.clear();
    if (same) converted.raw(stored);
    Failure misfit = same ? Failure{} : converter.convert(stored, converted);
    if (!misfit) misfit = heads.add(converted);
    const bool overflows = misfit.error == Error::row_too_large && has_side;
    if (overflows) misfit = overflow.convert(converter, heads, stored, converted);
    const Bytes image = converted.view();
    if (!misfit && !holders->empty() && !hold(now, loader_->shape(), image, holders))
      misfit = {Error::row_exists,
                "its key was changed since, and two rows cannot share a long value; restore the table with --rename"};
    if (!misfit && overflows) return overflow.keep(image), Failure{};
    if (!misfit) return load_row(r, image, has_side ? long_values_in(loader_->shape(), image) : "");
    r.rejected++;
    r.unused += long_values_in(converter.from(), stored);
    reject(fmt::format("table '{}', row {}: {}", r.name, r.rows, misfit.sentence()));
    return {};
  });
  const Failure end = close_loader();
  if (f || end || overflow.rows.empty()) return f ? f : end;
  Restored parts;
  parts.name = r.name + std::string(meta::kSideSuffix);
  f = write_rows(parts, overflow.parts);
  if (!f && parts.rejected != 0)
    f = {Error::verify_failed, "table '" + r.name + "': its long values cannot be restored"};
  return f ? f : write_rows(r, overflow.rows);
}

// Parts keep their ids, so references stay valid. Values that no row had taken are left out, unless a feed may bring
// their rows: after a run for one node, another run may record the epoch.
Failure ClusterBackup::write_side(TableId id, const Restored& owner, Holders* holders) {
  const TableId side = reader_.tables().at(id).side;
  const store::RowShape shape = *store::RowShape::make(meta::side_table({}));
  std::set<std::uint64_t> left_out, claimed;
  std::uint64_t counter = 0;
  if (!owner.created) left_out.insert(0);  // its counter is only raised
  Failure f = reader_.each_row(side, [&](Bytes image) {
    const std::uint64_t value = shape.get(image, 0).u;
    if (value == 0) counter = Reader(shape.stored(image, 2)).u64();
    if (value != 0 && shape.get(image, 1).u == 0) claimed.insert(value);
    return Failure{};
  });
  if (!f && !owner.created) {
    const auto now = prepare_existing(owner.name, counter, holders);
    if (!now || !now->has_long_values()) return now.failure();
    f = find_excluded(id, *now, &left_out);
  }
  for (const std::uint64_t value : claimed) {  // a claim on a value that a row has taken since would let it expire
    if (holders->contains(value) || !(options_.restore_epoch || options_.one_node)) left_out.insert(value);
  }
  Restored parts;
  parts.name = owner.name + std::string(meta::kSideSuffix);
  const auto load = [&](Bytes image) {
    const std::uint64_t value = shape.get(image, 0).u;
    if (left_out.contains(value) || (!writes_rows() && !claimed.contains(value))) return Failure{};
    const Failure closed = loader_ ? Failure{} : open_loader(parts, Loading::images);
    return closed ? closed : load_row(parts, image);
  };
  if (!f) f = reader_.each_row(side, load);
  const Failure end = close_loader();
  if (parts.rejected != 0)
    return {Error::verify_failed, "table '" + owner.name + "': its long values cannot be restored"};
  return f ? f : end;
}

}  // namespace ndb::restore
