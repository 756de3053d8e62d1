// A worker's data files for real: data.<id> in its directory. They bypass the page cache (O_DIRECT) where the file
// system allows it, so writes are whole blocks of 4 KiB, which is also the unit of encryption. Reads of files without
// encryption take only the sectors that they need.
//
// Reads go through io_uring. Where that is forbidden they take a pool of threads, as writes always do. A worker without
// data files has neither ring nor threads.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "os/file_key.h"
#include "store/data_files.h"

namespace ndb::os {

struct DataDirectoryOptions {
  std::string directory;                 // made with the first file
  std::shared_ptr<const FileKey> key{};  // null: the files are not encrypted
  std::size_t read_threads = 32;         // at most, without io_uring
  std::function<void()> wake{};          // called on any thread when requests have ended, until the object is destroyed
  // Reads through io_uring do not call `wake`. The first one passes a descriptor to this function instead, which gets
  // input whenever one ends. Empty: reads take threads.
  std::function<void(int fd)> watch_ring{};
};

class DataDirectory : public store::DataFiles {
 public:
  static Result<std::unique_ptr<DataDirectory>> open(DataDirectoryOptions options);
  static Failure remove_files(const std::string& directory);  // --initial; fine if there is none
  ~DataDirectory() override;

  std::map<store::FileId, std::uint64_t> list() override;
  void create(store::FileId file, std::uint64_t bytes, std::uint64_t tag) override;
  void remove(store::FileId file) override;
  void write(store::FileId file, std::uint64_t offset, std::shared_ptr<const std::string> bytes,
             std::uint64_t tag) override;
  void read(store::FileId file, std::uint64_t offset, std::size_t bytes, std::uint64_t tag) override;
  void submit() override;
  bool take(Done* done) override;
  std::string name_of(store::FileId file) const override;

 private:
  struct Impl;
  explicit DataDirectory(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ndb::os
