#include "node/disk_report.h"

#include <algorithm>

namespace ndb::node {

namespace {
using wire::DiskReport;

// A file is as far as its slowest share.
DiskReport::FileState joint_state(DiskReport::FileState a, DiskReport::FileState b) {
  using enum DiskReport::FileState;
  for (const DiskReport::FileState state : {failed, creating, ready, draining}) {
    if (a == state || b == state) return state;
  }
  return drained;
}

void add_figures(DiskReport::Figures& sum, const DiskReport::Figures& more) {
  using F = DiskReport::Figures;
  for (const auto figure : {&F::cache_bytes, &F::cache_used_bytes, &F::unwritten_bytes, &F::cache_hits,
                            &F::cache_misses, &F::read_bytes, &F::written_bytes, &F::cleaned_segments,
                            &F::cleaned_bytes, &F::scrubbed_bytes, &F::damaged_rows, &F::repaired_rows}) {
    sum.*figure += more.*figure;
  }
}

// Workers may be at different versions of the catalog. The sum lists what the first one does.
void add_report(DiskReport& sum, const DiskReport& more) {
  sum.version = std::min(sum.version, more.version);
  sum.passes.insert(sum.passes.end(), more.passes.begin(), more.passes.end());
  for (DiskReport::File& file : sum.files) {
    const auto share = std::ranges::find(more.files, file.id, &DiskReport::File::id);
    file.state = joint_state(file.state, share != more.files.end() ? share->state : DiskReport::FileState::creating);
    if (share == more.files.end()) continue;
    file.used_bytes += share->used_bytes;
    file.live_bytes += share->live_bytes;
  }
  for (DiskReport::Space& space : sum.spaces) {
    const auto share = std::ranges::find(more.spaces, space.id, &DiskReport::Space::id);
    if (share == more.spaces.end()) continue;
    space.live_bytes += share->live_bytes;
    space.percent = std::max(space.percent, share->percent);
    space.refusing = space.refusing || share->refusing;
  }
  add_figures(sum.figures, more.figures);
  if (sum.trouble.empty()) sum.trouble = more.trouble;
}
}  // namespace

DiskReport disk_report_of(const Workers& workers) {
  DiskReport sum = workers[0].details.disk;
  for (std::size_t i = 1; i < workers.size(); i++) add_report(sum, workers[i].details.disk);
  std::ranges::sort(sum.passes);
  sum.passes.erase(std::unique(sum.passes.begin(), sum.passes.end()), sum.passes.end());
  if (sum.passes.size() > DiskReport::kPassesTold || (!sum.passes.empty() && sum.passes.front() == 0)) sum.passes = {0};
  return sum;
}

}  // namespace ndb::node
