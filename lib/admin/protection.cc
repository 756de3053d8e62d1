#include "admin/protection.h"

#include <cstdlib>
#include <filesystem>

#include "view/json_records.h"

namespace ndb::admin {
namespace {

constexpr Time kRestartPatience = 60 * kSecond;  // with a management server that has answered before

}  // namespace

std::string place_of_directory(const std::string& directory) {
  if (directory.empty()) return {};
  std::error_code ignored;
  return (std::filesystem::absolute(directory, ignored) / "").lexically_normal().parent_path();
}

Result<view::KnownProtection> read_protection(Client& client) {
  const auto reply = client.ask("ndb get protection");
  if (!reply) return reply.failure();
  return view::parse_record<view::KnownProtection>(reply->bulk);
}

Result<bool> state_expectation(Client& client, const view::KnownProtection& known, const meta::Expectation& expectation,
                               const ChangeOptions& options) {
  const view::ClusterNote note{known.cluster, {meta::ProtectionNote::Kind::expectation, expectation}};
  const auto reply = client.change("ndb expect backups", {}, options, view::json_of_record(note));
  if (!reply) return reply.failure();
  return reply->value(options.dry_run ? "would_change" : "changed") == "1";
}

meta::Inspection Notebook::begin(const std::string& place, bool is_remote) {
  if (!has_given_up_) {
    if (!cluster().empty())
      (void)client_.ask("ndb check connection", {}, kRestartPatience);  // the next question says why
    auto known = read_protection(client_);
    if (known) known_ = std::move(*known);
    if (!known) warn(known.failure());
  }
  return {meta::name_of_place(view::printable(place)), is_remote, known_.version};
}

void Notebook::tell(const meta::Inspection& found) {
  send({.kind = meta::ProtectionNote::Kind::inspection, .inspection = found});
}

void Notebook::tell(const meta::Rehearsal& outcome) {
  send({.kind = meta::ProtectionNote::Kind::rehearsal, .rehearsal = outcome});
}

void Notebook::send(const meta::ProtectionNote& news) {
  if (has_given_up_) return;
  const view::ClusterNote note{cluster(), news};
  (void)client_.ask("ndb check connection", {}, kRestartPatience);  // the change says why
  const Failure failure = client_.change("ndb note protection", {}, {}, view::json_of_record(note)).failure();
  if (failure) warn(failure);
}

void Notebook::warn(const Failure& failure) {
  has_given_up_ = cluster().empty() || failure.error == Error::unreachable || failure.error == Error::not_authorised;
  // NDB's own servers keep no such records, and a rehearsal needs the newest level.
  if (Client::unknown_command(failure) || failure.text.contains("feature level")) return;
  // A remote can be used on a host that knows of no cluster.
  const bool was_named = !client_.connectstring.empty() || std::getenv("NDB_CONNECTSTRING") != nullptr;
  if (failure.error == Error::unreachable && !was_named) return;
  client_.note("warning: 'ndb-mgm check' will not know the result: " + failure.sentence());
}

}  // namespace ndb::admin
