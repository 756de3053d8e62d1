// Where a worker's share of a backup goes: a file at a time, which grows at its end. Files and a thread in lib/os,
// memory in lib/sim. Orders return at once and are carried out in order.
#pragma once
#include <cstdint>
#include <string>

#include "base/errors.h"
#include "feed/manifest.h"
#include "feed/part.h"

namespace ndb::feed {

class BackupFiles {
 public:
  virtual ~BackupFiles() = default;
  // A part that this worker has written for an earlier attempt is removed. `directory`: an absolute path in place of
  // the node's BackupDataDir; empty = that one.
  virtual void begin(const PartName& name, const std::string& directory, const SealOptions& options) = 0;
  virtual void write(BlockKind kind, Bytes plain) = 0;  // copied
  virtual std::size_t backlog() const = 0;              // bytes not written yet; the caller waits while they are many
  virtual std::uint64_t written() const = 0;            // bytes of the file so far
  // Ends the part, and then with EventKind::stored(tag, status): 0 = it is durable and has its name.
  virtual void finish(std::uint64_t tag) = 0;
  // The part that is being written, if any, and what has been written of this backup before are removed.
  virtual void remove(std::uint64_t backup, const std::string& directory) = 0;
  // This worker's share of another node's parts: of their copies, or of those left in a shared directory.
  virtual void remove_parts_of(NodeId /*writer*/, std::uint64_t /*backup*/, const std::string& /*directory*/) {}
  // Why the present part cannot be written; ok: nothing has gone wrong.
  virtual Failure failure() const = 0;
  // Reads a piece of a finished part. One read at a time; read_result() has it once the tag has ended.
  virtual void read_back(const PartName& name, const std::string& directory, std::uint64_t offset, std::size_t bytes,
                         std::uint64_t tag) = 0;
  virtual Result<Bytes> read_result(std::uint64_t* part_bytes) = 0;
  // Writes a piece of a copy of any node's part into this node's own directory, in the place of a read. Pieces come in
  // order, and the copy has its name when the last one is durable. copy_failure() is valid once the tag has ended.
  virtual void write_copy(const PartName& name, std::uint64_t offset, Bytes piece, bool is_last, std::uint64_t tag) = 0;
  virtual Failure copy_failure() const = 0;
};

}  // namespace ndb::feed
