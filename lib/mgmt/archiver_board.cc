#include "mgmt/archiver_board.h"

#include "view/json_records.h"

namespace ndb::mgmt {
namespace {

struct KeptArchivers {
  std::string cluster;
  std::vector<view::ArchiverState> archivers;
  NDB_FIELDS(cluster, archivers)
};

}  // namespace

void ArchiverBoard::load(Time now, std::uint64_t cluster) {
  if (cluster == cluster_) return;
  cluster_ = cluster;
  reports_.clear();
  if (file_ == nullptr) return;
  saved_ = file_->read();
  const auto kept = view::parse_record<KeptArchivers>(saved_);
  if (!kept || kept->cluster != hex(cluster)) return;
  for (const view::ArchiverState& state : kept->archivers) reports_[state.directory] = {state, now};
}

Failure ArchiverBoard::forget(const std::string& directory) {
  return reports_.erase(directory) == 0 ? Failure{} : save();
}

Failure ArchiverBoard::save() {
  KeptArchivers kept{hex(cluster_), {}};
  for (const auto& [directory, report] : reports_)
    kept.archivers.push_back({directory, report.state.host, report.state.remote, report.state.lag_s, 0, 0, false, {}});
  std::string text = view::json_of_record(kept);
  if (file_ == nullptr || text == saved_) return {};
  if (Failure failure = file_->write(text)) return failure;
  saved_ = std::move(text);
  return {};
}

std::vector<view::ArchiverState> ArchiverBoard::states(Time now) const {
  std::vector<view::ArchiverState> all;
  for (const auto& [directory, report] : reports_) {
    view::ArchiverState& state = all.emplace_back(report.state);
    state.silent_s = static_cast<std::uint64_t>((now - report.received) / kSecond);
    state.behind_s += state.silent_s;
  }
  return all;
}

}  // namespace ndb::mgmt
