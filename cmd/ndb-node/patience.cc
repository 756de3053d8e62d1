#include "patience.h"

#include <algorithm>

#include "base/text.h"
#include "os/daemon.h"

namespace ndb::node_program {

Patience::Patience(const admin::ConnectString& servers, const Options& options)
    : options_(options), whom_("for the management server at '" + servers.text + "'"), waiting_(whom_) {}

bool Patience::pause(const Failure& why) {
  constexpr int kQuickAttempts = 10, kQuickShare = 50;
  const int attempt = attempts_++;
  // Nobody would start it once more. But the reason for --initial, that a peer has its rows, may not last.
  const bool persists = options_.connect_retries < 0 || (!options_.initial && os::is_started_again());
  if (attempt >= options_.connect_retries && !persists) return false;
  if (attempt == options_.connect_retries) fmt::print(stderr, "ndb-node: {}; it goes on asking\n", why.sentence());
  waiting_.now_for(why.error == Error::unreachable ? whom_ : whom_ + ": " + why.sentence());
  const Time delay = options_.connect_retry_delay_s * kSecond / (attempt < kQuickAttempts ? kQuickShare : 1);
  os::Waiting::sleep(std::max(delay, 10 * kMillisecond));
  return true;
}

}  // namespace ndb::node_program
