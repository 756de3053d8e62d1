#include <algorithm>
#include <catch2/catch.hpp>
#include <map>

#include "base/text.h"
#include "compat/arguments.h"
#include "compat/option_file.h"

using namespace ndb;
using namespace ndb::compat;
using Catch::Contains;

namespace {

using Words = std::vector<std::string>;

// The translation with blanks between its words, or the failure.
std::string translated(const Dialect& dialect, const Words& words) {
  const auto arguments = Arguments::read(dialect, words);
  if (!arguments) return arguments.failure().text;
  std::string line;
  for (const std::string& word : arguments->words()) line += (line.empty() ? "" : " ") + word;
  return line;
}

struct MemoryFiles final : OptionSource {
  std::map<std::string, std::string> files;
  Result<std::optional<std::string>> read(const std::string& path) override {
    return files.contains(path) ? std::optional(files[path]) : std::nullopt;
  }
  Result<Words> list(const std::string& directory) override {
    Words names;
    for (const auto& [path, text] : files) {
      if (path.starts_with(directory + "/")) names.push_back(path.substr(directory.size() + 1));
    }
    if (names.empty()) return Failure{Error::os_failed, "no such directory"};
    return names;
  }
};

Result<Words> options_in(std::map<std::string, std::string> texts) {
  MemoryFiles source;
  source.files = std::move(texts);
  OptionFiles files(source, {"mysql_cluster", "ndbd"});
  if (Failure f = files.read("my.cnf", true)) return f;
  return files.words();
}

}  // namespace

TEST_CASE("every option of every program is taken or refused by name, in each spelling") {
  for (const ProgramName& program : program_names()) {
    for (const Option& o : options()) {
      if ((o.programs & program.program) == 0) continue;
      INFO(program.name << " --" << o.name);
      CHECK(find_option(program.program, o.name) == &o);
      CHECK((o.letter == 0 || find_option(program.program, o.letter) == &o));
      CHECK(!o.note.empty());
      std::string underscored(o.name);
      std::ranges::replace(underscored, '-', '_');
      const std::string value = o.takes == Takes::nothing ? "" : "7", assigned = value.empty() ? "" : "=7";
      Words spellings{fmt::format("--{}{}", o.name, assigned), fmt::format("--loose_{}{}", underscored, assigned)};
      if (o.letter != 0) spellings.push_back(fmt::format("-{}{}", o.letter, value));
      for (const std::string& word : spellings) {
        const auto a = Arguments::read({program.program, true}, Words{word});
        REQUIRE(a.ok() == (o.effect != Effect::refused));
        if (!a) {
          CHECK(a.failure().text == fmt::format("option '--{}' is not supported: {}", o.name, o.note));
          continue;
        }
        CHECK(a->warnings().empty());
        CHECK(a->text(o.key()) == value);
        CHECK(a->words().size() == (o.effect == Effect::passed && !o.target.starts_with('!') ? 1u : 0u));
      }
    }
  }
}

TEST_CASE("flags, prefixes and repetitions are read as MySQL reads them") {
  const Dialect mgmd{kMgmd, true};
  CHECK(translated(mgmd, {"--config_cache=0", "--skip-daemon"}) == "--skip-config-cache --nodaemon");
  CHECK(translated(mgmd, {"--initial=OFF", "--disable-reload", "--skip-verbose=0"}) == "--verbose");
  CHECK(translated(mgmd, {"--initial", "--loose-skip-initial", "--enable-reload"}) == "--reload");
  CHECK(translated(mgmd, {"--skip-config-file", "--skip-log-name"}) == "--skip-config-file --log-name=0");
  CHECK(translated(mgmd, {"-fa", "-vf", "b", "--config-dir", "x", "--configdir=y"}) ==
        "--verbose --config-file=b --configdir=y");
  CHECK(translated({kRestore, true}, {"--rewrite-database=a,b", "--rewrite-database=c,d", "--", "-m"}) ==
        "--rewrite-database=a,b --rewrite-database=c,d -- -m");
  CHECK(translated(mgmd, {"--init"}) == "unknown option '--init'");
  CHECK(translated(mgmd, {"--frob=1"}) == "unknown variable 'frob=1'");
  CHECK(translated(mgmd, {"-f"}) == "option '--config-file' requires an argument");
  CHECK(translated(mgmd, {"--ndb-nodeid=x"}) == "option '--ndb-nodeid' takes a number, not 'x'");
  const auto warned = Arguments::read(mgmd, Words{"--loose-frob", "--initial=yes"});
  CHECK(warned->warnings().size() == 2);
  CHECK(warned->words().empty());
}

