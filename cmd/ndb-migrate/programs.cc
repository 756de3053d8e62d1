#include "programs.h"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>

#include "base/text.h"
#include "cli/exit.h"
#include "cli/output.h"
#include "dump_text.h"
#include "os/child.h"
#include "os/waiting.h"

namespace ndb::migrate {
namespace {

int await_end(os::Child& child, std::string what) {
  const os::Waiting waiting(std::move(what));
  while (!child.status()) os::Waiting::sleep(10 * kMillisecond);
  return *child.status();
}

// It ends by itself once nobody reads its output.
os::Child start_dump(Server& source, const std::string& database, std::ifstream* output) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) throw Obstacle(os::os_failure("run", "mariadb-dump", errno).sentence());
  const os::Fd reading(ends[0]), writing(ends[1]);
  const os::Fd inherited(::dup(writing.get()));
  int error = 0;
  auto dump = os::Child::command(
      {"mariadb-dump", source.defaults_option(), "--single-transaction", "--master-data=2", "--gtid", "--routines",
       "--hex-blob", "--skip-add-locks", "--skip-no-autocommit", "--default-character-set=utf8mb4",
       "--max-allowed-packet=1G", fmt::format("--result-file=/dev/fd/{}", inherited.get()), "--databases", database},
      &error);
  if (!dump) throw Obstacle(dump.failure().sentence() + "; install mariadb-client");
  output->open(fmt::format("/dev/fd/{}", reading.get()));
  return std::move(*dump);
}

}  // namespace

Survey survey_database(Server& source, const std::string& database) {
  auto size = os::Child::tool({"ndb-size", database, "--", source.defaults_option()}, ".");
  if (!size) throw Obstacle(size.failure().sentence());
  const int status = await_end(*size, "for ndb-size to scan the tables");
  Survey survey = read_survey(size->output(), is_cluster(source.settings()));
  if (status != 0) survey.obstacles.push_back(size->failure().sentence());
  return survey;
}

std::string copy_by_dump(Server& source, Server& target, const std::string& database) {
  connector::Session loader = target.new_session();
  loader.run("SET explicit_defaults_for_timestamp = ON");  // else a TIMESTAMP could gain ON UPDATE
  std::ifstream output;
  os::Child dump = start_dump(source, database, &output);
  DumpSplitter splitter;
  for (std::string line; std::getline(output, line);) {
    if (auto statement = splitter.add_line(line)) loader.run(without_engine(std::move(*statement)));
  }
  output.close();
  if (await_end(dump, "for mariadb-dump to end") != 0) throw Obstacle("mariadb-dump has failed");
  if (!splitter.position()) throw Obstacle("the dump names no GTID position");
  return *splitter.position();
}

void compare_database(Server& source, Server& target, const std::string& database) {
  auto compare = os::Child::tool(
      {"ndb-compare", "--quiet", "--source=" + source.login_path(), "--target=" + target.login_path(), "--", database},
      ".");
  if (!compare) throw Obstacle(compare.failure().sentence());
  const int status = await_end(*compare, "for ndb-compare to read the tables");
  if (status == cli::kExitDone) return;
  cli::print(compare->output());
  constexpr int kDifferent = 1;
  if (status == kDifferent)
    throw Obstacle("the copy differs; correct it on the target, or abandon the move and start again");
  throw Obstacle("ndb-compare could not compare everything: " + compare->failure().sentence());
}

}  // namespace ndb::migrate
