// The data files of a worker, each an array of *places* for segments (value_log.h): which files exist, and which of
// their places are taken.
//
// The catalog says which files there should be. One that it has closed, or no longer has, gets no new segments. The
// latter is deleted when none of its places is taken, so a node that has missed a DROP DATAFILE still finds its rows.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.h"
#include "store/data_files.h"

namespace ndb::store {

using SpaceId = std::uint32_t;  // of a tablespace; 0 = none

struct FileSpec {
  FileId id = 0;
  SpaceId space = 0;
  std::uint64_t bytes = 0;  // this worker's share
  bool closed = false;
};

class FilePlaces {
 public:
  struct File {
    FileId id = 0;
    SpaceId space = 0;
    bool listed = false, open = false;  // in the catalog; and not closed there
    bool exists = false, creating = false;
    std::uint32_t wanted = 0;  // places
    std::vector<bool> taken;   // for each place that it has
    std::uint32_t taken_count = 0, next = 0;
    std::uint64_t live_bytes = 0;  // kept by the log
    Failure failure;               // of the last attempt to create it
    Time retry_at = 0;
    std::uint64_t extension = 0;  // places beyond its share that are being added
    bool cannot_extend = false;   // the last attempt has failed
    int failures = 0;             // in a row, to create it
  };
  struct Location {
    File* file = nullptr;
    std::uint32_t number = 0;
  };
  // Of the open files of a tablespace, in places. Those of a file that is still being created count as free.
  struct Room {
    std::uint64_t all = 0, free = 0;
    bool incomplete = false;  // a file could not be created
    bool is_stuck = false;    // for seconds, which is enough for the node to leave its group
    std::uint64_t share = 0;  // `all` without the extensions
    bool cannot_extend = false;
  };

  void attach(DataFiles& device, std::uint32_t segment_bytes);
  void set_files(std::span<const FileSpec> specs);
  const std::map<FileId, File>& files() const { return files_; }
  bool creating() const;  // some open file neither exists nor has failed
  bool ready() const;     // none is being created, and every tablespace has at least one

  Room room(SpaceId space) const;
  std::optional<Location> take(SpaceId space);
  std::optional<Location> claim(FileId file, std::uint32_t number);  // nothing: it is taken, or its file lacks it
  void give(const Location& place);

  // Creates and deletes files. The tags of its requests are `tag_base` plus a file's id.
  void step(Time now, std::uint64_t tag_base);
  // Adds places to the last open file of the tablespace, unless a request is under way or has just failed.
  void extend(SpaceId space, std::uint64_t places, Time now, std::uint64_t tag_base);
  void created(FileId file, Failure failure, Time now);

 private:
  void recount();

  DataFiles* device_ = nullptr;
  std::uint32_t segment_bytes_ = 0;
  std::map<FileId, File> files_;
  std::map<SpaceId, Room> rooms_;
  bool known_ = false;    // what the catalog wants
  bool settled_ = false;  // nothing is to be created or deleted
};

}  // namespace ndb::store
