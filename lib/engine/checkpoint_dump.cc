// Checkpoints as text, and the check of everything that a worker's disk holds.
#include "engine/checkpoint_dump.h"

#include "base/text.h"
#include "engine/checkpoint.h"

namespace ndb::store {
namespace {

class OneFile : public DiskReader {
 public:
  explicit OneFile(const DumpedFile& file) : file_(file) {}
  Inventory list() override { return {}; }
  Result<Bytes> read_redo(std::uint64_t, std::size_t) override { return Bytes(); }
  Result<Bytes> read_checkpoint(std::uint64_t, std::uint64_t offset, std::size_t max) override {
    return offset < file_.bytes ? file_.read(offset, max) : Bytes();
  }
  Result<std::uint64_t> checkpoint_bytes(std::uint64_t) override { return std::uint64_t{file_.bytes}; }
  std::string redo_place(std::uint64_t) const override { return {}; }
  std::string checkpoint_place(std::uint64_t, std::uint64_t offset) const override {
    return fmt::format("offset {}", offset);
  }

 private:
  const DumpedFile& file_;
};

std::string name(const FragmentRef& ref) { return fmt::format("table {} fragment {}", ref.table, ref.fragment); }

}  // namespace

std::string dump_checkpoint(DiskReader& disk, std::uint64_t id, bool rows) {
  CheckpointReader reader(disk, id);
  if (Failure f = reader.open()) return "damaged: " + f.sentence() + "\n";
  const CheckpointHead& h = reader.head();
  std::string out = fmt::format(
      "checkpoint {} cluster {} node {} worker {} of {}\nredo from {}, complete epoch {}, newest epoch {}\n", h.id,
      h.identity.cluster, h.identity.node, h.identity.worker, h.identity.workers, h.from.position, h.complete,
      reader.end().newest);
  while (true) {
    switch (reader.next()) {
      case CheckpointReader::Item::fragment:
        out += fmt::format("{} sequence {} redo position {} state bytes {}\n", name(reader.fragment().ref),
                           reader.fragment().sequence, reader.fragment().redo_position, reader.state().size());
        break;
      case CheckpointReader::Item::records:
        out += fmt::format("  further state bytes {}\n", reader.state().size());
        break;
      case CheckpointReader::Item::rows: {
        std::uint64_t n = 0;
        Sequence sequence;
        Bytes image;
        std::string lines;
        while (reader.row(&sequence, &image)) {
          n++;
          if (rows) {
            lines += fmt::format("    row sequence {} bytes {}\n", sequence, image.size());
          }
        }
        const bool is_of_another = reader.rows_of() != reader.fragment().ref;
        out += fmt::format("  rows {}{}\n{}", n, is_of_another ? " of " + name(reader.rows_of()) : "", lines);
        break;
      }
      case CheckpointReader::Item::fragment_end:
        break;
      case CheckpointReader::Item::end:
        return fmt::format("{}end: fragments {} rows {}\n", out, reader.end().fragments, reader.end().rows);
      case CheckpointReader::Item::failed:
        return out + "damaged: " + reader.failure().sentence() + "\n";
    }
  }
}

static std::string dump_checkpoint_file(const DumpedFile& file, bool rows) {
  constexpr std::size_t kIdAt = 8 + 16 + 16;  // in the head chunk
  if (file.head.size() < kIdAt + 8) return "damaged: the file ends in its head\n";
  OneFile one(file);
  return dump_checkpoint(one, load<std::uint64_t>(file.head.data() + kIdAt), rows);
}

std::string dump_checkpoint_file(Bytes file, bool rows) { return dump_checkpoint_file(DumpedFile::of(file), rows); }

std::string dump_store_file(Bytes file) { return dump_store_file(DumpedFile::of(file)); }

std::string dump_store_file(const DumpedFile& file) {
  if (file.head.starts_with(RedoFileHeader::kMagic)) return dump_redo_file(file);
  if (file.head.starts_with("NDBCKPT1")) return dump_checkpoint_file(file, false);
  return {};
}

bool check_disk(DiskReader& disk, std::vector<std::string>* lines) {
  const DiskReader::Inventory inventory = disk.list();
  bool good = inventory.notes.empty();
  for (const std::string& n : inventory.notes) lines->push_back("damaged: " + n);
  RedoPlace from;
  bool chained = inventory.redo_begin == 0;
  for (std::uint64_t id : inventory.checkpoints) {
    CheckpointReader reader(disk, id);
    Failure f = reader.open();
    while (!f) {
      const CheckpointReader::Item item = reader.next();
      if (item == CheckpointReader::Item::end) break;
      if (item == CheckpointReader::Item::failed) f = reader.failure();
    }
    if (f) {
      lines->push_back("damaged: " + f.sentence());
      good = false;
      continue;
    }
    lines->push_back(fmt::format("{}: good, {} rows of {} fragments, newest epoch {}", disk.checkpoint_place(id, 0),
                                 reader.end().rows, reader.end().fragments, reader.end().newest));
    const std::uint64_t position = reader.head().from.position;
    if (!chained && position >= inventory.redo_begin && position <= inventory.redo_end) {
      from = reader.head().from;
      chained = true;
    }
  }
  if (inventory.redo_end == 0) {
    lines->push_back("no redo log");
    return good;
  }
  RedoReader reader = chained ? RedoReader(disk, inventory, from) : RedoReader(disk, inventory, inventory.redo_begin);
  RedoReader::State state = RedoReader::State::end;
  std::uint64_t blocks = 0, begin = from.position;
  Epoch complete = 0;
  if (chained || reader.resync()) {
    begin = reader.position();
    RedoBlock b;
    RedoEntry e;
    while ((state = reader.next(&b)) == RedoReader::State::block) {
      blocks++;
      while (next_redo_entry(b.entries, &e)) {
        if (e.kind == RedoKind::complete) complete = e.epoch;
        if (e.kind == RedoKind::restart && e.epoch < complete) complete = e.epoch;
      }
    }
  }
  if (state == RedoReader::State::damaged) {
    lines->push_back("damaged: " + reader.failure().sentence());
    return false;
  }
  std::string line = fmt::format("redo log: good, {} blocks from position {} to {}, complete up to epoch {}", blocks,
                                 begin, reader.position(), complete);
  if (reader.cut_bytes() != 0) {
    line += fmt::format("; {} bytes behind {} will be cut ({})", reader.cut_bytes(), disk.redo_place(reader.position()),
                        reader.reason());
  }
  lines->push_back(line);
  return good;
}

}  // namespace ndb::store
