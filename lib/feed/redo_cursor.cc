#include "feed/redo_cursor.h"

#include <utility>

#include "base/probe.h"
#include "feed/redo_redaction.h"

namespace ndb::feed {

using store::RecordKind;
using store::RedoBlockHead;

namespace {
constexpr std::uint32_t kProbeBytes = limits::kRedoBlockBytes + (32u << 10);  // nearly always has the head of a block
constexpr std::uint64_t kNearEnough = 4096;
constexpr std::size_t kOverflowBytes = 64 << 10;
}  // namespace

// ---- finding the place

std::optional<RedoCursor::Read> RedoCursor::wanted() const {
  if (stage_ == Stage::extent) return Read{};
  if (stage_ == Stage::searching)
    return Read{fetch_at_, static_cast<std::uint32_t>(std::min<std::uint64_t>(kProbeBytes, high_ - fetch_at_))};
  const std::size_t ahead = buffer_.size() - block_end_;
  const bool enough =
      ahead >= limits::kFileReadBytes && ahead >= load<RedoBlockHead>(buffer_.data() + block_end_).bytes;
  if (enough) return {};
  return Read{fetch_at_, limits::kFileReadBytes};
}

void RedoCursor::on_bytes(std::uint64_t position, const wire::RedoExtent& extent, Bytes bytes) {
  if (stage_ != Stage::extent && position != fetch_at_) return;
  extent_ = extent;
  switch (stage_) {
    case Stage::extent:
      low_ = extent.begin;
      high_ = extent.end;
      return search();
    case Stage::searching: {
      const auto head = first_head(position, bytes);
      if (position < extent.begin) {
        low_ = extent.begin;
      } else if (head && head->epoch <= through_) {
        low_ = head->position;
      } else {
        high_ = position;
      }
      return search();
    }
    case Stage::aligning:
      return align(bytes);
    case Stage::reading:
      buffer_.erase(0, at_);
      block_end_ -= std::exchange(at_, 0);
      buffer_ += bytes;
      fetch_at_ += bytes.size();
      return;
  }
}

void RedoCursor::search() {
  const bool found = high_ <= low_ + kNearEnough;
  stage_ = found ? Stage::aligning : Stage::searching;
  fetch_at_ =
      found ? std::max<std::uint64_t>(low_ - std::min(low_, margin_), +extent_.begin) : low_ + (high_ - low_) / 2;
  may_go_back_ = fetch_at_ > extent_.begin;
}

// No entry before a block is later than the block's epoch, so reading can begin at any block up to through_.
void RedoCursor::align(Bytes bytes) {
  if (fetch_at_ < extent_.begin) return start_over(margin_);
  const auto head = first_head(fetch_at_, bytes);
  if (head) {
    const bool too_late = head->position != 0 && head->epoch > through_;
    if (too_late && may_go_back_) return start_over(8 * margin_ + kNearEnough);  // within epochs that were undone
    if (too_late) return lacks(head->epoch);
    buffer_ = bytes.substr(head->position - fetch_at_);
  }
  fetch_at_ += bytes.size();
  if (head || fetch_at_ >= extent_.end) stage_ = Stage::reading;
  if (!head && stage_ == Stage::reading && fetch_at_ != 0) lacks(extent_.durable);
}

void RedoCursor::start_over(std::uint64_t margin) {
  *this = RedoCursor(through_, space_);
  margin_ = margin;
}

// ---- reading

void RedoCursor::advance(Epoch durable, const meta::History& history) {
  const Epoch from = through_;
  while (stage_ == Stage::reading && gap_ == 0 && through_ == from) {
    if (at_ == block_end_ && !open_block()) return;
    Bytes rest = Bytes(buffer_).substr(at_, block_end_ - at_);
    store::RedoEntry e;
    if (!store::next_redo_entry(rest, &e)) return lacks(durable);
    const bool is_mark = e.kind == store::RedoKind::complete && e.epoch > through_;
    if (is_mark && e.record.size() < sizeof(store::EpochMark)) return lacks(e.epoch);  // written by version 0.1
    const auto mark = is_mark ? load<store::EpochMark>(e.record.data()) : store::EpochMark{};
    const Epoch ended = is_mark ? history.left_of(e.epoch, mark.version) : 0;
    if (is_mark && ended < e.epoch) NDB_PROBE("feed.epoch_undone");
    // A mark also ends the epochs before its own, whose marks may follow it, or be missing after a restart.
    if (ended > durable) return durable > through_ ? on_mark(durable, mark) : void();
    at_ = block_end_ - rest.size();
    if (ended > through_) on_mark(ended, mark);
    if (e.kind == store::RedoKind::record) on_record(e);
    if (e.kind == store::RedoKind::writes && e.epoch > through_) {
      add_entry({.kind = EntryKind::writes, .fragment = e.ref.fragment, .table = e.ref.table, .epoch = e.epoch},
                e.record);
    }
    if (e.kind == store::RedoKind::dropped) pieces_.erase(e.ref);
    if (e.kind == store::RedoKind::state) on_state(e);
  }
}

// False: the next block is not here.
bool RedoCursor::open_block() {
  const Bytes rest = Bytes(buffer_).substr(at_);
  const bool has_head = rest.size() >= sizeof(RedoBlockHead);
  const auto h = has_head ? load<RedoBlockHead>(rest.data()) : RedoBlockHead{};
  const bool whole = has_head && rest.size() >= h.bytes;
  const bool plausible =
      h.position == fetch_at_ - rest.size() && h.bytes > sizeof h && h.bytes <= limits::kRedoBlockBytesMax;
  if (has_head && (!plausible || (whole && h.crc != store::redo_block_crc(rest.substr(0, h.bytes))))) {
    lacks(extent_.durable);  // damaged; another member's log may be intact
    return false;
  }
  if (!whole) {
    if (at_end() && extent_.durable > through_) lacks(extent_.durable);
    if (fetch_at_ < extent_.begin) start_over(margin_);  // overtaken by the ring: the search finds what is left
    return false;
  }
  if ((h.flags & RedoBlockHead::kFirstOfLife) != 0) {  // what the last life left after its last mark is void
    entries_.clear();
    overflow_.clear();
    prepared_.clear();
    pieces_.clear();
    unprepared_ = UINT64_MAX;
    may_go_back_ = false;
  }
  block_end_ = at_ + h.bytes;
  at_ += sizeof h;
  return true;
}

void RedoCursor::on_mark(Epoch epoch, const store::EpochMark& mark) {
  if (mark.covers_after > through_) return lacks(mark.covers_after);
  if (unprepared_ <= epoch) {
    NDB_PROBE("feed.commit_without_prepare");
    return may_go_back_ ? start_over(8 * margin_ + kProbeBytes) : lacks(unprepared_);
  }
  through_ = epoch;
  time_ms_ = std::max(time_ms_, mark.time_ms);  // the clocks of several servers have set them
}

Spool RedoCursor::spooled(Bytes changes) const {
  Spool spool(space_);
  spool.append(changes);
  return spool;
}

void RedoCursor::on_state(const store::RedoEntry& e) {
  Reader state(e.record);
  store::Pieces pieces;
  store::read_prepared(state, &pieces, [&](const TxnId& t, const auto&, Bytes changes) {
    prepared_[{t, e.ref}] = spooled(changes);
  });
  pieces_[e.ref] = spooled(pieces.view());
}

// As in store::Pieces, it is ignored if one before it is missing.
void RedoCursor::on_piece(FragmentRef fragment, Bytes body) {
  Spool& pieces = pieces_.try_emplace(fragment, space_).first->second;
  Reader in(body);
  const std::uint32_t before = in.u32();
  if (before != pieces.size()) pieces.clear();
  if (before == pieces.size()) pieces.append(in.raw(in.left()));
}

void RedoCursor::on_record(const store::RedoEntry& e) {
  Bytes record = e.record, changes;
  store::RecordHead h;
  if (!next_record(record, &h, &changes)) return lacks(extent_.durable);
  const std::pair key{h.txn(), e.ref};
  const EntryHead head{
      .fragment = e.ref.fragment, .table = e.ref.table, .epoch = h.epoch, .session = h.session, .number = h.number};
  const Bytes own = store::own_changes(h, changes);
  Spool pieces;
  if (h.pieced != 0) {
    if (auto seen = pieces_.extract(e.ref)) pieces = std::move(seen.mapped());
    const bool complete = Reader(own).u32() == pieces.size();
    if (!complete && h.kind != RecordKind::prepare && h.epoch > through_) unprepared_ = std::min(unprepared_, +h.epoch);
    if (!complete) return;
  }
  switch (h.kind) {
    case RecordKind::piece:
      return on_piece(e.ref, changes);
    case RecordKind::write:
    case RecordKind::decide:
      return h.pieced != 0 ? add_entries(head, pieces) : add_entry(head, own);
    case RecordKind::commit:
      if (const auto prepared = prepared_.extract(key)) return add_entries(head, prepared.mapped());
      if (h.epoch > through_) unprepared_ = std::min(unprepared_, +h.epoch);
      return;
    case RecordKind::prepare:
      prepared_[key] = h.pieced != 0 ? std::move(pieces) : spooled(own);
      return;
    case RecordKind::abort:
      prepared_.erase(key);
      return;
    default:
      return;  // rows that move or fill a replica are no changes
  }
}

void RedoCursor::add_entry(const EntryHead& head, Bytes changes) {
  if (changes.empty() || head.epoch <= through_) return;
  put_entry(entries_, head, changes);
  if (space_ == nullptr || entries_.size() < kOverflowBytes) return;
  overflow_.append_record(entries_.view());
  entries_ = {};
}

void RedoCursor::add_entries(const EntryHead& head, const Spool& changes) {
  if (!changes.has_spilled()) return add_entry(head, changes.view());
  for (SpoolReader reader(changes); !reader.peek(1).empty();) {
    const auto next = Reader(reader.peek(sizeof(store::Change))).get<store::Change>();
    add_entry(head, reader.take(sizeof next + next.key_bytes + next.image_bytes));
  }
}

void RedoCursor::take(Epoch upto, Slicer* entries) {
  Spool all = std::exchange(overflow_, Spool(space_));
  all.append_record(entries_.view());
  entries_.clear();
  SpoolReader reader(all);
  for (Bytes rest, changes; reader.take_record(&rest);) {
    for (EntryHead h; next_entry(rest, &h, &changes);) {
      const Bytes entry(changes.data() - sizeof h, h.bytes);
      h.epoch > upto ? overflow_.append_record(entry) : entries->add(entry);
    }
  }
}

void RedoCursor::take(Epoch upto, Writer* entries) {
  Bytes rest = entries_.view(), changes;
  const bool in_place = entries->empty();  // the common case: nearly all stay where they are
  std::size_t kept = 0;
  later_.clear();
  for (EntryHead h; next_entry(rest, &h, &changes);) {
    const char* entry = changes.data() - sizeof h;
    if (h.epoch > upto || !in_place) {
      (h.epoch > upto ? later_ : *entries).raw({entry, h.bytes});
      continue;
    }
    if (entry != entries_.data() + kept) std::memmove(entries_.data() + kept, entry, h.bytes);
    kept += h.bytes;
  }
  entries_.truncate(kept);
  if (in_place) std::swap(entries_, *entries);
  std::swap(entries_, later_);
}

}  // namespace ndb::feed
