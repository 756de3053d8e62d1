// The data files of one worker, which hold the rows of Disk Data tables (engine/value_log.h). Real files in lib/disk,
// memory with faults in lib/sim. Only that worker calls it.
//
// Requests return at once and end in any order. The worker collects them with take(). When one has ended, the
// environment also steps the worker, by an EventKind::stored with wake_tag(); several requests may share that event.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"

namespace ndb::store {

using FileId = std::uint32_t;

class DataFiles {
 public:
  struct Done {
    std::uint64_t tag = 0;
    Failure failure{};
    Bytes bytes{};  // of a read; valid until the next take()
  };

  // As txn/redo/disk_tags.h has them, with a bit of its own.
  static constexpr std::uint64_t kWakeBit = std::uint64_t{1} << 60;
  static constexpr std::uint64_t wake_tag(WorkerId worker) {
    return std::uint64_t{1} << 63 | kWakeBit | std::uint64_t{worker} << 48;
  }

  virtual ~DataFiles() = default;

  virtual std::map<FileId, std::uint64_t> list() = 0;  // with their sizes; once, before any request
  // Creates the file, or extends it, and reserves its space durably. A failure leaves it as it was.
  virtual void create(FileId file, std::uint64_t bytes, std::uint64_t tag) = 0;
  virtual void remove(FileId file) = 0;  // REQUIRES: no request for it is under way
  // The bytes are durable when it ends. A crash before that leaves any mixture of old and new ones, and so does a
  // failure. REQUIRES: the offset is that of a segment; nobody changes the bytes meanwhile.
  virtual void write(FileId file, std::uint64_t offset, std::shared_ptr<const std::string> bytes,
                     std::uint64_t tag) = 0;
  virtual void read(FileId file, std::uint64_t offset, std::size_t bytes, std::uint64_t tag) = 0;
  virtual void submit() = 0;  // at the end of a step: requests may wait for this
  virtual bool take(Done* done) = 0;
  virtual std::string name_of(FileId file) const = 0;  // for messages
};

}  // namespace ndb::store
