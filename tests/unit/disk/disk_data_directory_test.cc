// Real data files: through io_uring and through threads, plain and encrypted.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <catch2/catch.hpp>
#include <future>

#include "base/prng.h"
#include "disk/data_directory.h"
#include "os/files.h"
#include "os/loop.h"
#include "os/reactor.h"
#include "unit/os/os_world.h"

using namespace ndb;
using namespace ndb::os;

namespace {

// Collects requests only when it is woken, as a worker does.
struct DataFilesUser {
  Reactor reactor;
  bool uses_ring = false, ring_has_input = false;
  std::unique_ptr<DataDirectory> files;

  void open(DataDirectoryOptions options) {
    files.reset();
    options.wake = [this] { reactor.wake(); };
    if (uses_ring) options.watch_ring = [this](int fd) { reactor.watch(fd, [this] { ring_has_input = true; }); };
    auto opened = DataDirectory::open(std::move(options));
    REQUIRE(opened);
    files = std::move(*opened);
  }
  // By tag: the bytes, or the sentence of the failure.
  std::map<std::uint64_t, std::string> await(std::size_t requests) {
    std::map<std::uint64_t, std::string> ended;
    files->submit();
    const Time deadline = Loop::now() + 60 * kSecond;
    while (ended.size() < requests) {
      REQUIRE(Loop::now() < deadline);
      if (!reactor.turn(kSecond, true) && !std::exchange(ring_has_input, false)) continue;
      for (store::DataFiles::Done done; files->take(&done);)
        ended[done.tag] = done.failure ? done.failure.sentence() : std::string(done.bytes);
    }
    return ended;
  }
};

std::string random_text(Prng& prng, std::size_t bytes) {
  std::string text(bytes, ' ');
  for (char& c : text) c = static_cast<char>(prng.below(256));
  return text;
}

// For the calling thread and those that it starts.
bool forbid_io_uring_enter() {
  sock_filter steps[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                         BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_io_uring_enter, 0, 1),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
  const sock_fprog filter{std::size(steps), steps};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

}  // namespace

TEST_CASE("data files: what was written is read at any offset, also after a restart") {
  constexpr std::uint64_t kSegment = 64u << 10;
  const TemporaryDirectory directory;
  Prng prng(3);
  DataDirectoryOptions options{.directory = directory.path + "/ndb_1_fs/w0"};
  if (GENERATE(false, true)) options.key = std::make_shared<FileKey>(random_text(prng, 96));
  DataFilesUser user;
  user.uses_ring = GENERATE(true, false);
  user.open(options);
  user.files->create(7, 4 * kSegment, 1);
  REQUIRE(user.await(1).at(1).empty());
  const auto segment = std::make_shared<const std::string>(random_text(prng, kSegment - 100));
  user.files->write(7, 2 * kSegment, segment, 2);
  REQUIRE(user.await(1).at(2).empty());
  CHECK((read_file(options.directory + "/data.7")->find(segment->substr(0, 64)) == std::string::npos) ==
        (options.key != nullptr));

  user.open(options);
  CHECK(user.files->list() == std::map<store::FileId, std::uint64_t>{{7, 4 * kSegment}});
  std::map<std::uint64_t, std::string> expected;
  for (std::uint64_t tag = 0; tag < 300; tag++) {  // more than the ring holds
    const std::size_t at = prng.below(segment->size());
    expected[tag] = segment->substr(at, prng.between(1, 9000));
    user.files->read(7, 2 * kSegment + at, expected[tag].size(), tag);
  }
  CHECK(user.await(expected.size()) == expected);
}

TEST_CASE("data files: reads end if the system forbids io_uring_enter, from the start or later") {
  const std::uint64_t allowed = GENERATE(0u, 6u);
  const auto reads = [&] {
    const TemporaryDirectory directory;
    Prng prng(4);
    DataFilesUser user;
    user.uses_ring = true;
    user.open({.directory = directory.path});
    const auto segment = std::make_shared<const std::string>(random_text(prng, 8192));
    user.files->create(1, segment->size(), 1);
    REQUIRE(user.await(1).at(1).empty());
    user.files->write(1, 0, segment, 2);
    REQUIRE(user.await(1).at(2).empty());
    std::map<std::uint64_t, std::string> expected;
    for (std::uint64_t tag = 0; tag < 20; tag++) {
      if (tag == allowed) REQUIRE(forbid_io_uring_enter());
      expected[tag] = segment->substr(400 * tag, 100);
      user.files->read(1, 400 * tag, 100, tag);
    }
    CHECK(user.await(expected.size()) == expected);
  };
  std::async(std::launch::async, reads).get();
}

TEST_CASE("data files: failures name the file") {
  const TemporaryDirectory directory;
  DataFilesUser user;
  user.open({.directory = directory.path});
  user.files->create(1, std::uint64_t{1} << 50, 1);
  CHECK_THAT(user.await(1).at(1), Catch::Contains("data.1"));
  CHECK_FALSE(exists(directory.path + "/data.1"));
  user.files->create(2, 8192, 2);
  REQUIRE(user.await(1).at(2).empty());
  user.files->read(2, 8192, 10, 3);
  CHECK_THAT(user.await(1).at(3), Catch::Contains("cannot read") && Catch::Contains("data.2"));
  REQUIRE_FALSE(DataDirectory::remove_files(directory.path));
  user.files->write(2, 0, std::make_shared<const std::string>("lost"), 4);
  CHECK_THAT(user.await(1).at(4), Catch::Contains("data.2"));
}
