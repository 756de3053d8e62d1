// ndb-cert: certificates of a cluster, and the password of a server's files.
#include <iostream>
#include <set>

#include "authority.h"
#include "base/utf8.h"
#include "cli/dispatch.h"
#include "cli/duration.h"
#include "meta/listed.h"
#include "os/file_key.h"
#include "os/resolver.h"
#include "outcome.h"
#include "refresh.h"
#include "text/commands.h"
#include "text/json.h"
#include "view/certificates.h"
#include "wire/inspection.h"

namespace ndb::cert {
namespace {

using cli::Options;
using cli::Tool;

constexpr std::uint64_t kDaysMax = 36500;

bool is_name(const std::string& name) {
  return !name.empty() && name.size() <= 253 && name[0] != '.' &&
         std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) || std::strchr("-_.@", c); });
}

// A name stands for its present addresses, too: a caller is recognised by its address.
Failure add_hosts(const std::vector<std::string>& words, os::Hosts* hosts) {
  std::set<std::string> addresses;
  for (const std::string& host : words) {
    if (os::SocketAddress numeric; !os::parse_address(host, 0, &numeric)) {
      if (!is_name(host)) return {Error::wrong_host, "'" + host + "' is not a host"};
      hosts->names.push_back(host);
    }
    const auto found = os::look_up(host, 0);
    if (!found) return found.failure();
    for (const os::SocketAddress& a : os::is_loopback_alias(host) ? os::own_addresses() : *found)
      addresses.insert(os::host_text(a));
  }
  hosts->addresses.assign(addresses.begin(), addresses.end());
  return {};
}

struct AuthorityCommand : cli::Command {
  std::string directory = "ndb-ca";
  std::uint64_t days = 365;
  std::string lifetime;
  std::int64_t lifetime_s = 0;  // by either option
  void declare(Options& o) override { o.text("--dir", &directory, "the directory of the authority (ndb-ca)", "DIR"); }
  void declare_with_days(Options& o) {
    AuthorityCommand::declare(o);
    o.number("--days", &days, "how long it is valid (365; init: 3650)");
    o.text("--lifetime", &lifetime, "the same as a duration, such as 12h; it overrides --days", "DURATION");
  }
  int run(Tool& tool) final {
    if (days > kDaysMax) return tool.usage(fmt::format("--days is at most {}", kDaysMax));
    const auto seconds = lifetime.empty() ? days * env::kDay_s : cli::seconds_in(lifetime);
    if (!seconds || *seconds > kDaysMax * env::kDay_s)
      return tool.usage(fmt::format("--lifetime is a duration such as 90s, 12h or 30d, of at most {} days", kDaysMax));
    lifetime_s = static_cast<std::int64_t>(*seconds);
    if (lifetime_s == 0) tool.note("warning: with --days=0, a certificate expires at once");
    Authority authority(directory);
    if (Failure f = open(authority)) return tool.fail(f);
    return act(tool, authority);
  }
  virtual Failure open(Authority& authority) { return authority.open(); }
  virtual int act(Tool& tool, Authority& authority) = 0;
};

struct Init final : AuthorityCommand {
  std::string cluster;
  Init() { days = 3650; }
  void declare(Options& o) override {
    declare_with_days(o);
    o.text("--cluster", &cluster, "a name for the authority's certificate (ndb)", "NAME");
  }
  Failure open(Authority&) override { return {}; }
  int act(Tool& tool, Authority& a) override {
    if (!cluster.empty() && !is_name(cluster)) return tool.usage("a name has letters, digits and - _ . @");
    return say(tool, a.create(cluster, lifetime_s), "created an authority in '" + directory + "'; protect its key");
  }
};

struct Node final : AuthorityCommand {
  std::vector<std::string> ids, hosts;
  bool is_for_any_host = false;
  void declare(Options& o) override {
    o.list("id", &ids, "ids of data nodes and management servers", "ID", true);
    o.list("--host", &hosts, "a name or address of their host; may be given again", "HOST");
    o.flag("--any-host", &is_for_any_host, "valid at every address, as containers need it");
    declare_with_days(o);
  }
  int act(Tool& tool, Authority& a) override {
    if (hosts.empty() != is_for_any_host) return tool.usage("give either --host or --any-host");
    const auto nodes = cli::parse_node_ids(ids);
    Holder h;
    if (Failure f = nodes ? add_hosts(hosts, &h.hosts) : nodes.failure()) return tool.usage(f.sentence());
    std::vector<std::string> issued;
    for (const NodeId id : *nodes) {
      h.identity = {fmt::format("node-{}", id), {}, env::Role::node, id, {}};
      const auto changed = a.grant(h, lifetime_s);
      if (!changed) return tool.fail(changed.failure());
      if (*changed) issued.push_back(directory + "/" + h.identity.name);
    }
    return say(tool, !issued.empty(), "issued " + meta::listed(issued));
  }
};

