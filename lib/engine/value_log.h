// The value log of a worker: whole images of the rows of Disk Data tables, appended to *segments* in data files
// (docs/decisions/0035-value-log.md). Memory keeps a remnant of each row (remnant.h). Redo has whole images, too, so
// appending never waits, and nothing here has to be durable until a checkpoint refers to it.
//
//   segment   records: u32 table, u16 fragment, u16 bytes, u32 hash of the key (RowName), the image, padding to 4 bytes
//
//   open -> queued -> writing -> stored -> dead -> free
//   \____ in a buffer _______/   \_ has a place in a file, also while it is written
//
// A segment is *empty* when no remnant, old version or read refers to it. It is *dead* while a checkpoint that a
// restart could load still does; only then is its place used again (I17). Every image that is read is checked against
// the hash in its remnant (I18). Images are valid until the next collect(). One thread.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/file_places.h"
#include "engine/row_cache.h"

namespace ndb::store {

struct ValueLogOptions {
  std::uint32_t segment_bytes = Locator::kOffsetsMax;  // part of the format of data files; less only in simulations
  std::uint64_t cache_bytes = 0;
  std::uint32_t backlog_segments = 128;  // with so many unwritten, it is congested
  std::uint32_t shrunk_by = 1;           // for tests: data files are so many times smaller than the catalog says
  bool eager = false;                    // for tests: short rows become remnants, and open segments are soon written
};

class ValueLog {
 public:
  struct Segment {
    enum class State : std::uint8_t { free, open, queued, writing, stored, dead, missing };
    State state = State::free;
    bool damaged = false;  // a read has failed or was wrong
    bool cleaned = false;  // the cleaner has moved what it could
    SpaceId space = 0;
    FilePlaces::Location place;
    std::uint32_t bytes = 0, live_bytes = 0;
    std::uint32_t holds = 0;       // by old versions and reads
    std::uint64_t checkpoint = 0;  // the serial number of the last one that refers to it
    std::uint64_t checksum = 0;    // of its bytes
    std::shared_ptr<std::string> buffer;
  };
  struct Space {
    std::optional<std::uint32_t> open;
    Time opened = 0;
    std::deque<std::uint32_t> queued;
    std::uint64_t live_bytes = 0;
    std::uint64_t dead = 0;  // segments in open files
  };
  struct Record {
    RowName name;
    std::uint32_t offset = 0;  // of the image
    Bytes image;
  };
  struct Counters {
    std::uint64_t hits = 0, misses = 0, read_bytes = 0, written_bytes = 0, damaged_rows = 0;
  };

  void attach(DataFiles& device, const ValueLogOptions& options);
  bool attached() const { return device_ != nullptr; }
  bool in_use() const { return in_use_; }  // there are, or were, data files or segments
  void set_files(std::span<const FileSpec> specs);
  // It creates, writes and deletes nothing before. REQUIRES: no checkpoint exists but the one that was loaded (I17).
  void start() { started_ = true; }
  bool started() const { return started_; }

  // ---- in every step
  void collect(Time now);  // ended requests
  void submit(Time now);   // new ones
  Time wake() const { return wake_; }
  const Failure& failure() const { return failure_; }  // a write has failed, which is final
  // Names the present wait while the device has answered nothing for a while; 0 = it answers.
  std::uint64_t stall(Time now) const;

  // ---- rows
  bool takes(std::size_t image_bytes, std::size_t remnant_bytes) const;  // it fits, and is worth a remnant
  Locator append(SpaceId space, const RowName& name, Bytes image, std::uint64_t hash);
  void release(const Locator& at);                                                        // its remnant is gone
  void replace(const Locator& old, const Locator& at, const RowName& name, Bytes image);  // the same; stays cached
  void hold(std::uint32_t segment) { segments_[segment].holds++; }
  void let_go(std::uint32_t segment);
  // Empty: it is on its way, unless the pins name a failure.
  Bytes fetch(const Locator& at, const RowName& name, Pins& pins, Demand demand);
  Pins& pins() { return pins_; }  // of the client's message that is being served

  // ---- room
  std::uint64_t space_bytes(SpaceId space) const;  // of its live rows
  // Lets the node's workers fill the tablespace together: one that outgrows its share extends its last file.
  void share(SpaceId space, std::uint32_t workers, std::uint64_t others_bytes);
  std::uint8_t percent_full(SpaceId space) const;
  std::uint64_t limit_bytes(SpaceId space) const;  // of live rows, beyond which growth is refused
  // Whether a writer may add an image; `more_bytes`: by how much its transaction makes the rows grow, if at all.
  Error admit(SpaceId space, std::uint64_t more_bytes) const;
  bool refuses(SpaceId space, std::uint64_t more_bytes) const;
  void set_growing(std::set<SpaceId> spaces) { growing_ = std::move(spaces); }  // these get more files by themselves
  void set_peer_congested(bool congested) { peer_congested_ = congested; }
  bool congested() const { return unwritten_ >= options_.backlog_segments; }
  // Background work that appends rows pauses earlier than clients.
  bool busy() const { return 2 * unwritten_ >= options_.backlog_segments; }
  bool writing() const { return writes_ != 0; }
  std::uint64_t places_wanted(SpaceId space) const;  // that should be free
  bool wants_checkpoint() const;                     // to free the places of dead segments
  bool starved() const;                              // congested, with neither free nor dead places

