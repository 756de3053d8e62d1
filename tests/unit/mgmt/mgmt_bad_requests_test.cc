// Requests that break the rules: the stated complaint, nothing changed, and the server answers the next one.
#include <set>

#include "base/prng.h"
#include "unit/mgmt/mgmt_server_world.h"

using namespace ndb;
using namespace ndb::test;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

const std::string kAlive = "check connection reply\nresult: Ok\n\n";

// Which arguments a command has, as clients know it: those of NDB send what its own server demands, ours what
// docs/internals/PROTOCOL.md says. This does not come from the server's table, which is what is tested here.
struct Command {
  std::string name;
  std::string needs_numbers, needs_texts, numbers, texts;  // joined by commas
};
const Command kCommands[] = {
    {"get version", "", "", "", ""},
    {"set clientversion", "major,minor,build", "", "", ""},
    {"check connection", "", "", "", ""},
    {"get mgmd nodeid", "", "", "", ""},
    {"get session id", "", "", "", ""},
    {"get session", "id", "", "", ""},
    {"list sessions", "", "", "", ""},
    {"purge stale sessions", "", "", "", ""},
    {"end session", "", "", "", ""},
    {"bye", "", "", "", ""},
    {"start tls", "", "", "", ""},
    {"list certs", "", "", "", ""},
    {"get tls stats", "", "", "", ""},
    {"transporter connect", "", "", "", ""},
    {"get status", "", "", "", "types"},
    {"get info clusterlog", "", "", "", ""},
    {"get cluster loglevel", "", "", "", ""},
    {"show config", "", "", "NodeId", "Section,Name"},
    {"show variables", "", "", "", ""},
    {"get nodeid", "version,nodetype", "user,password,public key", "nodeid,timeout,log_event", "endian,name"},
    {"get config", "version", "", "node,nodetype,from_node", ""},
    {"get config_v2", "version", "", "node,nodetype,from_node", ""},
    {"set config", "Content-Length", "Content-Type,Content-Transfer-Encoding", "", ""},
    {"set config_v2", "Content-Length", "Content-Type,Content-Transfer-Encoding", "", ""},
    {"reload config", "", "", "mycnf,force", "config_filename"},
    {"set ports", "node,num_ports", "", "", ""},
    {"get connection parameter", "node1,node2,param", "", "", ""},
    {"set connection parameter", "node1,node2,param,value", "", "", ""},
    {"set parameter", "", "node,parameter,value", "", ""},
    {"start", "node", "", "", ""},
    {"start all", "", "", "", ""},
    {"stop", "abort", "node", "", ""},
    {"stop v2", "abort", "node", "force", ""},
    {"stop all", "abort", "", "", "stop"},
    {"restart node", "", "node", "initialstart,nostart,abort", ""},
    {"restart node v2", "", "node", "initialstart,nostart,abort,force", ""},
    {"restart all", "", "", "initialstart,nostart,abort", ""},
    {"enter single user", "nodeId", "", "", ""},
    {"exit single user", "", "", "", ""},
    {"create nodegroup", "", "nodes", "", ""},
    {"drop nodegroup", "ng", "", "", ""},
    {"start backup", "", "", "completed,backupid,backuppoint,password_length", "encryption_password"},
    {"abort backup", "id", "", "", ""},
    {"set loglevel", "node,level", "category", "", ""},
    {"set cluster loglevel", "node,level", "category", "", ""},
    {"set logfilter", "level,enable", "", "", ""},
    {"listen event", "", "filter", "node,parsable", ""},
    {"report event", "length", "data", "", ""},
    {"dump events", "type", "", "", "nodes"},
    {"dump state", "node", "args", "", ""},
    {"insert error", "node,error", "", "", ""},
    {"set trace", "node,trace", "", "", ""},
    {"log signals", "node,in,out", "blocks", "", ""},
    {"start signallog", "node", "", "", ""},
    {"stop signallog", "node", "", "", ""},
    {"ndb check connection", "", "", "", ""},
    {"ndb status", "", "", "fresh", ""},
    {"ndb wait", "", "", "version,timeout", ""},
    {"ndb get catalog", "", "", "have", ""},
    {"ndb get config", "", "", "generation,effective,node", ""},
    {"ndb config history", "", "", "limit", ""},
    {"ndb list tables", "", "", "", ""},
    {"ndb describe table", "", "name", "", ""},
    {"ndb list jobs", "", "", "", ""},
    {"ndb show job", "", "", "job", ""},
    {"ndb list events", "", "", "after,limit", ""},
    {"ndb list backups", "", "", "", ""},
    {"ndb report archiver", "", "directory", "lag_s,behind_s,gap,stopped", "cluster,host,remote,trouble"},
    {"ndb get protection", "", "", "", ""},
    {"ndb note protection", "Content-Length", "", "expect_version,dry_run",
     "Content-Type,Content-Transfer-Encoding,request"},
    {"ndb expect backups", "Content-Length", "", "expect_version,dry_run",
     "Content-Type,Content-Transfer-Encoding,request"},
    {"ndb publish objects", "", "", "", ""},
    {"ndb metrics", "", "", "openmetrics", ""},
    {"ndb map", "", "", "plan", "table,drain"},
    {"ndb job record", "", "", "job", ""},
    {"ndb apply config", "Content-Length", "", "expect_version,dry_run,expect_generation,accept_warnings",
     "Content-Type,Content-Transfer-Encoding,request,message,who,source"},
    {"ndb rollback config", "generation", "", "expect_version,dry_run,expect_generation", "request,message,who"},
    {"ndb create nodegroup", "", "nodes", "expect_version,dry_run", "request"},
    {"ndb drop nodegroup", "group", "", "expect_version,dry_run", "request"},
    {"ndb add member", "group,node", "", "expect_version,dry_run,force", "request"},
    {"ndb remove member", "group,node", "", "expect_version,dry_run,force", "request"},
    {"ndb create table", "Content-Length", "", "expect_version,dry_run",
     "Content-Type,Content-Transfer-Encoding,request"},
    {"ndb drop table", "", "name", "expect_version,dry_run,if_exists", "request"},
    {"ndb create database", "", "database", "expect_version,dry_run,if_not_exists",
     "request,collation,server_collation,comment"},
    {"ndb alter database", "", "database,collation", "expect_version,dry_run", "request,server_collation,comment"},
    {"ndb drop database", "", "database", "expect_version,dry_run,if_exists,unchecked", "request"},
    {"ndb change disk objects", "", "change,object",
     "expect_version,dry_run,bytes,extent_bytes,buffer_bytes,grow_bytes,max_bytes,if_needed",
     "request,file,logfile_group"},
    {"ndb start reorg", "", "", "Content-Length,expect_version,dry_run,all,resume_on_failure,rate,max_p99_us",
     "Content-Type,request,table,drain"},
    {"ndb cancel reorg", "", "", "expect_version,dry_run,job", "request"},
    {"ndb redefine table", "Content-Length", "", "expect_version,dry_run",
     "Content-Type,Content-Transfer-Encoding,request,based_on,from,origins,lock"},
    {"ndb rename tables", "Content-Length", "", "expect_version,dry_run",
     "Content-Type,Content-Transfer-Encoding,request,lock"},
    {"ndb exchange table", "Content-Length", "from", "expect_version,dry_run",
     "Content-Type,Content-Transfer-Encoding,request,lock"},
    {"ndb release table", "", "name", "expect_version,dry_run,lease,connection", "request,lock"},
    {"ndb audit", "", "", "", ""},
    {"ndb renew certificate", "", "", "", ""},
    {"ndb activity", "", "", "brief", ""},
    {"ndb usage", "", "", "", ""},
    {"ndb kill", "id", "", "dry_run", "request"},
    {"ndb alter table", "Content-Length", "name", "expect_version,dry_run",
     "Content-Type,Content-Transfer-Encoding,request"},
    {"ndb start backup", "", "", "Content-Length,expect_version,dry_run,backup,compress",
     "Content-Type,request,table,directory,recipient"},
    {"ndb abort backup", "", "", "expect_version,dry_run,backup", "request"},
    {"ndb remove backup", "backup", "", "expect_version,dry_run", "request"},
    {"ndb set reorg", "", "", "expect_version,dry_run,job,rate,max_p99_us,paused", "request"},
    {"ndb upgrade", "", "", "expect_version,dry_run", "request"},
    {"ndb enable node", "node", "", "expect_version,dry_run", "request"},
    {"ndb disable node", "node", "", "expect_version,dry_run", "request"},
    {"ndb stop node", "", "nodes", "abort,force,dry_run", ""},
    {"ndb restart node", "", "nodes", "initial,nostart,abort,force,dry_run", ""},
    {"ndb start node", "", "nodes", "", ""},
    {"ndb set live", "", "nodes,name", "keep,dry_run", "value"},
    {"ndb report failure", "node", "text", "", ""},
};

