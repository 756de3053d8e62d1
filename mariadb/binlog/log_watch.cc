#include "log_watch.h"

#include "client/feed_reader.h"
#include "connections.h"
#include "log_file.h"
#include "log_gate.h"
#include "log_position.h"
#include "os/files.h"
#include "os/spill_file.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kWatchFile = "ndb_binlog_watch";
constexpr std::uint64_t kUnknownGroups = UINT64_MAX;
constexpr Time kAtRestAfter = kSecond, kBookmarkInterval = 60 * kSecond, kLastBookmarkPatience = 5 * kSecond;

std::uint64_t logged_groups() {
  std::uint64_t groups = 0;
  for (const rpl_gtid& gtid : last_gtids()) groups += gtid.seq_no;
  return groups;
}

bool has_reached_head(const client::FeedReader& reader) {
  return reader.head() != 0 && reader.position() >= reader.head() && !reader.has_more_slices();
}

}  // namespace

LogWatch::LogWatch(Listener listener)
    : listener_(std::move(listener)),
      saved_(read_bookmark_file(kWatchFile)),
      cluster_(saved_.cluster),
      epoch_(saved_.epoch) {
  if (cluster_ != 0 && saved_.sequence != logged_groups())
    incident_ = "may have commits that the cluster lacks, because the server was interrupted while it was writing";
}

Failure LogWatch::run(BackgroundSession& session, client::Cluster& cluster) {
  const std::uint64_t id = cluster.catalog()->cluster_id;
  if (cluster_ != 0 && cluster_ != id) incident_ = "has the writes to another cluster";
  cluster_ = id;
  Failure failure = follow(session, cluster);
  const bool has_no_feed = failure.error == Error::no_feed || failure.error == Error::no_read_right;
  if (!has_no_feed && failure.error != Error::feed_gap) return failure;
  incident_ = "may miss the writes of other clients: " + failure.sentence();
  if (!has_no_feed) return {Error::cancelled, {}};  // the incident has to follow the start of the next feed
  if (Failure unlogged = log_incident(session)) return unlogged;
  return failure;
}

Failure LogWatch::follow(BackgroundSession& session, client::Cluster& cluster) {
  constexpr Time kRarely = 3600 * kSecond;  // the cluster makes epochs durable by itself
  const std::uint64_t generation = connections().generation();
  if (!incident_.empty()) epoch_ = 0;                     // it stands for all that has happened
  std::optional<std::uint64_t> groups = logged_groups();  // when the reader was asked for its head
  os::SpillFile space(mysql_tmpdir);
  client::Feed feed = cluster.feed({.after = epoch_ != 0 ? epoch_ : client::FeedOptions::kNow,
                                    .interval = kRarely,
                                    .patience = kSecond,
                                    .definitions = true,
                                    .spill = &space});
  if (const Failure& failure = feed.reader().failure()) return failure;
  if (epoch_ == 0) epoch_ = feed.reader().position();
  if (Failure failure = log_incident(session)) return failure;
  if (saved_.cluster != cluster_) {
    if (Failure failure = save_bookmark(kUnknownGroups)) return failure;
  }
  listener_.has_begun();

  for (Time deadline = kNever; os::monotonic_now() < deadline && generation == connections().generation();) {
    const bool stops = deadline == kNever && log_gate().is_closed();
    if (stops && !connections().in_contact()) break;
    if (stops) deadline = os::monotonic_now() + kLastBookmarkPatience;
    if (stops || (!groups && is_bookmark_due())) {
      groups = logged_groups();
      feed.reader().find_head();
    }
    if (Failure failure = read(session, feed)) return failure;
    if (!groups || !has_reached_head(feed.reader())) continue;
    if (*groups == logged_groups() && are_logged_commits_settled()) {
      if (Failure failure = save_bookmark(*groups)) return failure;
    }
    groups.reset();
    if (deadline != kNever) break;
  }
  return {Error::cancelled, {}};
}

Failure LogWatch::read(BackgroundSession& session, client::Feed& feed) {
  const Result<const feed::Batch*> batch = feed.next(LogGate::kBeat);
  if (!batch) return batch.failure();
  if (take_failed_logged_commit()) incident_ = "has a commit that has failed in the cluster";
  if (*batch == nullptr) {
    log_gate().rest(10 * LogGate::kBeat);
    return log_incident(session);
  }
  if (const std::string subject = missed_.find(**batch); !subject.empty())
    incident_ = "misses the writes of other clients, such as to " + subject;
  if (feed.reader().has_more_slices()) return {};
  epoch_ = (*batch)->epoch;
  return log_incident(session);
}

Failure LogWatch::log_incident(BackgroundSession& session) {
  if (incident_.empty()) return {};
  Failure failure{Error::internal, {}};
  session.run(0, [&] { failure = append_incident(session.thd(), cluster_, "the binary log " + incident_); });
  if (!failure) listener_.has_logged_incident(std::exchange(incident_, {}));
  return failure;
}

bool LogWatch::is_bookmark_due() {
  const Time now = os::monotonic_now();
  if (now < seen_at_ + kAtRestAfter) return false;
  seen_at_ = now;
  const std::uint64_t groups = logged_groups();
  if (std::exchange(seen_groups_, groups) != groups) return false;
  return groups != saved_.sequence || now > saved_at_ + kBookmarkInterval;
}

Failure LogWatch::save_bookmark(std::uint64_t groups) {
  const binlog::Bookmark bookmark{cluster_, groups, epoch_};
  if (Failure failure = write_bookmark_file(kWatchFile, bookmark)) return failure;
  saved_ = bookmark;
  saved_at_ = os::monotonic_now();
  return {};
}

}  // namespace ndb::mariadb
