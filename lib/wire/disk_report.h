// What a data node says about its data files in every heartbeat, while the cluster has a tablespace. The leader ends
// passes and drops by it, and lets tablespaces grow (control/storage_watch.h). Sizes are sums over the node's workers.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace ndb::wire {

struct DiskReport {
  static constexpr std::size_t kPassesTold = 32, kFilesMax = 512;

  enum class FileState : std::uint8_t {
    creating,
    ready,
    draining,  // closed; rows or a usable checkpoint still refer to it
    drained,   // closed, and nothing refers to it
    failed,    // it could not be created, or is lost: see `trouble`
  };
  struct File {
    std::uint32_t id = 0;
    FileState state = FileState::creating;
    std::uint64_t used_bytes = 0;  // in segments that are not free
    std::uint64_t live_bytes = 0;  // of those, in rows that exist
    friend bool operator==(const File&, const File&) = default;
  };
  struct Space {
    std::uint32_t id = 0;
    std::uint64_t live_bytes = 0;  // also those that are not written yet
    std::uint8_t percent = 0;      // live bytes of the fullest worker, of its share of the open files
    bool refusing = false;         // inserts and growth
    friend bool operator==(const Space&, const Space&) = default;
  };
  struct Figures {
    std::uint64_t cache_bytes = 0, cache_used_bytes = 0, unwritten_bytes = 0;
    // Since the node's start:
    std::uint64_t cache_hits = 0, cache_misses = 0;
    std::uint64_t read_bytes = 0, written_bytes = 0;
    std::uint64_t cleaned_segments = 0, cleaned_bytes = 0;  // the latter: live rows that the cleaner wrote again
    std::uint64_t scrubbed_bytes = 0;
    std::uint64_t damaged_rows = 0, repaired_rows = 0;
    friend bool operator==(const Figures&, const Figures&) = default;
  };

  Version version = 0;  // every worker has acted on this catalog; 0 = there is no report
  // Tables whose Table::disk.pass is not complete here, ascending; only 0 = more than kPassesTold. A pass to memory is
  // complete when no usable checkpoint lacks the column.
  std::vector<TableId> passes;
  std::vector<File> files;
  std::vector<Space> spaces;
  Figures figures;
  std::string trouble;  // "data file 'd.dat' cannot be created: no space left on device"
  friend bool operator==(const DiskReport&, const DiskReport&) = default;
};

const char* name_of(DiskReport::FileState state);
void encode(Writer& w, const DiskReport& report);
bool decode(Reader& r, DiskReport* report);

}  // namespace ndb::wire
