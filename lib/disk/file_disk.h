// A worker's disk in real files: redo.0000 .., checkpoint.0001 .. and spill.0000 .. in ndb_<id>_fs/w<worker>.
// A thread of its own writes and syncs, the redo log before a checkpoint's next part.
//
// A checkpoint is written as checkpoint.NNNN.new and renamed when it is durable; the next open removes what a crash
// left of one. So is a spill. A failed write or fsync is final (the kernel may have dropped the pages: a second fsync
// would report success falsely), except for these two on a full disk: its file is removed.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "os/own_directory.h"
#include "store/disk.h"
#include "store/redo_file.h"

namespace ndb::os {

struct FileDiskOptions {
  std::string directory;  // made if it is missing
  store::DiskIdentity identity;
  store::RedoLayout layout;  // FragmentLogFileSize, NoOfFragmentLogFiles
  // InitFragmentLogFiles=full: the ring's files are written once when they are made, so that the first lap is as fast
  // as the following ones. Their space is reserved in any case.
  bool write_files = false;
  // Called on any thread when an order ends; give the loop's deliver_stored. Must be callable until the disk is
  // destroyed.
  std::function<void(std::uint64_t tag, int status)> stored;
};

class FileDisk : public store::Disk {
 public:
  // Refuses, with a sentence that says what to do and without any change: files of another cluster or node, of another
  // number of workers, with another FragmentLogFileSize or NoOfFragmentLogFiles.
  static Result<std::unique_ptr<FileDisk>> open(FileDiskOptions options);
  // For --check-files: identity and layout come from the files; nothing is made, removed or changed; start() is
  // forbidden.
  static Result<std::unique_ptr<FileDisk>> open_to_read(const std::string& directory);
  const store::DiskIdentity& identity() const;  // opened to read, and no header was good: node 0
  // Does the disk of ndb_<id>_fs (it exists) have room for the redo log of all workers, beside the existing files or,
  // with `initial`, in their place? If not, a sentence with the space that is needed and free. `gained`: bytes
  // that the caller is about to free.
  static Failure check_room(const std::string& file_system_path, std::uint32_t workers, const store::RedoLayout& layout,
                            bool initial, std::uint64_t gained = 0);
  // --initial: removes the redo files, spills and checkpoints of the directory, durably; fine if there is none.
  static Failure remove_files(const std::string& directory);
  ~FileDisk() override;  // carries out pending orders, then ends; delivers nothing afterwards

  Inventory list() override;
  bool redo_ready(std::uint64_t position) override;
  bool checkpoint_ready(std::uint64_t id, std::uint64_t offset) override;
  Result<Bytes> read_redo(std::uint64_t position, std::size_t max) override;
  Result<Bytes> read_checkpoint(std::uint64_t id, std::uint64_t offset, std::size_t max) override;
  Result<std::uint64_t> checkpoint_bytes(std::uint64_t id) override;
  std::string redo_place(std::uint64_t position) const override;
  std::string checkpoint_place(std::uint64_t id, std::uint64_t offset) const override;

  void start(std::uint64_t keep, std::uint64_t end) override;
  const store::RedoLayout& layout() const override;
  std::uint64_t position() const override;
  std::uint64_t durable() const override;
  std::uint64_t room() const override;
  std::size_t backlog() const override;
  bool append(Bytes blocks) override;
  void flush(std::uint64_t tag) override;
  void flush_and_note(std::uint64_t tag) override;
  void probe(std::uint64_t tag) override;
  store::SyncTimes sync_times() const override;
  void read_back(store::RedoFile from, std::uint64_t position, std::size_t bytes, std::uint64_t tag) override;
  Result<Bytes> read_result() override;
  void trim(std::uint64_t position) override;
  void spill(std::uint64_t first, std::uint64_t spare, std::uint64_t tag) override;
  void remove_spill(std::uint64_t first) override;
  void begin_checkpoint(std::uint64_t id) override;
  void write_checkpoint(std::uint64_t id, Bytes bytes) override;
  std::size_t checkpoint_backlog() const override;
  void finish_checkpoint(std::uint64_t id, std::uint64_t tag) override;
  void remove_checkpoint(std::uint64_t id) override;
  void sync_removals(std::uint64_t tag) override;
  Result<bool> keep_only_checkpoint(std::uint64_t id) override;
  bool out_of_room() const override;
  bool failed() const override;
  Failure failure() const override;

 private:
  struct Impl;
  explicit FileDisk(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ndb::os
