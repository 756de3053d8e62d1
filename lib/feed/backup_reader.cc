#include "feed/backup_reader.h"

#include <algorithm>
#include <set>
#include <unordered_set>
#include <utility>

#include "base/hash.h"
#include "base/text.h"
#include "meta/command.h"
#include "meta/declared.h"
#include "meta/listed.h"
#include "meta/load_mark.h"
#include "meta/names.h"
#include "meta/widening.h"
#include "store/row_converter.h"

namespace ndb::feed {

void BackupReader::add(PartSource& source) { sources_.push_back(&source); }

Failure BackupReader::open(std::uint64_t backup, Bytes passphrase, NodeId share) {
  for (PartSource* source : sources_) {
    Part& p = parts_.emplace_back();
    p.path = source->name();
    p.reader = std::make_unique<PartReader>(*source);
    auto name = p.reader->identify();
    if (!name) return name.failure();
    p.name = *name;
  }
  if (Failure f = choose(backup)) return f;
  for (Part& p : parts_) {
    if (Failure f = open_part(*p.reader, p.path, passphrase, &p.head, &p.end)) return f;
    if (p.head.cluster != parts_.front().head.cluster)
      return {Error::wrong_cluster, p.path + " is from another cluster than " + parts_.front().path};
  }
  head_ = parts_.front().head;
  end_ = parts_.front().end;
  written_ms_ = UINT64_MAX;
  for (Part& p : parts_) {
    const auto time_ms = p.reader->written_ms();
    if (!time_ms) return time_ms.failure();
    written_ms_ = std::min(written_ms_, *time_ms);
  }
  if (Failure f = check_complete(share)) return f;
  for (Part& p : parts_) {
    std::map<TableId, meta::Table> tables;
    end_.version = std::min(+end_.version, +p.end.version);
    if (Failure f = read_definitions(p, &tables)) return f;
    if (&p == &parts_.front())
      tables_ = std::move(tables);
    else
      std::erase_if(tables_, [&](const auto& t) { return !tables.contains(t.first); });  // dropped meanwhile
  }
  for (const auto& [id, t] : tables_) {
    if (Failure f = set_shape(t)) return f;
  }
  for (Part& p : parts_) {
    if (Failure f = read_counts(p)) return f;
    if (Failure f = read_rewrites(p)) return f;
  }
  // The newest catalog knows of each drop that has taken a table out of the backup. Release 1.4 writes no lineage.
  const auto reach = [](const Part& p) {
    const bool has_lineage = std::ranges::contains(p.reader->blocks(), BlockKind::lineage, &BlockPlace::kind);
    return has_lineage ? +p.end.version : Version{0};
  };
  return read_lineage(*std::ranges::max_element(parts_, {}, reach));
}

Failure BackupReader::set_shape(const meta::Table& t) {
  auto shape = store::RowShape::make(t);
  if (!shape) return {Error::bad_message, "the definition of table '" + t.name + "' in the backup is damaged"};
  Content& c = content_[t.id];
  c.shape = std::move(*shape);
  if (!c.changes) c.changes = std::make_unique<MergedChanges>(c.shape);
  return {};
}

Failure BackupReader::replay(const EntryHead& head, Bytes body) {
  if (head.kind == EntryKind::databases) return read_databases(body);
  if (head.kind == EntryKind::event) return replay_event(body);
  const TableId id = head.table;
  if (head.kind == EntryKind::dropped) {
    tables_.erase(id);
    content_.erase(id);
  }
  if (head.kind == EntryKind::changes && tables_.contains(id)) {
    Content& c = content_.at(id);
    if (!c.changes->add(head, body)) return {Error::bad_message, "a change does not fit its table"};
    if (c.changes->size() > c.tidy_at) tidy(id);
  }
  if (head.kind != EntryKind::defined) return {};
  meta::Table t;
  Reader r(body);
  if (!meta::decode(r, &t) || t.id != id || meta::check_definition(t))
    return {Error::bad_message, "the definition of a table"};
  if (t.former && tables_.contains(t.former->id)) {
    tables_.at(t.former->id).name.clear();
    content_[id].rebuilt = true;
    first_columns_.try_emplace(id, t.columns);  // without an event, this is the earliest definition
    if (Failure f = set_shape(*t.former)) return f;
    tables_.try_emplace(id);
  }
  const bool lacking = t.created <= end_.version || t.since != 0;  // its earlier rows
  if (!tables_.contains(id) && lacking) return {};
  const auto is_newer = [&](const meta::Table& x) {
    return x.columns.size() > t.columns.size() || widens_a_column(t, x);
  };
  if (tables_.contains(id) && is_newer(tables_[id])) return {};
  for (auto& [other_id, other] : tables_) {  // it is replaced, unless a later entry gives it another name
    if (other_id != id && same_name(other.name, t.name)) other.name.clear();
  }
  return set_shape(tables_[id] = std::move(t));
}

// A queue has new keys without end. Its removed rows need not be remembered, unless the backup has them.
void BackupReader::tidy(TableId table) {
  Content& c = content_.at(table);
  auto changes = std::exchange(c.changes, std::make_unique<MergedChanges>(c.shape));
  std::size_t rows = 0;
  const Failure unread = each_row(table, [&](Bytes image) {
    store::KeyBuffer buffer;
    changes->keep(c.shape.key_of(image, buffer));
    rows++;
    return Failure{};
  });
  if (!unread) changes->forget_removed();  // otherwise the failure recurs if this table is restored
  c.tidy_at = 2 * changes->size() + rows / 2 + kChangesUntidied;
  c.changes = std::move(changes);
}

// Leaves the parts of one backup, of its last attempt.
Failure BackupReader::choose(std::uint64_t backup) {
  std::set<std::uint64_t> ids;
  for (const Part& p : parts_) ids.insert(p.name.backup);
  if (ids.empty()) return {Error::no_such_backup, "there is no backup here"};
  if (backup != 0 && !ids.contains(backup))
    return {Error::no_such_backup, fmt::format("there is no backup {} here", backup)};
  if (backup == 0 && ids.size() > 1)
    return {Error::no_such_backup,
            fmt::format("there are the backups {}: say which with --backupid", meta::listed(ids))};
  if (backup == 0) backup = *ids.begin();
  std::erase_if(parts_, [&](const Part& p) { return p.name.backup != backup; });
  std::uint32_t attempt = 0;
  for (const Part& p : parts_) attempt = std::max(attempt, p.name.attempt);
  std::erase_if(parts_, [&](const Part& p) { return p.name.attempt != attempt; });
  return {};
}

Failure BackupReader::refuse_share() const {
  return {Error::no_such_backup,
          fmt::format("rows were moving during backup {}, so it needs the files of all data nodes at once", id())};
}

Failure BackupReader::check_complete(NodeId share) {
  std::set<std::pair<NodeId, WorkerId>> missing;
  for (const auto& [node, workers] : head_.writers) {
    for (WorkerId w = 0; w < workers; w++) missing.emplace(node, w);
  }
  for (const Part& p : parts_) {
    if (missing.erase({p.name.node, p.name.worker}) == 0)
      return {Error::bad_message, p.path + " is there twice, or does not belong to the backup"};
    if (p.end.epoch != end_.epoch)
      return {Error::bad_message,
              p.path + fmt::format(" ends with epoch {}, and others with {}", p.end.epoch, end_.epoch)};
  }
  if (missing.empty()) return {};
  is_share_ =
      head_.writers.contains(share) && std::ranges::count(missing, share, &std::pair<NodeId, WorkerId>::first) == 0;
  if (is_share_) return {};
  std::set<std::string> names;
  for (const auto& [node, worker] : missing) names.insert(file_of({0, 0, node, worker}));
  return {Error::no_such_backup, fmt::format("backup {} is not complete: {}{} missing", id(), meta::listed(names),
                                             names.size() == 1 ? " is" : " are")};
}

Failure BackupReader::read_definitions(Part& part, std::map<TableId, meta::Table>* tables) {
  for (const BlockPlace& place : part.reader->blocks()) {
    const bool identifies = place.kind == BlockKind::identities && &part == &parts_.front();
    if (place.kind != BlockKind::tables && place.kind != BlockKind::databases && !identifies) continue;
    auto block = part.reader->read(place);
    if (!block) return block.failure();
    if (place.kind != BlockKind::tables) {
      if (Failure f = identifies ? read_identities(*block) : read_databases(*block))
        return {f.error, part.path + " is damaged: " + f.text};
      continue;
    }
    for (Reader r(*block); r.left() > 0;) {
      meta::Table t;
      if (!meta::decode(r, &t) || meta::check_definition(t))
        return {Error::bad_message, part.path + " is damaged: the definition of a table"};
      if (t.owner == 0 || t.purpose <= meta::Purpose::side) (*tables)[t.id] = std::move(t);
    }
  }
  return {};
}

Failure BackupReader::read_databases(Bytes encoded) {
  Reader r(encoded);
  decode(r, &databases_);
  if (r.left() > 0) decode(r, &disk_objects_);
  return r.done() ? Failure{} : Failure{Error::bad_message, "the list of databases"};
}

Failure BackupReader::read_identities(Bytes block) {
  Reader r(block);
  last_event_ = r.u64();
  while (r.left() > 0 && !r.bad()) decode(r, &identities_[r.u32()]);
  return r.done() ? Failure{} : Failure{Error::bad_message, "the identities of tables"};
}

// The entries that follow it have the definitions of tables and databases.
Failure BackupReader::replay_event(Bytes encoded) {
  Reader r(encoded);
  meta::SchemaEvent e;
  decode(r, &e);
  if (!r.done()) return {Error::bad_message, "a change of a definition"};
  lineage_.note(e);
  if (e.after) is_held_[e.after->id] = e.held;
  if (e.number <= last_event_) return {};
  last_event_ = e.number;
  if (e.after) identities_[e.after->id] = e.after.identity;
  if (e.rebuilds()) first_columns_[e.after->id] = e.after->columns;
  if (!e.storage) return {};
  meta::Catalog c;
  c.feature_level = meta::kNewestLevel;
  c.disk = disk_objects_;
  apply(&c, 1, {{}, 0, *e.storage});
  disk_objects_ = c.disk;
  return {};
}

// A worker may mark a table whose release lies just before the backup's epoch.
void BackupReader::note_earlier_event(Bytes encoded) {
  Reader r(encoded);
  meta::SchemaEvent e;
  decode(r, &e);
  if (!r.done()) return;
  lineage_.note(e);
  if (!e.only_releases() || e.held) return;
  if (rewrite(e.after->id) != Rewrite::deleting) rewrites_.erase(e.after->id);
}

meta::TableIdentity BackupReader::identity(TableId table) const {
  const auto found = identities_.find(table);
  return found != identities_.end() ? found->second : identity_by_names(tables_.at(table));
}

Failure BackupReader::read_counts(Part& part) {
  for (const BlockPlace& place : part.reader->blocks()) {
    if (place.kind != BlockKind::counts) continue;
    auto block = part.reader->read(place);
    if (!block) return block.failure();
    for (Reader r(*block); r.left() > 0;) {
      const auto count = r.get<FragmentCount>();
      part.counts[count.ref()] = {count.rows, count.checksum};
      const auto t = tables_.find(count.table);
      if (t != tables_.end() && t->second.owner == 0) rows_ += count.rows;
    }
  }
  return {};
}

// Each worker learns of a statement's end by itself, so one part's word is enough.
Failure BackupReader::read_rewrites(Part& part) {
  for (const BlockPlace& place : part.reader->blocks()) {
    if (place.kind != BlockKind::rewrites) continue;
    auto block = part.reader->read(place);
    if (!block) return block.failure();
    for (Reader r(*block); r.left() > 0;) {
      const TableId table = r.u32();
      auto kind = r.get<Rewrite>();
      const Bytes name = r.bytes32();
      if (r.bad() || kind > Rewrite::deleting) return {Error::bad_message, part.path + " is damaged: its rewrites"};
      if (kind == Rewrite::filling && tables_.contains(table) && tables_.at(table).name != name)
        kind = Rewrite::doubtful;
      rewrites_[table] = std::max(rewrite(table), kind);
    }
  }
  return {};
}

Failure BackupReader::read_lineage(Part& part) {
  for (const BlockPlace& place : part.reader->blocks()) {
    if (place.kind != BlockKind::lineage) continue;
    auto block = part.reader->read(place);
    if (!block) return block.failure();
    Reader r(*block);
    is_lineage_cut_ = r.u64() > 1;
    for (meta::LineageStep step; r.left() > 0 && !r.bad();) {
      decode(r, &step);
      lineage_.note(step);
    }
    if (r.bad()) return {Error::bad_message, part.path + " is damaged: the lineage of tables"};
  }
  return {};
}

Rewrite BackupReader::rewrite(TableId table) const {
  const auto found = rewrites_.find(table);
  return found == rewrites_.end() ? Rewrite::none : found->second;
}

// The release of a marked table may precede the first segment that is read.
Rewrite BackupReader::rewrite_after_replay(TableId table) const {
  if (const auto held = is_held_.find(table); held != is_held_.end())
    return held->second ? Rewrite::filling : Rewrite::none;
  const Rewrite mark = rewrite(table);
  return mark == Rewrite::filling || mark == Rewrite::doubtful ? Rewrite::doubtful : Rewrite::none;
}

std::vector<TableId> BackupReader::undo_loads(Epoch reached) {
  std::vector<TableId> emptied;
  for (const auto& [mark_id, mark] : tables_) {
    if (!is_copy(mark)) continue;
    for (auto& [table, t] : tables_) {
      if (!meta::marks_load(mark, head_.cluster, table, reached)) continue;
      t.first_number = mark.first_number;
      content_.at(table).is_emptied = true;
      if (content_.contains(t.side)) content_.at(t.side).is_emptied = true;
      emptied.push_back(table);
    }
  }
  return emptied;
}

Failure BackupReader::check() {
  for (const Part& p : parts_) {
    std::map<FragmentRef, store::BucketSum> found;
    for (const auto& [fragment, sum] : p.counts) found[fragment];
    for (const BlockPlace& place : p.reader->blocks()) {
      const auto block = p.reader->read(place);
      if (!block) return block.failure();
      if (place.kind != BlockKind::rows) continue;
      Reader r(*block);
      store::BucketSum& sum = found[FragmentRef{r.u32(), r.u16()}];
      const bool moving = r.u16() != 0;
      if (moving && is_share_) return refuse_share();
      for (; r.left() > 0; sum.rows++) sum.sum += block_hash(r.bytes32());
    }
    if (found != p.counts) return {Error::verify_failed, p.path + " is damaged: its rows differ from its manifest"};
  }
  return {};
}

Failure BackupReader::read_changes() {
  for (Part& part : parts_) {
    for (const BlockPlace& place : part.reader->blocks()) {
      if (place.kind != BlockKind::changes) continue;
      auto block = part.reader->read(place);
      if (!block) return block.failure();
      Bytes rest = *block;
      EntryHead h;
      Bytes changes;
      while (next_entry(rest, &h, &changes)) {
        const auto c = content_.find(h.table);
        if (c == content_.end() || h.epoch <= end_.since || h.epoch > end_.epoch) continue;
        if (is_share_ && (h.kind == EntryKind::arrived || (h.flags & kMoving) != 0)) return refuse_share();
        if (h.kind == EntryKind::arrived) c->second.arrived += changes;
        if (h.kind != EntryKind::changes) continue;
        if (!c->second.changes->add(h, changes))
          return {Error::bad_message, part.path + " is damaged: a change does not fit its table"};
      }
      if (!rest.empty()) return {Error::bad_message, part.path + " is damaged: a change"};
    }
  }
  return {};
}

Failure BackupReader::each_row(TableId table, const TakeRow& take) {
  const store::RowShape& shape = content_.at(table).shape;
  if (!shape.has_dropped()) return each_stored_row(table, take);
  Writer room;  // a row may have been copied before its column was dropped
  return each_stored_row(table, [&](Bytes image) { return take(shape.blanked(image, room)); });
}

// The columns of a table as its rebuild has written them, under today's names. A wider column would keep other values,
// and a row may have no room for a column that was added later.
static meta::Table as_rebuilt(const meta::Table& t, const std::vector<meta::Column>& first_columns) {
  meta::Table then;
  then.name = t.name;
  then.columns = t.columns;
  then.primary_key = t.primary_key;
  then.added = t.added;
  for (; then.added > 0 && t.former->column(then.columns.back().name) < 0; then.added--) then.columns.pop_back();
  for (std::size_t i = 0; i < std::min(first_columns.size(), then.columns.size()); i++) {
    if (is_dropped(t.columns[i])) continue;
    then.columns[i] = first_columns[i];
    then.columns[i].name = t.columns[i].name;
  }
  return then;
}

Failure BackupReader::each_rebuilt_row(const meta::Table& t, const TakeRow& take) {
  const meta::Table then = as_rebuilt(t, first_columns_.at(t.id));
  if (!store::RowShape::make(then))
    return {Error::bad_message, "the definition of table '" + t.name + "' in the archive is damaged"};
  const store::RowConverter converter(*t.former, then, store::Fractions::rounded);
  const Content& content = content_.at(t.id);
  return each_row(t.former->id, [&](Bytes image) {
    Writer converted;
    const Failure f = converter.convert(image, converted);
    return f ? f : offer(parts_.front(), content, converted.view(), take);
  });
}

Failure BackupReader::each_stored_row(TableId table, const TakeRow& take) {
  const Content& c = content_.at(table);
  if (c.is_emptied) return {};
  if (const meta::Table& t = tables_.at(table);
      c.rebuilt && t.former && t.former->id < table && tables_.contains(t.former->id)) {
    const Failure failure = each_rebuilt_row(t, take);
    return failure ? failure : c.changes->each_image(take);
  }
  for (const Part& part : parts_) {
    for (const BlockPlace& place : part.reader->blocks()) {
      if (place.kind != BlockKind::rows || place.table != table) continue;
      auto block = part.reader->read(place);
      if (!block) return block.failure();
      if (Failure f = rows_of_block(part, c, *block, take)) return f;
    }
  }
  Bytes rest = c.arrived;
  store::ChangeView v;
  while (store::next_change(rest, &v)) {
    if (Failure f = offer(parts_.front(), c, v.image, take)) return f;
  }
  return c.changes->each_image(take);
}

Failure BackupReader::each_row_once(TableId table, const TakeRow& take) {
  std::vector<std::uint64_t> hashes;
  if (Failure f = each_row(table, [&](Bytes image) { return hashes.push_back(block_hash(image)), Failure{}; }))
    return f;
  std::ranges::sort(hashes);
  std::vector<std::uint64_t> repeated;
  for (std::size_t i = 1; i < hashes.size(); i++) {
    if (hashes[i] == hashes[i - 1]) repeated.push_back(hashes[i]);
  }
  hashes = std::vector<std::uint64_t>();
  std::unordered_set<std::string> taken;  // keys of those rows whose hash repeats
  return each_row(table, [&, &shape = content_.at(table).shape](Bytes image) {
    store::KeyBuffer buffer;
    const bool repeats = !repeated.empty() && std::ranges::binary_search(repeated, block_hash(image));
    return repeats && !taken.emplace(shape.key_of(image, buffer)).second ? Failure{} : take(image);
  });
}

Failure BackupReader::rows_of_block(const Part& part, const Content& c, Bytes block, const TakeRow& take) {
  Reader r(block);
  r.u64();  // table, fragment
  while (r.left() > 0) {
    const Bytes image = r.bytes32();
    if (r.bad()) return {Error::bad_message, part.path + " is damaged: a row is cut off"};
    if (Failure f = offer(part, c, image, take)) return f;
  }
  return {};
}

// A row as it was when it was copied: changes replace it.
Failure BackupReader::offer(const Part& part, const Content& c, Bytes image, const TakeRow& take) {
  if (!c.shape.valid_image(image)) return {Error::bad_message, part.path + " is damaged: a row does not fit its table"};
  store::KeyBuffer buffer;
  const bool changed = c.changes->size() != 0 && c.changes->find(c.shape.key_of(image, buffer)) != nullptr;
  return changed ? Failure{} : take(image);
}

}  // namespace ndb::feed
