// Any text as an option file that every include leads back to, and its lines as a command line: no crash, no endless
// include, and a translation that the table has produced translates to itself.
#include <cstdint>

#include "base/check.h"
#include "base/text.h"
#include "compat/arguments.h"
#include "compat/option_file.h"

namespace {

struct OneText final : ndb::compat::OptionSource {
  std::string text;
  ndb::Result<std::optional<std::string>> read(const std::string&) override { return std::optional(text); }
  ndb::Result<std::vector<std::string>> list(const std::string&) override {
    return std::vector<std::string>{"a.cnf", "b.cnf", "c.txt"};
  }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ndb;
  using namespace ndb::compat;
  OneText source;
  source.text.assign(reinterpret_cast<const char*>(data), size);
  OptionFiles files(source, {"mysql_cluster", "a"});
  (void)files.read("my.cnf", true);
  for (const std::string& word : files.words()) NDB_CHECK(word.starts_with("--") && word.size() > 2);

  std::vector<std::string> lines;
  for (const std::string_view line : split_words(source.text, "\n")) lines.emplace_back(line);
  for (const ProgramName& name : program_names()) {
    if (const auto hyphenated = Arguments::read({name.program, false}, lines)) (void)hyphenated->words();
  }
  // A data node that restarts itself reads its own translation.
  const Dialect ndbd{kNdbd, true};
  if (const auto first = Arguments::read(ndbd, lines)) {
    const auto second = Arguments::read(ndbd, first->words());
    NDB_CHECK(second.ok() && second->words() == first->words());
  }
  return 0;
}
