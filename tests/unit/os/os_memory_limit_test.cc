// The memory of a process, from files that stand in for /proc and /sys.
#include <catch2/catch.hpp>

#include "os/files.h"
#include "os/memory_limit.h"
#include "unit/os/os_world.h"

using namespace ndb;
using namespace ndb::os;

namespace {

// A host with 16,000 KiB of memory and 4,000 KiB of swap space.
struct MockHost {
  MockHost() { write("/proc/meminfo", "MemTotal:       16000 kB\nMemFree:  10 kB\nSwapTotal:       4000 kB\n"); }
  void write(const std::string& path, const std::string& text) const {
    REQUIRE(!make_directories(parent_of(root.path + path)));
    REQUIRE(!remove_file(root.path + path));
    REQUIRE(!append_file(root.path + path, text));
  }
  std::uint64_t limit(bool may_swap) const { return memory_limit(may_swap, root.path); }
  TemporaryDirectory root;
};

}  // namespace

TEST_CASE("memory limit: the host's memory, with or without its swap space") {
  const MockHost host;
  CHECK(host.limit(false) == 16'384'000);
  CHECK(host.limit(true) == 20'480'000);
  CHECK(memory_limit(true, host.root / "nothing") == 0);
  CHECK(memory_limit(false) > 0);
}

TEST_CASE("memory limit: the least of a cgroup of version 2 and its parents") {
  const MockHost host;
  host.write("/proc/self/cgroup", "0::/a/b:c\n");
  host.write("/proc/self/mountinfo", "broken\n30 24 0:26 / /sys/c\\040g rw shared:4 - cgroup2 cgroup2 rw\n");
  host.write("/sys/c g/a/b:c/memory.max", "max\n");
  CHECK(host.limit(false) == 16'384'000);
  host.write("/sys/c g/a/memory.max", "5000\n");
  CHECK(host.limit(false) == 5000);
  CHECK(host.limit(true) == 4'101'000);
  host.write("/sys/c g/a/b:c/memory.max", "3000\n");
  host.write("/sys/c g/memory.swap.max", "0\n");
  CHECK(host.limit(true) == 3000);
}

TEST_CASE("memory limit: a cgroup of version 1, of which a container sees a part") {
  const MockHost host;
  host.write("/proc/self/cgroup", "5:cpu:/other\n4:memory:/box/7/db\n0::/\n");
  host.write("/proc/self/mountinfo",
             "39 36 0:35 / /sys/cpu rw - cgroup cgroup rw,cpu\n"
             "40 36 0:36 /box/7 /sys/memory rw - cgroup cgroup rw,memory\n");
  host.write("/sys/memory/db/memory.limit_in_bytes", "9223372036854771712\n");
  CHECK(host.limit(true) == 20'480'000);
  host.write("/sys/memory/memory.limit_in_bytes", "5000\n");
  host.write("/sys/memory/memory.memsw.limit_in_bytes", "6000\n");
  CHECK(host.limit(false) == 5000);
  CHECK(host.limit(true) == 6000);
  host.write("/sys/memory/memory.use_hierarchy", "0\n");
  CHECK(host.limit(false) == 16'384'000);
}
