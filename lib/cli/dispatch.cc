#include "cli/dispatch.h"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>

#include "cli/ndb_names.h"
#include "cli/security_options.h"
#include "cli/version.h"
#include "cli/words.h"

namespace ndb::cli {
namespace {

// An empty value is most likely an unset variable of a script. Taking it for no value would widen the command.
std::string refuse_empty(const std::string& value) { return value.empty() ? "it is empty" : ""; }

class AppOptions final : public Options {
 public:
  explicit AppOptions(CLI::App& app) : app_(app) {}
  void flag(const char* names, bool* value, const char* help) override { app_.add_flag(names, *value, help); }
  void text(const char* names, std::string* value, const char* help, const char* meta, bool required) override {
    CLI::Option* o = app_.add_option(names, *value, help)->required(required)->type_name(type_of(names, meta));
    const auto may_be_empty = {"execute", "message", "fields", "rows"};
    if (std::ranges::none_of(may_be_empty, [&](const char* name) { return o->check_lname(name); }))
      o->check(refuse_empty);
  }
  void number(const char* names, std::uint64_t* value, const char* help, const char* meta, bool required) override {
    app_.add_option(names, *value, help)->required(required)->type_name(type_of(names, meta))->check(refuse_empty);
  }
  void list(const char* names, std::vector<std::string>* values, const char* help, const char* meta,
            bool required) override {
    CLI::Option* o = app_.add_option(names, *values, help)->required(required)->type_name(type_of(names, meta));
    if (!o->check_lname("execute")) o->check(refuse_empty);
    if (names[0] == '-') o->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)->allow_extra_args(false);
  }
  void choice(const char* names, std::string* value, const char* help, std::vector<std::string> words) override {
    std::string meta;
    for (const std::string& w : words) meta += (meta.empty() ? "" : "|") + w;
    app_.add_option(names, *value, help)->type_name(meta)->check([words](const std::string& v) {
      for (const std::string& w : words) {
        if (w == v) return std::string();
      }
      std::string all;
      for (const std::string& w : words) all += (all.empty() ? "" : ", ") + w;
      return "'" + v + "' is none of " + all;
    });
  }

 private:
  static std::string type_of(const char* names, const char* meta) { return names[0] == '-' ? meta : ""; }
  CLI::App& app_;
};

void declare_common(CLI::App& app, Tool& tool, std::vector<std::string> formats) {
  AppOptions o(app);
  o.text("-c,--connectstring,--ndb-connectstring", &tool.connectstring,
         "management servers: host[:port][,host[:port]...]", "STRING", false);
  declare_search_path(app);
  o.choice("--format", &tool.format_word, "output format", std::move(formats));
  app.get_formatter()->column_width(36);
  app.set_help_flag("-h,--help", "print this help and exit");
}

// The words that users type first. Empty: only the help can tell them more.
std::string advice_on(const CLI::App& app, const CLI::App& wanted, const std::string& word) {
  if (word == "--json") return "use --format=json";
  if (word == "reload" && app.get_name() == "ndb-config") return "use 'ndb-config apply FILE'";
  if (&wanted != &app || !word.starts_with("--")) return {};
  const std::string option = word.substr(0, word.find('='));
  std::string verbs;
  for (const CLI::App* sub : app.get_subcommands({})) {
    if (sub->get_option_no_throw(option) != nullptr) verbs += (verbs.empty() ? "" : ", ") + sub->get_name();
  }
  return verbs.empty() ? "" : "it follows a subcommand (" + verbs + ")";
}

// `argv`: of the process, which take the place of `words`; or null.
int parse_and_run(CLI::App& app, Tool& tool, std::span<const Subcommand> table, std::vector<std::string> words,
                  int argc = 0, char** argv = nullptr) {
  declare_common(app, tool, table.front().make()->formats());
  bool version = false;
  app.add_flag("--version", version, "print the version and exit");
  std::vector<std::pair<CLI::App*, std::unique_ptr<Command>>> commands;
  bool alone = false;
  for (const Subcommand& s : table) {
    CLI::App* sub = *s.name == '\0' ? &app : app.add_subcommand(s.name, s.summary);
    alone |= sub == &app;
    auto command = s.make();
    if (sub != &app) declare_common(*sub, tool, command->formats());
    AppOptions options(*sub);
    command->declare(options);
    commands.emplace_back(sub, std::move(command));
  }
  app.require_subcommand(0, 1);
  if (argv != nullptr) {
    if (const auto status = adapt_arguments(app, &argc, &argv)) return *status;
    words.assign(argv + 1, argv + argc);
  }
  CLI::App* wanted = &app;
  try {
    app.parse(words_to_parse(words));
    if (!app.get_subcommands().empty()) wanted = app.get_subcommands().front();
    if (version) {
      print_line(tool.name() + " " + std::string(kToolVersion));
      return kExitDone;
    }
    if (wanted == &app && !alone) throw CLI::RequiredError("a subcommand");
  } catch (const CLI::Success&) {
    for (CLI::App* s : app.get_subcommands()) wanted = s;
    print(wanted->help(wanted == &app ? "" : tool.name()));
    return kExitDone;
  } catch (const CLI::ExtrasError&) {
    for (CLI::App* s : app.get_subcommands()) wanted = s;
    const std::vector<std::string> extra = app.remaining(true);
    const std::string word = extra.empty() ? "" : extra.front();
    const bool verb = wanted == &app && !word.starts_with('-') && table.size() > 1;
    std::string advice = advice_on(app, *wanted, word);
    if (advice.empty()) advice = "see '" + tool.name() + (wanted == &app ? "" : " " + wanted->get_name()) + " --help'";
    return tool.usage("'" + word + "' is " + (verb ? "not a subcommand" : "not known here") + "; " + advice);
  } catch (const CLI::ParseError& e) {
    for (CLI::App* s : app.get_subcommands()) wanted = s;
    const std::string verb = wanted == &app ? "" : " " + wanted->get_name();
    return tool.usage(usage_sentence(e.what()) + "; see '" + tool.name() + verb + " --help'");
  }
  for (auto& [sub, command] : commands) {
    if (sub != wanted) continue;
    tool.on_interrupt("earlier requests continue");
    return argv != nullptr ? ndb_status(command->run(tool)) : command->run(tool);
  }
  return kExitUsage;
}

}  // namespace

int dispatch_words(Tool& tool, const char* name, const char* summary, std::span<const Subcommand> table,
                   std::vector<std::string> words) {
  CLI::App app{summary, name};
  return parse_and_run(app, tool, table, std::move(words));
}

int tool_main(const char* name, const char* summary, std::span<const Subcommand> table, int argc, char** argv) {
  begin_output(argc, argv);
  const compat::ProgramName* link = compat::find_program(argv[0]);
  Tool tool(link != nullptr ? std::string(link->name) : name);
  CLI::App app{summary, name};
  return end_output(tool.name(), parse_and_run(app, tool, table, {}, argc, argv));
}

}  // namespace ndb::cli
