#include "store/redo.h"

#include <algorithm>
#include <cstring>

#include "base/hash.h"
#include "base/text.h"

namespace ndb::store {
namespace {

constexpr std::size_t kCrcFrom = 8;                      // magic and crc are not covered
constexpr std::size_t kWindow = std::size_t{256} << 10;  // read at a time, which is part of a step

}  // namespace

std::uint32_t redo_block_crc(Bytes block) { return crc32c(block.substr(kCrcFrom)); }

bool next_redo_entry(Bytes& rest, RedoEntry* e) {
  if (rest.size() < sizeof(RedoEntryHead)) return false;
  const auto h = load<RedoEntryHead>(rest.data());
  if (h.bytes < sizeof h || h.bytes > rest.size()) return false;
  if (h.kind < RedoKind::record || h.kind > RedoKind::writes) return false;
  e->kind = h.kind;
  e->ref = {h.table, h.fragment};
  e->sequence = h.sequence;
  e->epoch = h.epoch;
  e->record = rest.substr(sizeof h, h.bytes - sizeof h);
  rest.remove_prefix(h.bytes);
  return true;
}

// ---- RedoWriter

void RedoWriter::open() {
  RedoBlockHead h{};
  h.magic = RedoBlockHead::kMagic;
  h.position = position_;
  h.life = life_;
  buffer_.put(h);
}

void RedoWriter::writes(const FragmentRef& ref, Sequence first, Epoch epoch, std::span<const SingleWrite> run) {
  if (buffer_.size() == begin_) open();
  epoch_ = std::max(epoch_, epoch);
  const std::size_t at = buffer_.size();
  buffer_.put(RedoEntryHead{0, RedoKind::writes, 0, ref.fragment, ref.table, first, epoch});
  pack(run, buffer_);
  buffer_.patch(at, static_cast<std::uint32_t>(buffer_.size() - at));
  if (buffer_.size() - begin_ >= limits::kRedoBlockBytes) close();
}

void RedoWriter::close() {
  const std::size_t n = buffer_.size() - begin_;
  if (n == 0) return;
  char* p = buffer_.data() + begin_;
  auto h = load<RedoBlockHead>(p);
  h.bytes = static_cast<std::uint32_t>(n);
  h.flags = first_of_life_ ? RedoBlockHead::kFirstOfLife : 0;
  h.durable = durable_;
  h.epoch = epoch_;
  h.previous = previous_;
  save(p, h);
  h.crc = redo_block_crc({p, n});
  save(p, h);
  first_of_life_ = false;
  previous_ = h.crc;
  position_ += n;
  begin_ = buffer_.size();
}

Bytes RedoWriter::take(std::uint64_t durable, Epoch now) {
  NDB_CHECK(durable <= position_);
  durable_ = durable;
  epoch_ = std::max(epoch_, now);
  close();
  return buffer_.view();
}

// ---- RedoReader

RedoReader::RedoReader(DiskReader& disk, const DiskReader::Inventory& inventory, std::uint64_t position)
    : disk_(disk), end_(inventory.redo_end), position_(position) {
  NDB_CHECK(position >= inventory.redo_begin && position <= end_);
}

RedoReader::RedoReader(DiskReader& disk, const DiskReader::Inventory& inventory, const RedoPlace& from)
    : RedoReader(disk, inventory, from.position) {
  life_ = from.life;
  previous_ = from.previous;
  chained_ = true;
}

Bytes RedoReader::fetch(std::uint64_t position, std::size_t n) {
  n = static_cast<std::size_t>(std::min<std::uint64_t>(n, end_ - position));
  const bool inside = position >= window_at_ && position - window_at_ <= window_.size();
  if (!inside || window_.size() - (position - window_at_) < n) {
    if (inside) {
      window_.erase(0, static_cast<std::size_t>(position - window_at_));
    } else {
      window_.clear();
    }
    window_at_ = position;
    const auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(std::max(n, kWindow), end_ - position));
    while (window_.size() < wanted) {
      auto more = disk_.read_redo(position + window_.size(), wanted - window_.size());
      if (!more || more->empty()) {
        failure_ = more ? Failure{Error::os_failed, "cannot read " + disk_.redo_place(position + window_.size())}
                        : more.failure();
        break;
      }
      window_.append(*more);
    }
  }
  return Bytes(window_).substr(static_cast<std::size_t>(position - window_at_)).substr(0, n);
}

