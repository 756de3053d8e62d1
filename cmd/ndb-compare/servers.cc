#include "servers.h"

#include "aligner.h"
#include "connector/inspection.h"
#include "listing.h"
#include "snapshot.h"

namespace ndb::compare {

namespace {

constexpr std::int64_t kPacketBytesMin = 1 << 20;  // a longer text than max_allowed_packet becomes NULL

std::string label_of(Side side) { return fmt::format("the {}: ", name_of(side)); }

Login login_of(Side side, const std::string& file) {
  std::vector<std::string> words;
  // With --defaults-extra-file, ~/.my.cnf could lead both sessions to one server.
  if (!file.empty()) words.push_back("--defaults-file=" + file);
  const Result<Login> login = Login::read(kTool, words);
  if (!login) throw Disconnected(label_of(side) + login.failure().sentence());
  return *login;
}

std::string identity_of(Session& session) {
  return session.value("CONCAT_WS(' ', @@hostname, @@port, @@socket, @@datadir, @@server_id)");
}

void check_access(Session& session, const std::vector<std::string>& databases) {
  if (session.row("SELECT @@max_allowed_packet").integer(0) < kPacketBytesMin)
    throw std::runtime_error(session.label() + "max_allowed_packet must be at least 1M");
  for (const std::string& database : databases) {
    const std::vector<std::string> missing = missing_rights(session, database);
    if (missing.empty()) continue;
    throw std::runtime_error(
        fmt::format("{}the account needs {} on all of '{}'", session.label(), fmt::join(missing, ", "), database));
  }
}

}  // namespace

Servers::Servers(const Options& options, Report& report)
    : report_(report),
      timeout_(options.timeout),
      logins_{login_of(kSource, options.source_file), login_of(kTarget, options.target_file)},
      sessions_{Session(logins_[kSource], label_of(kSource)), Session(logins_[kTarget], label_of(kTarget))} {
  if (identity_of(sessions_[kSource]) == identity_of(sessions_[kTarget]))
    throw UsageError("the source and the target are one server");
  for (const Side side : kSides) {
    if (!primary_ && is_primary(side)) primary_ = side;
  }
}

void Servers::check(const std::vector<std::string>& databases) {
  for (Session& session : sessions_) check_access(session, databases);
  for (const std::string& database : databases) {
    const ObjectName name{database, "database", ""};
    if (!read_definition(sessions_[kSource], name) && !read_definition(sessions_[kTarget], name))
      throw UsageError(fmt::format("neither server has the database '{}'", database));
  }
}

bool Servers::open_snapshots() {
  if (primary_ && align_with(*primary_)) return true;
  if (!std::exchange(has_noted_unaligned_, true)) {
    const char* const reason = primary_ ? "the replica is stopped" : "neither server replicates from the other";
    report_.note(fmt::format("{}, so each server is read as it is now", reason));
  }
  for (Session& session : sessions_) open_snapshot(session);
  return false;
}

bool Servers::is_primary(Side side) {
  try {
    const Rows channels = sessions_[other(side)].rows(kShowChannels);
    return find_channel(channels, sessions_[side].value("@@server_id")).has_value();
  } catch (const Refusal& refusal) {
    if (!refusal.is_about_rights()) throw;
    report_.warn(
        fmt::format("the account needs SLAVE MONITOR to see whether the {} is a replica", name_of(other(side))));
    return false;
  }
}

bool Servers::align_with(Side primary) {
  const auto began = std::chrono::steady_clock::now();
  const Side replica = other(primary);
  const auto position = Aligner(sessions_[primary], sessions_[replica], logins_[replica], timeout_).align();
  if (!position) return false;
  const std::chrono::duration<double> pause = std::chrono::steady_clock::now() - began;
  report_.note(fmt::format("comparing at {} of the {}; the replica goes on after {:.1f} s", position->text(),
                           name_of(primary), pause.count()));
  return true;
}

}  // namespace ndb::compare
