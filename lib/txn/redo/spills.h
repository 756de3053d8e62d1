// Which redo a worker still needs, and where it is.
//
// A checkpoint costs as much as all rows. If every lap of the ring took one, writing many times the ring's size would
// take quadratic time. So a worker whose rows outgrow the ring copies the ring's oldest files to *spills*, and takes a
// checkpoint only when the redo has become a fair part of the rows. That checkpoint frees the spills.
//
//   positions   ---- freed ----|---- in spills ----|---- in the ring ----|
//                            begin_               end_            Disk::position()
#pragma once
#include <cstdint>
#include <vector>

#include "store/disk.h"
#include "txn/redo/disk_tags.h"

namespace ndb::txn {

class Spills {
 public:
  // Starts the disk. Recovery has found that the redo from `needed` to `end` matters, and these spills.
  Spills(store::Disk& disk, DiskTags& tags, std::uint64_t needed, std::uint64_t end,
         const std::vector<std::uint64_t>& found);

  // Whether spills keep the ring free, for so many bytes of rows. They stop growing at the size of the rows.
  bool suffice(std::uint64_t rows) const;
  // Copies the next file, if it is time to. It leaves `spare` bytes of the device to checkpoints.
  void step(std::uint64_t spare);
  // The disk has ended the request with this tag. False: it was not for a spill.
  bool on_disk(std::uint64_t tag, bool no_room);
  void trim(std::uint64_t position);  // redo before it is not needed any more

  std::uint64_t oldest() const { return begin_ < end_ ? begin_ : UINT64_MAX; }  // position in any of them
  bool full() const { return full_; }
  std::uint64_t ring_room(std::uint64_t position) const { return layout_.room(end_, position); }

 private:
  store::Disk& disk_;
  DiskTags& tags_;
  const store::RedoLayout layout_;
  std::uint64_t begin_, end_;  // both are first positions of files
  std::uint64_t copying_ = 0;  // the same, while there is a tag
  std::uint64_t tag_ = 0;
  bool full_ = false;  // one found no room since the last trim()
};

}  // namespace ndb::txn