std::vector<std::string> names(const std::string& joined) {
  std::vector<std::string> all;
  for (std::string_view name : split_words(joined, ",")) all.emplace_back(name);
  return all;
}

// What is said to a fresh session; nothing may come of it.
std::string refused(ServerWorld& w, const std::string& text) {
  const Version before = w.catalog()->version;
  const std::string reply = w.ask(text);
  CHECK(w.catalog()->version == before);
  CHECK(w.ask("check connection\n\n") == kAlive);
  return reply;
}

}  // namespace

TEST_CASE("the server has these commands, and no others") {
  std::set<std::string> expected, present;
  for (const Command& c : kCommands) expected.insert(c.name);
  for (const text::CommandSpec& c : text::commands()) present.emplace(c.name);
  CHECK(present == expected);
}

TEST_CASE("every command refuses an argument that it does not have") {
  ServerWorld w;
  for (const Command& c : kCommands) {
    INFO(c.name);
    CHECK(refused(w, c.name + "\nno such argument: 1\n\n") == "result: Unknown argument, 'no such argument'\n\n");
  }
}

TEST_CASE("every command refuses an argument that is given twice, and a number that is none") {
  ServerWorld w;
  for (const Command& c : kCommands) {
    for (const std::string& name : names(c.needs_numbers + "," + c.needs_texts + "," + c.numbers + "," + c.texts)) {
      INFO(c.name << ", " << name);
      const std::string twice = c.name + "\n" + name + ": 1\n" + name + ": 1\n\n";
      CHECK(refused(w, twice) == "result: Argument given twice, '" + name + "'\n\n");
    }
    for (const std::string& name : names(c.needs_numbers + "," + c.numbers)) {
      INFO(c.name << ", " << name);
      for (const char* odd : {"one", "1x", "", "0x10", "99999999999999999999"}) {
        CHECK(refused(w, c.name + "\n" + name + ": " + odd + "\n\n") == "result: Type mismatch, '" + name + "'\n\n");
      }
    }
  }
}

