// What a seed draws for a cluster: docs/internals/TESTING.md lists the dimensions.
#include <algorithm>

#include "sim/cluster.h"

namespace ndb::sim {

ClusterSettings ClusterSettings::draw(Prng& prng) {
  ClusterSettings s;
  s.management = prng.chance(0.5) ? 1 : 3;
  s.groups = static_cast<std::uint32_t>(prng.between(1, 2));
  s.workers = static_cast<std::uint8_t>(1u << prng.below(3));
  s.lock_wait_ms = static_cast<std::uint32_t>(prng.between(50, 1200));
  s.diskless = prng.chance(0.15);
  s.redo_files = static_cast<std::uint32_t>(prng.between(3, 6));
  s.redo_file_kib = 128u << prng.below(4);
  s.epoch_ms = static_cast<std::uint32_t>(prng.between(20, 2000));
  static constexpr std::uint8_t replicas[] = {1, 2, 2, 2, 2, 3, 3, 3, 3, 4};
  s.replicas = replicas[prng.below(10)];
  s.worker_links = s.workers > 1 && s.lock_wait_ms % 4 != 0;  // three in four, without a draw of its own
  s.snapshot_entries = s.lock_wait_ms % 5 == 0 ? 0 : 4u << s.lock_wait_ms % 5;  // 8 to 64 in four of five, likewise
  if (s.lock_wait_ms % 7 < 4) s.tables_at_once = 1;
  if (s.lock_wait_ms % 3 == 0) s.slice_rows = 1 + s.epoch_ms % 3 / 2 * 7;
  if (s.workers == 4 && s.epoch_ms % 2 == 0) s.workers = 3;
  if (s.management == 3 && s.epoch_ms % 5 == 0) s.management = 2;
  if (s.epoch_ms % 7 < 3) s.disk_timeout_ms = 1000 + s.lock_wait_ms;
  s.uneven = s.workers > 1 && s.epoch_ms % 11 < 3;
  s.full_disks = true;
  s.disk_tables = (s.lock_wait_ms + s.epoch_ms) % 4 == 0;
  s.value_log.segment_bytes = 512u << s.lock_wait_ms / 4 % 3 * 2;
  s.value_log.cache_bytes = s.lock_wait_ms / 12 % 3 * 1024;
  s.value_log.backlog_segments = 16u << s.epoch_ms / 4 % 3 * 2;
  if (s.epoch_ms / 12 % 2 == 0) s.read_faults = 0.02;
  s.client_interval_ms = s.epoch_ms % 13 < 9 ? 100 + s.lock_wait_ms / 4 : 0;
  return s;
}

}  // namespace ndb::sim
