#include "txn/backup/backup_writer.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "base/probe.h"
#include "base/work.h"
#include "meta/lineage.h"
#include "meta/loads.h"
#include "txn/redo/checkpoints.h"
#include "txn/owned_rows.h"

namespace ndb::txn {

using feed::BlockKind;
using wire::BackupStage;

namespace {
constexpr Time kClientsStay = 100 * kMillisecond;  // after their last request
constexpr Time kIdle = 10 * kMillisecond;          // while only changes have to be written
constexpr std::size_t kBacklog = 16u << 20;        // bytes that the file's thread has not written yet
constexpr std::size_t kScanRows = 1024;
constexpr std::size_t kTablesTogether = 256;  // definitions in one block
constexpr std::size_t kEventBytesTogether = 64u << 10;

// During a reorganisation a fragment may also hold rows that belong elsewhere by now, or copies that were given up.
bool is_current(const meta::Distribution& d, FragmentId f, std::uint64_t hash) {
  const meta::Targets t = d.write_targets(meta::bucket_of(hash), d.phase);
  return t.first == f || (t.two && t.second == f);
}
}  // namespace

// ---- what the catalog wants

void BackupWriter::catalog_changed() {
  if (files_ != nullptr) remove_old_files();
  const meta::Backup* b = context_.catalog->running_backup();
  if (b == nullptr) return stop();
  if (b->id != progress_.backup || b->attempt != progress_.attempt) {
    stop();
    const auto w = b->writers.find(context_.node);
    const meta::Node* self = context_.catalog->node(context_.node);
    if (w != b->writers.end() && self != nullptr && self->incarnation == w->second) begin(*b);
  }
  if (b->state == meta::BackupState::copying && progress_.stage == BackupStage::recording) {
    progress_.stage = BackupStage::copying;
    count_rows();
  }
  since_ = b->since;
  epoch_ = b->epoch;
  if (recording_) next_piece_ = std::min(next_piece_, context_.now);
}

// Files of backups that have failed or were removed, and of attempts that others have completed: also what this node
// missed while it was down, and what former members have left in a shared directory.
void BackupWriter::remove_old_files() {
  const meta::Catalog& c = *context_.catalog;
  for (const auto& [id, b] : c.backup_jobs) {
    const bool gone = b.state == meta::BackupState::failed || b.state == meta::BackupState::removed;
    if (b.changed <= removed_) continue;
    // Copies go first, because `backup remove` waits only for a node's own parts.
    if (b.state == meta::BackupState::removed && b.options.directory.empty()) {
      for (const auto& [writer, incarnation] : b.writers) {
        if (writer != context_.node) files_->remove_parts_of(writer, id, {});
      }
    }
    if (gone || !b.writers.contains(context_.node)) files_->remove(id, b.options.directory);
    if (!gone || b.options.directory.empty()) continue;
    for (const auto& [writer, incarnation] : b.writers) {
      const meta::Node* n = c.node(writer);
      if (n == nullptr || n->disabled || n->group == kNoGroup) files_->remove_parts_of(writer, id, b.options.directory);
    }
  }
  removed_ = c.version;
}

void BackupWriter::begin(const meta::Backup& b) {
  NDB_CHECK(progress_.stage == BackupStage::none);
  progress_.backup = b.id;
  progress_.attempt = b.attempt;
  progress_.stage = BackupStage::recording;
  progress_.epoch = context_.epoch;
  if (files_ == nullptr) return give_up(Error::os_failed, "this node has no directory for backups");
  directory_ = b.options.directory;
  files_->begin({b.id, b.attempt, context_.node, context_.worker}, directory_,
                {b.options.compress, b.options.recipient});
  write_head(b);
  recorder_.begin_backup();
  read_to_ = recorder_.log().open();
  recording_ = true;
  next_ = {};
  next_definition_ = 1;
  next_event_ = 1;
  served_ = context_.counters.reads + context_.counters.writes;
  next_piece_ = context_.now;
}

void BackupWriter::stop() {
  if (std::exchange(recording_, false)) recorder_.log().close();
  for (Writer* w : {&rows_, &changes_, &counts_}) w->clear();
  finishing_ = open_ = false;
  defining_.reset();
  pins_.clear();
  progress_ = {};
  next_piece_ = kNever;
}

void BackupWriter::give_up(Error error, std::string detail) {
  wire::BackupProgress p = std::move(progress_);
  stop();
  p.stage = BackupStage::failed;
  p.error = error;
  p.detail = std::move(detail);
  progress_ = std::move(p);
}

void BackupWriter::write_head(const meta::Backup& b) {
  const meta::Catalog& c = *context_.catalog;
  feed::PartHead h;
  h.cluster = c.cluster_id;
  h.cluster_name = c.name;
  for (const auto& [node, incarnation] : b.writers) h.writers[node] = c.nodes.at(node).workers;
  h.generation = c.generation;
  h.partial = !b.tables.empty();
  h.started_s = b.started_s;
  Writer w;
  encode(w, h);
  files_->write(BlockKind::head, w.view());
}

// ---- a little at a time

// At full speed a worker and its compressing thread take a whole processor. Beside clients they copy 4 MB a second,
// in bursts that are shorter than a request, and more only if the backup would take too long.
void BackupWriter::choose_pace() {
  constexpr Pace kAlone{64u << 10, 250 * kMicrosecond, feed::kBlockBytes};
  constexpr std::uint64_t kPiecesMax = 600'000;  // ten minutes
  const std::uint64_t bytes = replicas_.memory_used() + replicas_.value_log().live_bytes();
  const auto piece = std::clamp<std::size_t>(bytes / kPiecesMax, 4u << 10, kAlone.piece_bytes);
  const std::uint64_t served = context_.counters.reads + context_.counters.writes;
  if (std::exchange(served_, served) != served) clients_until_ = context_.now + kClientsStay;
  pace_ = context_.now < clients_until_ ? Pace{piece, kMillisecond, 2 * piece} : kAlone;
}

void BackupWriter::step() {
  if (context_.now < next_piece_) return;
  work::Doing doing("writing a backup");
  choose_pace();
  next_piece_ = context_.now + pace_.pause;
  if (const Failure f = files_->failure()) return give_up(f.error, f.sentence());
  if (read_to_ < recorder_.log().begin()) {
    NDB_PROBE("txn.backup_too_slow");
    return give_up(Error::backup_too_slow, std::string(error_info(Error::backup_too_slow).sentence));
  }
  if (finishing_ || files_->backlog() > kBacklog || !take_changes()) return;
  if (progress_.stage == BackupStage::copying) {
    copy_rows();
  } else if (epoch_ == 0 || context_.catalog->durable_epoch < epoch_) {
    next_piece_ = context_.now + kIdle;
  } else if (write_definitions() && write_lineage()) {
    finish();  // every change of an epoch is committed on every replica before it is durable
  }
}

void BackupWriter::keep_up() {
  if (next_piece_ == kNever || finishing_ || files_->backlog() > kBacklog) return;
  if (read_to_ >= recorder_.log().begin() && recorder_.log().end() - read_to_ >= feed::kBlockBytes) take_changes();
}

void BackupWriter::flush(BlockKind kind, Writer* block) {
  if (!block->empty()) files_->write(kind, block->view());
  progress_.bytes += block->size();
  context_.counters.checkpoint_bytes += block->size();
  block->clear();
}

// True: there are no more.
bool BackupWriter::take_changes() {
  const feed::ChangeLog& log = recorder_.log();
  const Bytes entries = log.read(read_to_, feed::kBlockBytes);
  read_to_ += entries.size();
  Bytes rest = entries;
  feed::EntryHead h;
  Bytes changes;
  while (feed::next_entry(rest, &h, &changes)) {
    if ((h.flags & feed::kBackedUp) == 0 || h.epoch <= since_ || (epoch_ != 0 && h.epoch > epoch_)) continue;
    if (h.kind == feed::EntryKind::changes) progress_.changes++;
    changes_.put(h);
    changes_.raw(changes);
  }
  work::add(entries.size() / 64);
  if (changes_.size() >= pace_.block_bytes) flush(BlockKind::changes, &changes_);
  return read_to_ == log.end();
}

// ---- rows

// All writers count at one entry of the log, and a row that is in two fragments then counts where it is read.
void BackupWriter::count_rows() {
  counted_ = copied_ = 0;
  for (Replica& r : replicas_) {
    work::add(1);
    const meta::Table* t = context_.catalog->table(r.ref.table);
    if (t == nullptr || !recorder_.backed_up(r)) continue;
    counted_ += owned_rows(r, t->distribution);
  }
}

void BackupWriter::copy_rows() {
  NDB_CHECK(progress_.stage == BackupStage::copying);
  const std::uint64_t until = progress_.bytes + rows_.size() + pace_.piece_bytes;
  while (progress_.bytes + rows_.size() < until && !context_.step_full()) {
    if (!open_ && !next_fragment()) {
      flush(BlockKind::rows, &rows_);
      progress_.stage = BackupStage::copied;
      progress_.epoch = context_.epoch;
      progress_.rows = counted_;
      return;
    }
    Replica* r = replicas_.find(count_.ref());
    if (r == nullptr) {  // its table was dropped, or the fragment has given all its rows away
      end_fragment();
    } else if (!copy_some(*r)) {
      return;
    }
  }
}

bool BackupWriter::next_fragment() {
  while (Replica* r = replicas_.next(&next_)) {
    work::add(1);
    if (!recorder_.backed_up(*r)) continue;
    count_ = {r->ref.table, r->ref.fragment, 0, 0, 0};
    cursor_ = store::scan_begin(r->rows.fill_range_bits());
    open_ = true;
    return true;
  }
  return false;
}

// False: it waits for a data file, or the backup has failed.
bool BackupWriter::copy_some(Replica& r) {
  const meta::Distribution& d = r.table.table->distribution;
  const bool moving = !d.next.empty();
  if (pins_.waiting()) return false;
  if (pins_.failure() == Error::row_damaged) {
    give_up(Error::row_damaged, "a row of table '" + r.table.table->name + "' is damaged in its data file");
    return false;
  }
  found_.clear();
  const std::uint64_t next = r.rows.scan(cursor_, found_, r.rows.rows_in(pace_.piece_bytes, kScanRows));
  if (!r.rows.pin(found_, &pins_)) return false;
  cursor_ = next;
  Writer room;
  for (const store::RowRef ref : found_) {
    const Bytes image = r.table.shape.blanked(r.rows.whole(ref, pins_, store::Demand::in_bulk), room);
    if (moving && !is_current(d, r.ref.fragment, r.table.shape.hash_of_image(image))) continue;
    if (rows_.empty()) {
      rows_.u32(r.ref.table);
      rows_.u16(r.ref.fragment);
      rows_.u16(0);
    }
    rows_.bytes32(image);
    count_.rows++;
    count_.checksum += block_hash(image);
    if (rows_.size() >= pace_.block_bytes) flush(BlockKind::rows, &rows_);
  }
  pins_.clear();
  if (cursor_ == store::kScanEnd) end_fragment();
  return true;
}

void BackupWriter::end_fragment() {
  flush(BlockKind::rows, &rows_);
  pins_.clear();
  counts_.put(count_);
  copied_ += count_.rows;
  progress_.rows = std::min(copied_, counted_);
  open_ = false;
}

// ---- the end

// A held table need not be locked, such as a new sequence.
void BackupWriter::mark_rewrite(const meta::Table& t, Writer& marks) const {
  const bool is_held = defining_->sql_servers.holds_table(t.id);
  if (!is_held && !complete_.is_rewritten_after(t.id, epoch_)) return;
  const std::string name = is_held ? t.name : complete_.name_when_filled(t.id);
  // At this level a partition's rows go in one commit, and a load has a mark of its own (meta/load_mark.h).
  if (name.empty() && defining_->feature_level >= meta::kLevelWithUndoneLoads) return;
  marks.u32(t.id);
  marks.put(name.empty() ? feed::Rewrite::deleting : feed::Rewrite::filling);
  marks.bytes32(name);
}

// Those of the tables as they are at the first call: foreign keys name other tables. True: of all.
bool BackupWriter::write_definitions() {
  if (defining_ && next_definition_ >= defining_->next_table) return true;
  if (!defining_) defining_ = context_.catalog;
  const meta::Catalog& c = *defining_;
  const meta::Backup* b = c.running_backup();
  Writer w, identities, rewrites;
  identities.u64(c.journal.next - 1);
  for (std::size_t n = 0; n < kTablesTogether && next_definition_ < c.next_table; next_definition_++) {
    const meta::Table* t = b->holds(next_definition_) ? c.table(next_definition_) : nullptr;
    if (t == nullptr) continue;
    meta::Table definition = *t;
    definition.distribution = {};
    meta::encode(w, definition);
    n++;
    if (t->owner != 0) continue;
    identities.u32(t->id);
    meta::encode(identities, c.journal.identity_of(*t));
    mark_rewrite(*t, rewrites);
  }
  work::add(w.size() / 64);
  flush(BlockKind::tables, &w);
  flush(BlockKind::identities, &identities);
  flush(BlockKind::rewrites, &rewrites);
  return next_definition_ >= c.next_table;
}

// The row of a trigger may still name a table as it was before any of these events. True: all are written.
bool BackupWriter::write_lineage() {
  const meta::Table* objects = defining_->table("mysql.ndb_objects");
  if (objects == nullptr || !defining_->running_backup()->holds(objects->id)) return true;
  const meta::SchemaJournal& journal = defining_->journal;
  Writer w;
  w.u64(journal.first());
  std::size_t bytes = 0;
  next_event_ = std::max(next_event_, journal.first());
  for (; next_event_ < journal.next && bytes < kEventBytesTogether; next_event_++) {
    const Bytes encoded = **journal.events.find(static_cast<std::uint32_t>(next_event_));
    bytes += encoded.size();
    Reader r(encoded);
    meta::SchemaEvent e;
    decode(r, &e);
    if (r.bad()) continue;
    if (const auto step = meta::LineageStep::of(e)) encode(w, *step);
  }
  work::add(bytes / 64);
  flush(BlockKind::lineage, &w);
  return next_event_ >= journal.next;
}

void BackupWriter::finish() {
  NDB_CHECK(!finishing_);
  flush(BlockKind::changes, &changes_);
  flush(BlockKind::counts, &counts_);
  Writer w;
  if (!defining_->databases.empty() || !defining_->disk.unused()) encode(w, defining_->databases);
  if (!defining_->disk.unused()) encode(w, defining_->disk);
  flush(BlockKind::databases, &w);
  w.put(feed::PartEnd{since_, epoch_, defining_->version, copied_, progress_.changes});
  flush(BlockKind::end, &w);
  finishing_ = true;
  tag_++;
  files_->finish(kDiskTag | kTag | std::uint64_t{context_.worker} << 48 | tag_);
}

void BackupWriter::on_disk(std::uint64_t tag, int status) {
  if (!finishing_ || (tag & 0xffffffff) != tag_) return;  // of an attempt that was given up
  if (status != 0) {
    const Failure f = files_->failure();
    return give_up(f.error, f.sentence());
  }
  const std::uint64_t bytes = files_->written();
  wire::BackupProgress p = std::move(progress_);
  stop();
  p.stage = BackupStage::written;
  p.bytes = bytes;
  progress_ = std::move(p);
}

}  // namespace ndb::txn
