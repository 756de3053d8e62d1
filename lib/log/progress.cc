// How far this member and the others have stored the log.
#include "log/impl.h"

namespace ndb::log {

std::uint64_t Log::store_awaited() const {
  if (!impl_->appends.empty()) return impl_->appends.front().tag;
  return impl_->install != nullptr ? impl_->install_tag : 0;
}

std::uint64_t Log::successor() const {
  const Libraft& raft = impl_->raft;
  if (!impl_->leading()) return 0;
  std::uint64_t found = 0;
  unsigned voters = 0, complete = 0;
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const auto& server = raft.configuration.servers[i];
    if (server.role != RAFT_VOTER) continue;
    ++voters;
    if (server.id == impl_->id || raft.match_index(i) < last_index()) continue;
    if (complete++ == 0) found = server.id;
  }
  return 2 * complete > voters ? found : 0;
}

}  // namespace ndb::log
