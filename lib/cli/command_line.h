// The options of a program or of a subcommand, their help, and the reading of a command line. command_line.cc is the
// one file that includes CLI11, which is slow to compile.
#pragma once
#include <concepts>
#include <functional>
#include <list>
#include <optional>

#include "cli/options.h"

namespace CLI {
class App;
}

namespace ndb::cli {

struct Program {
  std::string name;
  std::string summary;
  std::string examples;  // whole commands, one a line
  std::string notes{};   // below the options
  bool is_server = false;
  int stray_status = 2;  // the exit status for a surplus word that is no option
};

class CommandLine final : public Options {
 public:
  // Takes the value of an option. The answer says why it is refused, or is empty.
  using Take = std::function<std::string(const std::string&)>;

  explicit CommandLine(Program program);
  CommandLine(const CommandLine& parent, CLI::App* subcommand, const char* example);  // for subcommand()
  ~CommandLine() override;

  CommandLine& subcommand(const char* name, const char* summary, const char* example);

  // These refuse an empty value, which is most likely an unset variable of a script.
  void text(const char* names, std::string* value, const char* help, const char* meta, bool required = false) override;
  void number(const char* names, std::uint64_t* value, const char* help, const char* meta = "N",
              bool required = false) override;
  void list(const char* names, std::vector<std::string>* values, const char* help, const char* meta,
            bool required = false) override;
  void choice(const char* names, std::string* value, const char* help, std::vector<std::string> words) override;
  template <std::integral T>
  void number_between(const char* names, T* value, const char* help, const char* meta, std::int64_t least,
                      std::int64_t most) {
    bounded(
        names, [value](std::int64_t number) { *value = static_cast<T>(number); }, help, meta, least, most);
  }

  void flag(const char* names, bool* value, const char* help) override;         // a name behind "!" turns it off
  void action(const char* names, std::function<void()> act, const char* help);  // a flag that takes no "=VALUE"
  void any_text(const char* names, std::string* value, const char* help, const char* meta);  // it may be empty
  void value(const char* names, Take take, const char* help, const char* meta, bool required = false);

  void let_last_value_win(bool wins = true);  // of the options that follow; a repetition is otherwise refused
  void hide(const char* name);
  void take_from_environment(const char* name, const char* variable);

  // Each returns an exit status if the program has printed its help or its version, or has refused a word.
  // This one also reads option files and NDB's options, and replaces the arguments by them (cli/ndb_names.h).
  std::optional<int> parse_with_ndb_options(int* argc, char*** argv);
  std::optional<int> translate_ndb_options(int* argc, char*** argv);  // its first half
  std::optional<int> parse(const std::vector<std::string>& words);

  bool is_given(const char* name) const;
  const CommandLine& chosen() const;         // the subcommand, or else this
  int refuse(const std::string& why) const;  // prints it, and where the help is; the answer is the exit status

 private:
  void bounded(const char* names, std::function<void(std::int64_t)> set, const char* help, const char* meta,
               std::int64_t least, std::int64_t most);
  void add_help();
  std::string command() const;  // "ndb-mgm wait"
  std::string advice_on(const std::string& word) const;
  int refuse_surplus() const;

  Program program_;
  std::unique_ptr<CLI::App> root_;  // null in a subcommand
  CLI::App* app_;
  std::list<CommandLine> subcommands_;
};

}  // namespace ndb::cli
