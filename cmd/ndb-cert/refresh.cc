#include "refresh.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <set>

#include "admin/client.h"
#include "admin/config.h"
#include "meta/listed.h"
#include "os/credentials.h"
#include "os/files.h"
#include "os/successor.h"
#include "outcome.h"
#include "owner.h"
#include "view/certificates.h"

namespace ndb::cert {

namespace {

using admin::ConnectString;
using admin::Management;

constexpr std::array kHolderFiles{os::kClientFile, os::kNodeFile, os::kManagementFile, os::kDataNodeFile};

struct Installed {  // a certificate on its holder's host
  std::string directory, name;
  std::string file() const { return name + os::kCertificateSuffix; }
};

void add_installed(const std::string& directory, std::vector<Installed>* found) {
  for (const char* name : kHolderFiles) {
    if (const Installed one{directory, name}; os::exists(directory + one.file())) found->push_back(one);
  }
}

// In the directory, and in those of servers below it.
Result<std::vector<Installed>> find_installed(const std::string& directory) {
  std::vector<Installed> found;
  if (!os::is_directory(directory)) return found;
  const auto names = os::list_directory(directory);
  if (!names) return names.failure();
  add_installed(directory, &found);
  for (const std::string& name : *names) {
    if (name.starts_with("node-")) add_installed(fmt::format("{}/{}", directory, name), &found);
  }
  return found;
}

ConnectString only(const ConnectString& given, const client::Endpoint& server) {
  return {{server}, {}, 0, admin::text_of({server}), given.bind_addresses};
}

// The given ones, and then the others of their cluster: the one with the authority's key may be among those.
Result<std::vector<ConnectString>> find_managers(const ConnectString& given) {
  const auto reply = Management(given).ask("ndb get config");
  if (!reply) return reply.failure();
  const config::Config cluster = config::parse_running(reply->bulk).config;
  std::vector<ConnectString> all;
  const auto add = [&](const client::Endpoint& server) {
    const ConnectString one = only(given, server);
    if (!std::ranges::contains(all, one.text, &ConnectString::text)) all.push_back(one);
  };
  std::ranges::for_each(given.servers, add);
  for (const config::Node& node : cluster.nodes) {
    if (node.kind != config::Kind::ndb_mgmd || config::is_inactive(cluster, node)) continue;
    const std::string host = config::effective(cluster, node, "HostName");
    if (!host.empty()) add({host, static_cast<std::uint16_t>(config::effective_number(cluster, node, "PortNumber"))});
  }
  return all;
}

// In PEM. If no server gives one, the reason of a server with the key counts most.
Result<std::string> ask_for_successor(const std::vector<ConnectString>& managers) {
  std::optional<Failure> refusal;
  std::string silence;
  for (const ConnectString& manager : managers) {
    const auto reply = Management(manager).request("ndb renew certificate");
    if (reply) return reply->bulk;
    if (reply.error() == Error::unreachable || reply.error() == Error::timed_out) {
      silence = fmt::format("; '{}' does not answer", manager.text);
    } else if (reply.error() != Error::wrong_node_type && !admin::Client::unknown_command(reply.failure())) {
      refusal = reply.failure();
    }
  }
  if (refusal) return *refusal;
  return {Error::tls_failed, "no management server that answers can use the authority's key" + silence};
}

// One rename replaces the file, and the key stays, so no crash leaves a certificate without its key.
Failure install(const std::string& path, const os::Certificate& successor, const std::vector<os::Certificate>& chain) {
  const auto present = os::read_certificates(path);
  if (!present) return present.failure();
  if (X509_cmp(present->front().get(), chain.front().get()) != 0)
    return {Error::in_use, "another program has replaced it meanwhile"};
  struct stat before {};
  if (::stat(path.c_str(), &before) != 0) return os::os_failure("examine", path, errno);
  std::string text = os::pem_of(successor);
  for (const os::Certificate& issuer : std::span(chain).subspan(1)) text += os::pem_of(issuer);
  ::umask(0);  // a certificate is no secret, and its holder must be able to read it at every moment
  if (Failure failure = os::write_file_atomically(path, text)) return failure;
  const bool has_group = ::chown(path.c_str(), before.st_uid, before.st_gid) == 0;
  const bool was_private = before.st_uid == ::geteuid() && (before.st_mode & S_IRWXG) == 0;
  if (has_group || was_private) ::chmod(path.c_str(), before.st_mode & ACCESSPERMS);
  return {};
}

std::int64_t present_s() { return os::unix_now_ns() / kSecond; }

// Answers with the holder's name, or with nothing if the certificate is not due. REQUIRES: it runs in its directory.
Result<std::string> refresh_here(const Installed& installed, const ConnectString& servers, bool is_forced) {
  const std::string path = "." + installed.file();
  const auto chain = os::read_certificates(path);
  if (!chain) return chain.failure();
  const env::Identity who = os::identity_of(chain->front().get());
  const std::int64_t left_s = who.expires_s - present_s();
  if (!is_forced && left_s > view::renewal_period_s(who.lifetime_s)) return std::string();
  if (left_s <= 0) return {Error::tls_failed, "it has expired; run 'ndb-cert renew' at the authority, and copy it"};
  if (::access(".", W_OK) != 0) return os::os_failure("write to", installed.directory, errno);
  const auto loaded = os::Credentials::use(".", installed.name)->current();
  if (loaded->trouble) return loaded->trouble;
  if (loaded->authorities.empty()) return {Error::tls_failed, "its directory does not trust its authority"};
  const auto managers = find_managers(servers);
  if (!managers) return managers.failure();
  const auto pem = ask_for_successor(*managers);
  if (!pem) return pem.failure();
  const auto successor = os::read_successor(*pem, chain->front().get(), loaded->authorities.front().get(), present_s());
  if (!successor) return successor.failure();
  if (Failure failure = install(path, *successor, *chain)) return failure;
  // Each server would otherwise warn of the predecessor until the holder calls it.
  os::Credentials::use(".", installed.name);
  for (const ConnectString& manager : *managers) (void)Management(manager).request("ndb check connection");
  return who.name.empty() ? path : who.name;
}

class Refresh final : public cli::Command {
 public:
  void declare(cli::Options& o) override {
    o.list("directory", &directories_, "of certificates on this host; else those of the search path", "DIR");
    o.flag("--now", &is_forced_, "also renew those that are not due");
  }

