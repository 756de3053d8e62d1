#include "aligner.h"

#include <algorithm>
#include <map>
#include <thread>

#include "snapshot.h"

namespace ndb::compare {

namespace {

constexpr std::chrono::milliseconds kReplicaPoll{10};
constexpr std::chrono::seconds kStalled{1};

std::set<std::string> split_gtids(std::string_view list) {
  std::set<std::string> gtids;
  for (const std::string_view gtid : split_words(list, ",")) gtids.emplace(gtid);
  return gtids;
}

}  // namespace

Aligner::Aligner(Session& primary, Session& replica, const Login& replica_login, std::chrono::seconds timeout)
    : primary_(primary),
      replica_(replica),
      primary_id_(primary.value("@@server_id")),
      timeout_(timeout),
      deadline_(std::chrono::steady_clock::now() + timeout),
      keeper_(replica_login, replica.label(), timeout) {}

std::optional<LogPosition> Aligner::align() {
  std::optional<LogPosition> position = pause_and_align();
  keeper_.resume();
  return position;
}

std::optional<LogPosition> Aligner::pause_and_align() {
  if (keeper_.value(fmt::format("GET_LOCK('ndb-compare', {})", timeout_.count())) != "1")
    throw std::runtime_error("another ndb-compare is pausing the replica");
  const Channel channel = read_channel();
  if (!channel.is_running) return std::nullopt;
  if (channel.has_until_condition)
    throw std::runtime_error("the replica runs with an UNTIL condition, which a pause would cancel");
  slave_ = "SLAVE " + quote_text(channel.name);
  const bool needs_gtids = has_parallel_domains(channel);
  while (true) {
    if (auto position = needs_gtids ? try_by_gtids() : try_by_offset()) return position;
    wait_briefly("stays ahead of the primary's snapshots");
  }
}

// The replica keeps receiving, so a semi-synchronous primary does not wait.
std::optional<LogPosition> Aligner::try_by_offset() {
  LogPosition wanted = stop_and_open_snapshot(slave_ + " SQL_THREAD");
  keeper_.rows(fmt::format("START {} SQL_THREAD UNTIL master_log_file = {}, master_log_pos = {}", slave_,
                           quote_text(wanted.file), wanted.offset));
  await_offset(wanted);
  const LogPosition reached = finish_applying();
  if (!are_equivalent(reached, wanted)) return std::nullopt;
  open_snapshot(replica_);
  if (read_healthy_channel().applied != reached) return std::nullopt;
  return wanted;
}

// The stop discards the relay log, so the replica catches up first.
std::optional<LogPosition> Aligner::try_by_gtids() {
  await_gtids(primary_.value("@@gtid_binlog_pos"));
  LogPosition wanted = stop_and_open_snapshot(slave_);
  const Gtids gtids = gtids_at(wanted);
  const std::string list = fmt::format("{}", fmt::join(gtids, ","));
  keeper_.rows(fmt::format("START {} UNTIL master_gtid_pos = {}", slave_, quote_text(list)));
  await_gtids(list);
  finish_applying();
  open_snapshot(replica_);
  if (!std::ranges::includes(split_gtids(keeper_.value("@@gtid_slave_pos")), gtids)) return std::nullopt;
  return wanted;
}

LogPosition Aligner::stop_and_open_snapshot(const std::string& threads) {
  keeper_.rows("STOP " + threads, {"STOP " + threads, "START " + threads});
  open_snapshot(primary_);
  std::map<std::string, std::string> status;
  for (const Row& row : primary_.rows("SHOW STATUS LIKE 'binlog_snapshot_%'")) status[lowered(row[0])] = row[1];
  return LogPosition::in(status.at("binlog_snapshot_file"), status.at("binlog_snapshot_position"));
}

// The positions of a parallel replica can pass a transaction that is still committing. A stop waits for that.
LogPosition Aligner::finish_applying() {
  keeper_.rows(fmt::format("STOP {} SQL_THREAD", slave_));
  return read_healthy_channel().applied;
}

// A replica can stand still just before the position, if no transaction is left. That is asked once for each halt.
void Aligner::await_offset(const LogPosition& wanted) {
  using Clock = std::chrono::steady_clock;
  std::optional<LogPosition> last;
  Clock::time_point ask_at;
  while (true) {
    const LogPosition applied = read_healthy_channel().applied;
    if (applied >= wanted) return;
    if (applied != last) {
      last = applied;
      ask_at = Clock::now() + kStalled;
    }
    if (Clock::now() > ask_at) {
      if (are_equivalent(applied, wanted)) return;
      ask_at = Clock::time_point::max();
    }
    wait_briefly(fmt::format("is at {}, and not yet at {}", applied.text(), wanted.text()));
  }
}

void Aligner::await_gtids(const std::string& gtids) {
  while (keeper_.value(fmt::format("MASTER_GTID_WAIT({}, {})", quote_text(gtids), kStalled.count())) != "0")
    wait_briefly(fmt::format("is at {}, and not yet at {}", read_healthy_channel().applied.text(), gtids));
}

void Aligner::wait_briefly(const std::string& trouble) const {
  if (std::chrono::steady_clock::now() > deadline_)
    throw std::runtime_error(fmt::format("after {} s, the replica {}; see --timeout", timeout_.count(), trouble));
  std::this_thread::sleep_for(kReplicaPoll);
}

Channel Aligner::read_channel() {
  std::optional<Channel> channel = find_channel(keeper_.rows(kShowChannels), primary_id_);
  if (!channel) throw std::runtime_error("the replica has changed its primary");
  return std::move(*channel);
}

Channel Aligner::read_healthy_channel() {
  Channel channel = read_channel();
  if (!channel.error.empty()) throw std::runtime_error("the replica has stopped: " + channel.error);
  return channel;
}

// Such a replica reports the offset of its fastest domain, and can stop too early for UNTIL with an offset.
bool Aligner::has_parallel_domains(const Channel& channel) {
  if (!channel.uses_gtids || keeper_.value("@@slave_parallel_threads") == "0") return false;
  return keeper_.value("@@gtid_slave_pos").contains(',') || primary_.value("@@gtid_binlog_pos").contains(',');
}

// The primary may read a whole file for this. An unknown position gives "NULL".
Aligner::Gtids Aligner::gtids_at(const LogPosition& position) {
  return split_gtids(primary_.value(fmt::format("BINLOG_GTID_POS({}, {})", literal(position.file), position.offset)));
}

// No transaction lies between them.
bool Aligner::are_equivalent(const LogPosition& first, const LogPosition& second) {
  if (first == second) return true;
  const Gtids gtids = gtids_at(first);
  return !gtids.contains("NULL") && gtids == gtids_at(second);
}

}  // namespace ndb::compare
