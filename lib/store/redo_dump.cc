// The redo log as text, for `ndb-node --dump` and for troubleshooting.
#include <cstdio>

#include "base/text.h"
#include "store/dumped_file.h"
#include "store/redo.h"
#include "store/redo_file.h"

namespace ndb::store {
namespace {

// One file of a ring as a log of its own.
class OneFile : public DiskReader {
 public:
  OneFile(const DumpedFile& file, const RedoFileHeader& h)
      : file_(file),
        first_(h.first),
        end_(h.first + std::min(file.bytes, h.layout.file_bytes) - RedoLayout::kHeaderBytes) {}
  Inventory list() override { return {first_, end_}; }
  Result<Bytes> read_redo(std::uint64_t position, std::size_t max) override {
    if (position >= end_) return Bytes();
    return file_.read(position - first_ + RedoLayout::kHeaderBytes, std::min<std::uint64_t>(max, end_ - position));
  }
  Result<Bytes> read_checkpoint(std::uint64_t, std::uint64_t, std::size_t) override { return Bytes(); }
  Result<std::uint64_t> checkpoint_bytes(std::uint64_t) override { return std::uint64_t{0}; }
  std::string redo_place(std::uint64_t position) const override {
    return fmt::format("offset {}", position - first_ + RedoLayout::kHeaderBytes);
  }
  std::string checkpoint_place(std::uint64_t, std::uint64_t) const override { return {}; }

 private:
  const DumpedFile& file_;
  std::uint64_t first_, end_;
};

void dump_entry(const RedoEntry& e, std::string* out) {
  *out += "  ";
  *out += redo_kind_name(e.kind);
  if (e.ref.table != 0) *out += fmt::format(" table {} fragment {}", e.ref.table, e.ref.fragment);
  if (e.sequence != 0) *out += fmt::format(" sequence {}", e.sequence);
  *out += fmt::format(" epoch {}", e.epoch);
  if (!e.record.empty()) *out += fmt::format(" bytes {}", e.record.size());
  *out += '\n';
}

}  // namespace

std::string dump_redo(DiskReader& disk, std::uint64_t from) {
  const DiskReader::Inventory inventory = disk.list();
  std::string out;
  if (from < inventory.redo_begin) from = inventory.redo_begin;
  if (from > inventory.redo_end) from = inventory.redo_end;
  RedoReader reader(disk, inventory, from);
  if (!reader.resync()) return reader.failure() ? "damaged: " + reader.failure().sentence() + "\n" : "no blocks\n";
  RedoBlock b;
  RedoReader::State state;
  while ((state = reader.next(&b)) == RedoReader::State::block) {
    const std::string life = hex(b.life);
    out += fmt::format("block at {} bytes {} epoch {} durable {} life {}{}", b.position, b.bytes, b.epoch, b.durable,
                       life, b.first_of_life ? " (begins)\n" : "\n");
    RedoEntry e;
    Writer scratch;
    while (next_redo_entry(b.entries, &e)) {
      const auto dump = [&](const RedoEntry& one) { dump_entry(one, &out); };
      if (e.kind != RedoKind::writes || !each_redo_record(e, scratch, dump)) dump(e);
    }
  }
  if (state == RedoReader::State::damaged) return out + "damaged: " + reader.failure().sentence() + "\n";
  out += fmt::format("end at {}", reader.position());
  if (reader.cut_bytes() != 0) {
    out += fmt::format(", {} bytes behind it are of no use: {}", reader.cut_bytes(), reader.reason());
  }
  return out + "\n";
}

std::string dump_redo_file(Bytes file) { return dump_redo_file(DumpedFile::of(file)); }

std::string dump_redo_file(const DumpedFile& file) {
  RedoFileHeader h;
  if (std::string wrong = RedoFileHeader::decode(file.head, &h); !wrong.empty()) return "damaged: " + wrong + "\n";
  std::string out =
      fmt::format("redo file {} of {}, {} bytes, cluster {} node {} worker {} of {}", h.number, h.layout.files,
                  h.layout.file_bytes, h.identity.cluster, h.identity.node, h.identity.worker, h.identity.workers);
  if (!h.entered) return out + ", empty\n";
  out += fmt::format(", first position {}\n", h.first);
  if (file.bytes < RedoLayout::kHeaderBytes) return out + "damaged: the file ends in its header\n";
  OneFile one(file, h);
  return out + dump_redo(one);
}

}  // namespace ndb::store