  int run(cli::Tool& tool) override {
    const auto servers = admin::find_connectstring(tool.connectstring);
    if (!servers) return tool.fail(servers.failure());
    if (directories_.empty()) directories_ = os::Credentials::search_path();
    for (const std::string& directory : directories_) refresh_below(directory, *servers);
    if (failures_.empty() && visited_.empty()) return tool.refuse("found no certificate; name its directory");
    const std::string done = "renewed " + meta::listed(renewed_);
    if (failures_.empty()) return say(tool, !renewed_.empty(), done);
    if (!renewed_.empty()) tool.note(done);
    for (const std::string& failure : std::span(failures_).first(failures_.size() - 1)) tool.note(failure);
    return tool.refuse(failures_.back());
  }

 private:
  void refresh_below(const std::string& directory, const ConnectString& servers) {
    const auto found = find_installed(directory);
    if (!found) return failures_.push_back(found.failure().sentence());
    for (const Installed& one : *found) {
      if (!visited_.insert(one.directory + one.file()).second) continue;
      const auto name = run_as_owner(one.directory, [&] { return refresh_here(one, servers, is_forced_); });
      if (!name) {
        failures_.push_back(
            fmt::format("cannot renew '{}{}': {}", one.directory, one.file(), name.failure().sentence()));
      } else if (!name->empty()) {
        renewed_.push_back(*name);
      }
    }
  }

  std::vector<std::string> directories_, renewed_, failures_;
  std::set<std::string> visited_;
  bool is_forced_ = false;
};

}  // namespace

std::unique_ptr<cli::Command> make_refresh() { return std::make_unique<Refresh>(); }

}  // namespace ndb::cert