// Only a wildcard of --read reaches the shared accounts. A writer of that table controls the accounts anyway.
bool reads_passwords_in_passing(env::Identity who) {
  const auto reads_them = [&] { return who.has(env::Right::read, env::kAccountsDatabase, env::kAccountsTable); };
  if (!reads_them()) return false;
  std::erase_if(who.tables[0], [](const std::string& pattern) { return pattern.ends_with('*'); });
  return !reads_them();
}

struct Client final : AuthorityCommand {
  Holder h;
  std::string role;
  std::vector<std::string> hosts;
  void declare(Options& o) override {
    o.text("name", &h.identity.name, "a person or a program", "NAME", true);
    o.choice("--role", &role, "what it may do", {"operator", "application", "reader", "monitor"});
    o.list("--read", &h.identity.tables[0],
           "TABLE or DATABASE.TABLE that it may read; may end with *, and be given again", "TABLE");
    o.list("--write", &h.identity.tables[1], "the same for reading and writing", "TABLE");
    o.list("--schema", &h.identity.tables[2], "the same for creating, altering and dropping", "TABLE");
    o.list("--host", &hosts, "only from this host; may be given again", "HOST");
    declare_with_days(o);
  }
  int act(Tool& tool, Authority& a) override {
    env::Identity& who = h.identity;
    if (role.empty()) return tool.usage("--role is required");
    if (!is_name(who.name) || who.name.starts_with("node-") || who.name.starts_with("NDB-Cluster-") ||
        "/" + who.name == os::kRevokedFile)
      return tool.usage(
          "a name has letters, digits and - _ . @, does not begin with 'node-', and is not that of a file of the "
          "authority");
    who.role = static_cast<env::Role>(std::ranges::find(env::kRoles, role) - env::kRoles);
    for (std::size_t right = 0; right < who.tables.size(); right++) {
      if (!std::ranges::all_of(who.tables[right], is_utf8)) return tool.usage("names of tables are UTF-8");
      if (std::ranges::any_of(who.tables[right], [](const std::string& t) { return t.find(',') != t.npos; }))
        return tool.usage(fmt::format("give --{} once for each table", env::kRights[right]));
      for (const std::string& name : who.tables[right]) who.qualified = who.qualified || name.find('.') != name.npos;
      if (!who.tables[right].empty() && !(who.restricted() && who.has(static_cast<env::Right>(right))))
        return tool.usage(fmt::format("--{} has no meaning for role {}", env::kRights[right], role));
    }
    if (who.role == env::Role::reader && who.tables[0].empty()) who.tables[0] = {"*"};
    if (who.role == env::Role::application && who.tables == decltype(who.tables){})
      return tool.usage("an application needs --read, --write or --schema");
    who.lacks_passwords = reads_passwords_in_passing(who);
    if (Failure f = add_hosts(hosts, &h.hosts)) return tool.usage(f.sentence());
    return say(tool, a.grant(h, lifetime_s),
               fmt::format("issued {}/{}; that directory is its --ndb-tls-search-path", directory, who.name));
  }
};

struct List final : AuthorityCommand {
  int act(Tool& tool, Authority& a) override {
    cli::Table table({"name", "role", "state", "expires", "rights"});
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).name("certificates").array();
    std::vector<Holder> all = a.holders();
    all.insert(all.begin(), {a.own(), {}});
    for (const auto& [who, hosts, revoked, certificate] : all) {
      const std::int64_t left = who.expires_s - os::unix_now_ns() / kSecond;
      const char *state = revoked                        ? "revoked"
                          : left <= 0                    ? "expired"
                          : left <= env::kExpiryNotice_s ? "expiring"
                                                         : "valid",
                 *role = env::kRoles[static_cast<int>(who.role)];
      std::string rights;
      for (std::size_t right = 0; right < who.tables.size(); right++) {
        for (const std::string& name : who.tables[right]) rights += fmt::format("{}={} ", env::kRights[right], name);
      }
      if (who.qualified) rights += fmt::format("{} ", env::kQualifiedNames);
      if (who.lacks_passwords) rights += fmt::format("{} ", env::kNoPasswords);
      for (const std::string& address : hosts.addresses) rights += "host=" + address + " ";
      table.row({who.name, role, state, cli::show_when(who.expires_s), std::string(trim(rights))});
      j.object()
          .member("name", who.name)
          .member("role", role)
          .member("state", state)
          .member("expires_s", who.expires_s)
          .member("rights", trim(rights))
          .end_object();
    }
    tool.json() ? cli::print_line(j.end_array().end_object().text()) : table.print(tool.format());
    return cli::kExitDone;
  }
};