TEST_CASE("a refused option passes while it asks for nothing") {
  CHECK(translated({kImport, true}, {"--ai-increment=1", "--input-type=csv"}).empty());
  CHECK(translated({kSelectAll, true}, {"--gci=0"}).empty());
  CHECK_THAT(translated({kImport, true}, {"--ai-increment=2"}), Contains("not supported"));
}

TEST_CASE("each name keeps its own meaning of a spelling that collides") {
  const NativeOptions native = [](const std::string& s) {
    return s == "--rejects" || s == "-c" ? Native::value : s == "--dry-run" ? Native::flag : Native::unknown;
  };
  const Dialect hyphenated{kImport, false, native};
  CHECK(translated(hyphenated, {"--rejects", "--a_b", "--frob", "-q"}) == "--rejects --a_b --frob -q");
  CHECK(translated(hyphenated, {"--dry_run", "--ndb-mgmd-host=a", "-c", "b", "--opbatch=9"}) == "--dry-run -c b");
  CHECK(translated(hyphenated, {"-c", "b", "--connect_string=a", "--dry-run", "--skip-dry-run"}) ==
        "--connectstring=a");
  CHECK(translated({kImport, true, native}, {"--rejects=3", "--dry-run"}) == "--max-rejects=3 --dry-run");
}

TEST_CASE("option files: groups, quotes, comments and includes") {
  const auto words = options_in({{"my.cnf",
                                  "\xef\xbb\xbf# comment\r\n[mysqld]\r\nport=1\r\n[ MySQL_Cluster ]\r\n; too\r\n"
                                  "a = x y  # why\r\n!include other\r\n!include missing\r\nb='#\\t\"' # \r\n"
                                  "!includedir d\r\n[ndbd]\r\ninitial\r\nc=C:\\dir\\s\r\nd="},
                                 {"other", "[ndbd]\nincluded\n[client]\nuser=u\n"},
                                 {"d/2.cnf", "[ndbd]\nsecond"},
                                 {"d/1.cnf", "[ndbd]\nfirst"},
                                 {"d/3.cnf.bak", "[ndbd]\nnever"}});
  REQUIRE(words.ok());
  CHECK(*words ==
        Words{"--a=x y", "--included", "--b=#\t\"", "--first", "--second", "--initial", "--c=C:\\dir ", "--d="});
}

TEST_CASE("option files: ?includedir reads a directory if it can, even before the first group") {
  const auto words = options_in({{"my.cnf", "?includedir none\n?includedir d\n[mysqld]\n?includedir e\n"},
                                 {"d/1.cnf", "[ndbd]\nfirst"},
                                 {"e/1.cnf", "[ndbd]\nsecond"}});
  REQUIRE(words.ok());
  CHECK(*words == Words{"--first", "--second"});
  CHECK_THAT(options_in({{"my.cnf", "?include x"}}).failure().text, Contains("or '?includedir DIRECTORY'"));
}

TEST_CASE("option files: a failure names the place or the limit") {
  const auto failure = [](const std::string& text) { return options_in({{"my.cnf", text}}).failure().text; };
  CHECK_THAT(options_in({}).failure().text, Contains("'my.cnf': this option file cannot be read"));
  CHECK_THAT(failure("\ninitial\n"), Contains("'my.cnf': line 2: an option needs a group"));
  CHECK_THAT(failure("[ndbd\n"), Contains("line 1: the name of the group"));
  CHECK_THAT(failure("[ndbd]\n=1"), Contains("line 2: the option has no name"));
  CHECK_THAT(failure("!includ x"), Contains("line 1: write '!include FILE'"));
  CHECK_THAT(failure("!includedir none"), Contains("line 1: no such directory"));
  CHECK_THAT(failure("!include my.cnf"), Contains("nested more than 10 deep"));
  CHECK_THAT(failure(std::string(kOptionBytesMax + 1, '\n')), Contains("more than 1048576 bytes"));
  std::string many;
  for (std::size_t i = 0; i < kOptionFilesMax; i++) many += "!include missing\n";
  CHECK_THAT(failure(many), Contains("more than 256 option files"));
}