  // ---- checkpoints
  std::uint64_t begin_checkpoint() { return ++serial_; }
  bool note_saved(std::uint32_t segment);    // the checkpoint under way refers to it; true: for the first time
  void forget_before(std::uint64_t serial);  // all earlier checkpoints are durably removed
  // Recovery: a stored segment of the loaded checkpoint. Returns its new number; it is `missing` if its file lacks it.
  std::uint32_t restore(SpaceId space, FileId file, std::uint32_t place, std::uint32_t bytes, std::uint64_t checksum);
  void adopt(const Locator& at);  // a remnant of that checkpoint
  void forget_restored();         // another one is tried. REQUIRES: no remnant is left

  // ---- for the cleaner and for repairs
  const std::deque<Segment>& segments() const { return segments_; }
  const std::map<SpaceId, Space>& spaces() const { return spaces_; }
  const FilePlaces& places() const { return places_; }
  void read_segment(std::uint32_t segment);  // one at a time; the caller lets go of it when it has the bytes
  std::optional<std::string> take_segment() { return std::exchange(segment_read_, {}); }  // empty if the read failed
  static bool next_record(Bytes segment, std::uint32_t* offset, Record* record);
  void mark_damaged(std::uint32_t segment);
  void mark_cleaned(std::uint32_t segment) { segments_[segment].cleaned = true; }
  void retire(std::uint32_t segment);  // frees it as far as possible, if it is empty
  std::uint64_t offset_of(const Segment& s) const { return std::uint64_t{s.place.number} * options_.segment_bytes; }
  std::optional<std::uint32_t> take_damaged_segment();
  CachedRow* take_damaged_row();                    // its readers wait until one of the next two is done
  static bool accept(CachedRow& row, Bytes image);  // false: that is not its image
  static void give_up(CachedRow& row);

  const ValueLogOptions& options() const { return options_; }
  const RowCache& cache() const { return cache_; }
  const Counters& counters() const { return counters_; }
  std::uint64_t live_bytes() const { return live_bytes_; }
  std::uint64_t unwritten_bytes() const { return std::uint64_t{unwritten_} * options_.segment_bytes; }
  std::string name_of(FileId file) const { return device_->name_of(file); }

 private:
  enum class Request : std::uint8_t { create, write, row, segment };
  struct Read {
    CachedRow* row = nullptr;
    std::uint32_t segment = 0;
  };
  static constexpr std::uint64_t tag_of(Request kind, std::uint32_t number) {
    return std::uint64_t{static_cast<std::uint8_t>(kind)} << 32 | number;
  }
  struct Fill {
    std::uint64_t live_bytes = 0, all_bytes = 0;
  };
  Fill fill_of(SpaceId space) const;  // of the node if this worker may borrow, else of its own places
  void borrow_places(SpaceId space, Time now);
  std::uint32_t new_segment(SpaceId space, Segment::State state);
  void count(const Locator& at, bool live);
  void seal(Space& space);
  void write_queued(SpaceId id, Space& space);
  void written(std::uint32_t segment, Failure failure);
  // value_log_reads.cc
  void begin_reads();
  void row_read(std::uint32_t slot, const DataFiles::Done& done);

  DataFiles* device_ = nullptr;
  ValueLogOptions options_;
  FilePlaces places_;
  RowCache cache_;
  Pins pins_;
  std::deque<Segment> segments_;  // by number
  std::vector<std::uint32_t> free_numbers_;
  std::map<SpaceId, Space> spaces_;
  std::set<SpaceId> growing_;
  std::uint32_t workers_ = 1;
  std::map<SpaceId, std::uint64_t> others_bytes_;        // of the other workers, in the tablespaces that they share
  std::vector<std::uint32_t> emptied_, dead_, damaged_;  // segments; only dead_ is exact
  std::vector<std::shared_ptr<std::string>> spare_buffers_;
  std::uint64_t serial_ = 1, oldest_serial_ = 1;  // of checkpoints; 1 is the one that was loaded
  std::uint64_t live_bytes_ = 0;
  std::uint32_t unwritten_ = 0, writes_ = 0;  // segments
  bool in_use_ = false, started_ = false, peer_congested_ = false;
  Time wake_ = kNever;
  Failure failure_;

  std::deque<Read> wanted_[2];  // by Demand
  std::uint64_t wanted_bytes_ = 0;
  std::vector<Read> reads_;  // under way, by tag
  std::vector<std::uint32_t> free_slots_;
  bool reads_segment_ = false;
  std::optional<std::string> segment_read_;
  std::deque<CachedRow*> damaged_rows_;
  std::uint64_t answers_ = 0;
  Time answered_at_ = 0;  // or idle
  Counters counters_;
};

// Keeps an image readable after its remnant is gone.
class HeldImage {
 public:
  HeldImage(ValueLog& log, const Locator& at, const RowName& name) : log_(log), at_(at), name_(name) {
    log.hold(at.segment);
  }
  ~HeldImage() { log_.let_go(at_.segment); }
  HeldImage(const HeldImage&) = delete;
  HeldImage& operator=(const HeldImage&) = delete;

  std::size_t bytes() const { return at_.bytes; }
  Bytes fetch(Demand demand) const { return log_.fetch(at_, name_, log_.pins(), demand); }

 private:
  ValueLog& log_;
  const Locator at_;
  const RowName name_;
};

}  // namespace ndb::store