struct Renew final : AuthorityCommand {
  std::vector<std::string> names;
  std::uint64_t within = env::kExpiryNotice_s / env::kDay_s;
  void declare(Options& o) override {
    o.list("name", &names, "only these", "NAME");
    o.number("--within", &within, "those that expire within so many days (30)", "DAYS");
    declare_with_days(o);
  }
  int act(Tool& tool, Authority& a) override {
    std::vector<Holder> all = a.holders();
    std::erase_if(all, [&](const Holder& h) {
      return h.revoked || (!names.empty() && std::ranges::count(names, h.identity.name) == 0);
    });
    if (all.size() < names.size())
      return tool.refuse("a certificate with such a name is missing or revoked; see 'ndb-cert list'");
    std::vector<std::string> renewed;
    for (const Holder& h : all) {
      if (!within_days(h.identity, within)) continue;
      if (h.identity.expires_s >= a.own().expires_s && within_days(a.own(), kAuthorityWarningDays)) continue;
      if (Failure f = a.issue(h, lifetime_s, false)) return tool.fail(f);
      if (Failure f = a.check_size(h)) tool.note("warning: " + f.sentence());
      renewed.push_back(h.identity.name);
    }
    const int status =
        say(tool, !renewed.empty(),
            "renewed " + meta::listed(renewed) + "; copy the files to their holders, who need no restart");
    if (!within_days(a.own(), kAuthorityWarningDays)) return status;
    tool.note(fmt::format(
        "warning: the authority itself ends within {} days, and no certificate outlasts it; change to a new one",
        kAuthorityWarningDays));
    return cli::kExitDegraded;
  }

 private:
  static constexpr std::uint64_t kAuthorityWarningDays = view::kAuthorityNoticeDays;
  static bool within_days(const env::Identity& who, std::uint64_t n) {
    return who.expires_s <=
           os::unix_now_ns() / kSecond + static_cast<std::int64_t>(std::min(n, kDaysMax)) * env::kDay_s;
  }
};

struct Revoke final : AuthorityCommand {
  std::string name;
  void declare(Options& o) override {
    o.text("name", &name, "its holder", "NAME", true);
    AuthorityCommand::declare(o);
  }
  int act(Tool& tool, Authority& a) override {
    return say(tool, a.revoke(name),
               fmt::format("revoked '{}'; each server obeys as soon as it has the file {}{}", name, directory,
                           os::kRevokedFile));
  }
};

struct Password final : cli::Command {
  std::string directory;
  void declare(Options& o) override {
    o.text("directory", &directory, "of a server's files, such as ndb_3_fs", "DIR", true);
  }
  int run(Tool& tool) override {
    std::string old_one, new_one;
    for (std::string* password : {&old_one, &new_one}) {
      constexpr std::size_t kLineBytesMax = 4096;
      char line[kLineBytesMax + 1];
      if (!std::cin.getline(line, sizeof line)) {
        if (std::cin.eof()) return tool.usage("standard input needs two lines: the old password and the new one");
        return tool.usage(fmt::format("a password has at most {} bytes", kLineBytesMax));
      }
      const Bytes text(line, static_cast<std::size_t>(std::cin.gcount()) - (std::cin.eof() ? 0 : 1));
      *password = text.substr(0, text.find('\r'));  // as servers read it
    }
    return say(tool, os::FileKey::change_password(directory, old_one, new_one),
               "changed the password; earlier backups keep the old one");
  }
};

struct Rights final : cli::Command {
  void declare(Options&) override {}
  std::vector<std::string> formats() const override { return {"table", "tsv"}; }
  int run(Tool& tool) override {
    cli::Table table({"kind", "request", "least_role", "right", "scope"});
    const auto row = [&](const char* kind, std::string_view name, env::Right right, const char* scope) {
      table.row({kind, std::string(name), env::kRoles[static_cast<int>(env::kLeastRole[static_cast<int>(right)])],
                 env::kRights[static_cast<int>(right)], scope});
    };
    for (const text::CommandSpec& c : text::commands())
      row("command", c.name, c.right,
          c.right != env::Right::schema  ? ""
          : c.name.ends_with("database") ? "on the database"
                                         : "on the table");
    for (const wire::ClientMessage& m : wire::kClientMessages) row("message", m.name, m.right, m.scope);
    row("message", wire::kInspect.name, wire::kInspect.right, wire::kInspect.scope);
    table.print(tool.format());
    return cli::kExitDone;
  }
};

constexpr cli::Subcommand kTable[] = {
    {"init", "create the certificate authority of a cluster", cli::make_command<Init>, "ndb-cert init"},
    {"node", "issue certificates to servers", cli::make_command<Node>, "ndb-cert node 1 --host=db1"},
    {"client", "issue a certificate to a person or a program", cli::make_command<Client>,
     "ndb-cert client shop --role=application --write='shop.*'"},
    {"list", "list who has which role, and until when", cli::make_command<List>, "ndb-cert list"},
    {"renew", "renew the certificates that expire soon", cli::make_command<Renew>, "ndb-cert renew --within=30"},
    {"refresh", "have the cluster renew the certificates of this host", make_refresh, "ndb-cert refresh --now"},
    {"revoke", "revoke all certificates of one holder", cli::make_command<Revoke>, "ndb-cert revoke shop"},
    {"password", "change the password of a server's encrypted files", cli::make_command<Password>,
     "ndb-cert password /var/lib/ndb/ndb_1_fs"},
    {"rights", "list the right that each request needs", cli::make_command<Rights>, "ndb-cert rights"},
};

}  // namespace
}  // namespace ndb::cert

int main(int argc, char** argv) {
  return ndb::cli::tool_main("ndb-cert", "manage the certificates of a cluster", ndb::cert::kTable, argc, argv);
}