TEST_CASE("every command says which argument is missing") {
  ServerWorld w;
  for (const Command& c : kCommands) {
    const std::vector<std::string> needed = names(c.needs_numbers + "," + c.needs_texts);
    for (const std::string& missing : needed) {
      std::string request = c.name + "\n";
      for (const std::string& name : needed) {
        if (name != missing) request += name + ": 1\n";
      }
      INFO(request);
      CHECK(refused(w, request + "\n") == "result: Missing arg., '" + missing + "'\n\n");
    }
  }
}

TEST_CASE("a command that does not exist, a line without a separator, a line that is too long") {
  ServerWorld w;
  CHECK(refused(w, "make coffee\nsugar: 2\n\n") == "result: Unknown command, 'make coffee'\n\n");
  CHECK(refused(w, "get status\nnonsense\n\n") == "result: Invalid arg. format, 'nonsense'\n\n");
  const std::string longest(510 - std::string("types: ").size(), 'x');
  CHECK_THAT(w.ask("get status\ntypes: " + longest + "\n\n"), StartsWith("node status\n"));
  CHECK(refused(w, "get status\ntypes: " + longest + "more\n\n") == "result: Invalid arg. format, 'line too long'\n\n");
  CHECK(refused(w, std::string(1 << 20, 'x')) == "result: Invalid arg. format, 'line too long'\n\n");
}

TEST_CASE("a bulk that is shorter or longer than announced") {
  ServerWorld w;
  const Version before = w.catalog()->version;
  const std::string config = kConfig + "[api]\nNodeId=22\n";
  const env::LinkId waits = w.open();
  w.step(event(env::EventKind::text, waits,
               "ndb apply config\nContent-Length: " + std::to_string(config.size() + 100) + "\n\n" + config + "\n"));
  w.run(100 * kMillisecond);
  CHECK(w.received[waits].empty());  // the rest may still come
  const env::LinkId cut = w.open();
  w.step(event(env::EventKind::text, cut,
               "ndb apply config\nContent-Length: " + std::to_string(config.size() - 10) + "\n\n" + config + "\n"));
  w.run(100 * kMillisecond);
  CHECK(w.received[cut] == "result: Invalid arg. format, 'Content-Length'\n\n");
  CHECK(w.closed.count(cut) == 1);
  CHECK(w.catalog()->version == before);
  for (const char* length : {"0", "-1", "1048577"}) {
    for (const char* command : {"ndb apply config", "ndb create table"}) {
      const std::string reply =
          refused(w, std::string(command) + "\nContent-Length: " + length + "\n\n" + config + "\n");
      CHECK_THAT(reply, Contains("result: ") && !Contains("result: Ok"));
    }
  }
  CHECK(w.ask("check connection\n\n") == kAlive);
}