// Whether a block that is valid by itself begins at this position. If not, *why says the reason.
bool RedoReader::look(std::uint64_t position, RedoBlock* b, std::string* why) {
  const Bytes head = fetch(position, sizeof(RedoBlockHead));
  if (head.size() < sizeof(RedoBlockHead)) {
    *why = "the log's files end here";
    return false;
  }
  const auto h = load<RedoBlockHead>(head.data());
  if (h.magic != RedoBlockHead::kMagic || h.position != position) {
    *why = h.magic == RedoBlockHead::kMagic ? "an older block" : "no block";
    return false;
  }
  if (h.bytes < sizeof h || h.bytes > limits::kRedoBlockBytesMax || h.bytes > end_ - position) {
    *why = "a block of an impossible length";
    return false;
  }
  const Bytes block = fetch(position, h.bytes);
  if (block.size() < h.bytes) {
    *why = "a block that cannot be read";
    return false;
  }
  if (redo_block_crc(block) != h.crc) {
    *why = "a block with a wrong checksum";
    return false;
  }
  b->position = position;
  b->bytes = h.bytes;
  b->crc = h.crc;
  b->life = h.life;
  b->durable = h.durable;
  b->epoch = h.epoch;
  b->first_of_life = (h.flags & RedoBlockHead::kFirstOfLife) != 0;
  b->entries = block.substr(sizeof h);
  RedoEntry e;
  Bytes rest = b->entries;
  while (next_redo_entry(rest, &e)) {
  }
  if (!rest.empty()) {
    *why = "a block with entries that are not known";
    return false;
  }
  if (chained_ && !b->first_of_life && (b->life != life_ || h.previous != previous_)) {
    *why = "a block of an earlier life";
    return false;
  }
  return true;
}

RedoReader::State RedoReader::next_some(RedoBlock* b) {
  if (failure_) return State::damaged;
  if (judged_ != 0) return judge_some();
  std::string why;
  if (position_ == end_) return begin_to_judge("");
  if (!look(position_, b, &why)) return begin_to_judge(std::move(why));
  previous_ = b->crc;
  life_ = b->life;
  chained_ = true;
  position_ += b->bytes;
  return State::block;
}

// Finds the first block at or after *position, without regard to the chain. Searches one window; not_yet: the search
// continues at *position.
RedoReader::Found RedoReader::find_block(std::uint64_t* position, RedoBlock* b) {
  const std::uint32_t magic = RedoBlockHead::kMagic;
  const bool chained = chained_;
  std::string why;
  std::uint64_t& at = *position;
  const std::uint64_t stop = at + kWindow;
  while (!failure_ && end_ - at >= sizeof(RedoBlockHead)) {
    if (at >= stop) return Found::not_yet;
    const Bytes bytes = fetch(at, kWindow);
    const void* hit = ::memmem(bytes.data(), bytes.size(), &magic, sizeof magic);
    if (hit == nullptr) {
      if (bytes.size() < kWindow) break;
      at += bytes.size() - (sizeof magic - 1);
      continue;
    }
    at += static_cast<std::uint64_t>(static_cast<const char*>(hit) - bytes.data());
    if (end_ - at < sizeof(RedoBlockHead)) break;
    chained_ = false;
    const bool found = look(at, b, &why);
    chained_ = chained;
    if (found) return Found::yes;
    at += sizeof magic;
  }
  return Found::no;
}

bool RedoReader::resync() {
  RedoBlock b;
  std::uint64_t at = position_;
  Found found = Found::no;
  while (!failure_ && (found = find_block(&at, &b)) == Found::not_yet) {
  }
  if (found != Found::yes) return false;
  position_ = at;
  chained_ = false;
  return true;
}

// No block follows here. A later block that was made when this place was already durable proves damage; without one,
// this is the end of a log whose process died.
RedoReader::State RedoReader::begin_to_judge(std::string why) {
  if (failure_) return State::damaged;
  reason_ = std::move(why);
  cut_bytes_ = 0;
  if (position_ == end_) return State::end;
  const Bytes here = fetch(position_, sizeof(RedoBlockHead));
  if (here.size() == sizeof(RedoBlockHead)) {
    const auto h = load<RedoBlockHead>(here.data());
    if (h.magic == RedoBlockHead::kMagic && h.position == position_) {
      cut_bytes_ = std::min<std::uint64_t>(h.bytes, end_ - position_);
    }
  }
  judged_ = position_ + 1;
  return State::working;
}

RedoReader::State RedoReader::judge_some() {
  RedoBlock b;
  const Found found = find_block(&judged_, &b);
  if (found == Found::not_yet) return State::working;
  if (found == Found::no) {
    judged_ = 0;
    return failure_ ? State::damaged : State::end;
  }
  if (b.durable > position_) {
    failure_ = {Error::os_failed, fmt::format("{}: the redo log is damaged ({}, and what follows at position {} was "
                                              "written after this place had been made durable)",
                                              disk_.redo_place(position_), reason_, judged_)};
    return State::damaged;
  }
  cut_bytes_ = std::max(cut_bytes_, judged_ + b.bytes - position_);
  judged_ += b.bytes;
  return State::working;
}

// ---- text

std::string_view redo_kind_name(RedoKind k) {
  switch (k) {
    case RedoKind::record:
      return "record";
    case RedoKind::complete:
      return "complete";
    case RedoKind::created:
      return "created";
    case RedoKind::dropped:
      return "dropped";
    case RedoKind::restart:
      return "restart";
    case RedoKind::filled:
      return "filled";
    case RedoKind::state:
      return "state";
    case RedoKind::writes:
      return "writes";
  }
  return "?";
}

}  // namespace ndb::store