TEST_CASE("a mebibyte of garbage, in pieces of any size, closes its own session at most") {
  ServerWorld w;
  const Version before = w.catalog()->version;
  const env::LinkId other = w.open();
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    Prng prng(seed);
    const env::LinkId link = w.open();
    for (std::size_t sent = 0; sent < (1 << 20) && w.closed.count(link) == 0;) {
      std::string piece(1 + prng.below(seed < 5 ? 300 : 60000), '\0');
      for (char& c : piece) {
        c = static_cast<char>(prng.below(256));
        if (seed % 2 == 0 && prng.below(20) == 0) c = '\n';  // lines, too
        if (seed % 2 == 0 && prng.below(40) == 0) c = ':';
      }
      w.step(event(env::EventKind::text, link, piece));
      sent += piece.size();
    }
    CHECK(w.say(other, "check connection\n\n") == kAlive);
  }
  CHECK(w.catalog()->version == before);
}

TEST_CASE("half a request and then silence holds nobody up") {
  ServerWorld w;
  const Version before = w.catalog()->version;
  for (const char* half :
       {"ndb create nodegroup\nnodes: 3", "ndb apply config\nContent-Length: 1000\n\n[ndbd", "g", "get status\n"}) {
    const env::LinkId silent = w.open();
    w.step(event(env::EventKind::text, silent, half));
    w.run(2 * kSecond);
    INFO(half);
    CHECK(w.received[silent].empty());
    CHECK(w.closed.count(silent) == 0);
    CHECK(w.ask("check connection\n\n") == kAlive);
    w.step(event(env::EventKind::link_down, silent));
  }
  CHECK(w.catalog()->version == before);
  CHECK_THAT(w.ask("list sessions\n\n"), !Contains("session: 2\n"));  // those that have gone are forgotten
}

TEST_CASE("a thousand idle sessions") {
  ServerWorld w;
  const Version before = w.catalog()->version;
  std::vector<env::LinkId> idle;
  for (int i = 0; i < 1000; ++i) idle.push_back(w.open());
  w.run(100 * kMillisecond);
  CHECK(w.ask("check connection\n\n") == kAlive);
  CHECK(w.say(idle[500], "check connection\n\n") == kAlive);
  CHECK(w.catalog()->version == before);
  CHECK_THAT(w.ask("ndb disable node\nnode: 4\n\n"), Contains("changed: 1"));
}

TEST_CASE("every role is refused exactly the commands for which it lacks the right") {
  using env::Role;
  for (const Role role : {Role::none, Role::monitor, Role::reader, Role::application, Role::operator_, Role::node}) {
    auto w = std::make_unique<ServerWorld>();
    for (const Command& c : kCommands) {
      INFO(c.name << " as " << env::kRoles[static_cast<int>(role)]);
      std::string request = c.name + "\n";
      for (const std::string& name : names(c.needs_numbers + "," + c.needs_texts)) request += name + ": 1\n";
      request += c.name == "set ports" ? "\n1=2\n\n" : c.needs_numbers == "Content-Length" ? "\nx\n" : "\n";
      const env::Right right = std::ranges::find(text::commands(), c.name, &text::CommandSpec::name)->right;
      const bool allowed = role >= env::kLeastRole[static_cast<int>(right)];
      w->out.slot(w->next_link).identity =
          std::make_shared<env::Identity>(env::Identity{"x", "", role, 0, {{{"*"}, {"*"}, {"*"}}}});
      const Version before = w->catalog()->version;
      CHECK((w->ask(request).find("lacks the right") == std::string::npos) == allowed);
      if (!allowed || right == env::Right::observe) {
        CHECK((w->catalog()->version == before && !w->out.exit_wanted));
      } else {
        w = std::make_unique<ServerWorld>();
      }
    }
  }
}

TEST_CASE("a monitor's session may not hold a long request, and an operator's may") {
  const env::Role role = GENERATE(env::Role::monitor, env::Role::operator_);
  ServerWorld w;
  w.out.slot(w.next_link).identity = std::make_shared<env::Identity>(env::Identity{"x", "", role, 0, {}});
  const env::LinkId link = w.open();
  w.say(link, "ndb map\ndrain: 1\n");
  for (int i = 0; i < 50; i++) w.say(link, "+drain: " + std::string(400, '1') + "\n");
  CHECK(w.say(link, "\n").empty() == (role == env::Role::monitor));
}
