#include "cli/command_line.h"

#include <CLI/CLI.hpp>

#include <algorithm>

#include "base/text.h"
#include "cli/exit.h"
#include "cli/ndb_names.h"
#include "cli/output.h"
#include "cli/version.h"

namespace ndb::cli {
namespace {

// Names and values, without the notation of the parser.
class PlainFormatter final : public CLI::Formatter {
 public:
  PlainFormatter() {
    column_width(36);
    label("Positionals", "Arguments");
  }
  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    if (is_positional) return option->get_name(true);
    std::vector<std::string> names;
    for (const std::string& name : option->get_snames()) names.push_back("-" + name);
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
    const std::string meta = option->get_items_expected_max() == 0 ? "" : " " + option->get_type_name();
    return fmt::format("{}{}", fmt::join(names, ","), meta);
  }
  std::string make_option_opts(const CLI::Option*) const override { return {}; }
  std::string make_option_desc(const CLI::Option* option) const override {
    return option->get_description() + (option->get_required() && option->nonpositional() ? " (required)" : "");
  }
};

std::string refuse_empty(const std::string& value) { return value.empty() ? "it is empty" : ""; }

// The last word first. "--to=" becomes "--to" and an empty word: otherwise it would take the next word for its value,
// which may be --dry-run.
std::vector<std::string> words_to_parse(const std::vector<std::string>& given) {
  std::vector<std::string> words;
  for (const std::string& word : given) {
    const bool has_empty_value = word.starts_with("--") && word.find('=') == word.size() - 1;
    words.push_back(word.substr(0, word.size() - has_empty_value));
    if (has_empty_value) words.emplace_back();
  }
  std::ranges::reverse(words);
  return words;
}

std::string as_sentence(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  while (text.ends_with(' ') || text.ends_with('.')) text.pop_back();
  if (text.size() > 1 && text[1] >= 'a') text.replace(0, 1, lowered(text.substr(0, 1)));
  return text;
}

}  // namespace

CommandLine::CommandLine(Program program)
    : program_(std::move(program)),
      root_(std::make_unique<CLI::App>(program_.summary, program_.name)),
      app_(root_.get()) {
  app_->formatter(std::make_shared<PlainFormatter>());
  app_->set_help_flag();  // add_help() puts it last
}

CommandLine::CommandLine(const CommandLine& parent, CLI::App* subcommand, const char* example)
    : program_{.name = parent.program_.name, .summary{}, .examples = example}, app_(subcommand) {}

CommandLine::~CommandLine() = default;

CommandLine& CommandLine::subcommand(const char* name, const char* summary, const char* example) {
  app_->require_subcommand(0, 1);
  CLI::App* added = app_->add_subcommand(name, summary)->require_subcommand(0, 0);
  return subcommands_.emplace_back(*this, added, example);
}

void CommandLine::value(const char* names, Take take, const char* help, const char* meta, bool required) {
  CLI::Option* option = app_->add_option(names, CLI::callback_t{}, help)->required(required)->type_name(meta);
  option->check([take = std::move(take)](const std::string& given) { return take(given); });
}

void CommandLine::any_text(const char* names, std::string* value, const char* help, const char* meta) {
  app_->add_option(names, *value, help)->type_name(meta);
}

void CommandLine::text(const char* names, std::string* value, const char* help, const char* meta, bool required) {
  CLI::Option* option = app_->add_option(names, *value, help)->required(required)->type_name(meta);
  const auto may_be_empty = {"execute", "message", "fields", "rows"};
  if (std::ranges::none_of(may_be_empty, [&](const char* name) { return option->check_lname(name); }))
    option->check(refuse_empty);
}

void CommandLine::number(const char* names, std::uint64_t* value, const char* help, const char* meta, bool required) {
  app_->add_option(names, *value, help)->required(required)->type_name(meta)->check(refuse_empty);
}

void CommandLine::bounded(const char* names, std::function<void(std::int64_t)> set, const char* help, const char* meta,
                          std::int64_t least, std::int64_t most) {
  const auto take = [least, most, set = std::move(set)](const std::string& given) {
    std::int64_t number = 0;
    if (!parse_number(given, &number) || number < least || number > most)
      return fmt::format("'{}' is no number from {} to {}", given, least, most);
    set(number);
    return std::string();
  };
  value(names, take, help, meta);
}

void CommandLine::list(const char* names, std::vector<std::string>* values, const char* help, const char* meta,
                       bool required) {
  CLI::Option* option = app_->add_option(names, *values, help)->required(required)->type_name(meta);
  if (!option->check_lname("execute")) option->check(refuse_empty);
  if (option->nonpositional()) option->expected(1)->allow_extra_args(false);
  option->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

void CommandLine::choice(const char* names, std::string* value, const char* help, std::vector<std::string> words) {
  const auto check = [words](const std::string& given) {
    return std::ranges::contains(words, given) ? "" : fmt::format("'{}' is none of {}", given, fmt::join(words, ", "));
  };
  app_->add_option(names, *value, help)->type_name(fmt::to_string(fmt::join(words, "|")))->check(check);
}

void CommandLine::flag(const char* names, bool* value, const char* help) { app_->add_flag(names, *value, help); }

void CommandLine::action(const char* names, std::function<void()> act, const char* help) {
  app_->add_flag_callback(names, std::move(act), help)->disable_flag_override();
}

void CommandLine::let_last_value_win(bool wins) {
  app_->option_defaults()->multi_option_policy(wins ? CLI::MultiOptionPolicy::TakeLast : CLI::MultiOptionPolicy::Throw);
}

void CommandLine::hide(const char* name) { app_->get_option(name)->group(""); }
void CommandLine::take_from_environment(const char* name, const char* variable) {
  app_->get_option(name)->envname(variable);
}

void CommandLine::add_help() {
  if (app_->get_help_ptr() != nullptr) return;
  app_->set_help_flag("-h,--help", "print this help and exit");
  std::string footer = program_.notes.empty() ? "" : program_.notes + "\n\n";
  footer += program_.examples.contains('\n') ? "Examples:\n" : "Example:\n";
  for (const std::string_view line : split_words(program_.examples, "\n")) footer += fmt::format("  $ {}\n", line);
  app_->footer(fmt::format("{}\nSee {}({}).", footer, program_.name, program_.is_server ? 8 : 1));
  for (CommandLine& each : subcommands_) each.add_help();
  if (root_)
    app_->set_version_flag(program_.is_server ? "-V,--version" : "--version", "", "print the version and exit");
}

std::optional<int> CommandLine::translate_ndb_options(int* argc, char*** argv) {
  add_help();
  const CLI::App* named = nullptr;
  for (int i = *argc - 1; i > 0; i--) {
    for (const CommandLine& each : subcommands_) named = each.app_->get_name() == (*argv)[i] ? each.app_ : named;
  }
  const auto native = [&](const std::string& spelling) {
    const CLI::Option* option = named != nullptr ? named->get_option_no_throw(spelling) : nullptr;
    if (option == nullptr) option = app_->get_option_no_throw(spelling);
    if (option == nullptr) return compat::Native::unknown;
    return option->get_items_expected_max() == 0 ? compat::Native::flag : compat::Native::value;
  };
  const ToolSyntax syntax{program_.name, native, named != nullptr ? named->get_name() : ""};
  const std::optional<int> status = translate_arguments(syntax, argc, argv);
  // A server that restarts itself passes its translated arguments on, and must not read the option files again.
  app_->add_flag("--no-defaults")->group("");
  return status;
}

std::optional<int> CommandLine::parse_with_ndb_options(int* argc, char*** argv) {
  if (const auto status = translate_ndb_options(argc, argv)) return status;
  return parse({*argv + 1, *argv + *argc});
}

std::optional<int> CommandLine::parse(const std::vector<std::string>& words) try {
  add_help();
  app_->parse(words_to_parse(words));
  return std::nullopt;
} catch (const CLI::CallForVersion&) {
  print_line(fmt::format("{} {}", program_.name, kToolVersion));
  return kExitDone;
} catch (const CLI::Success&) {
  print(chosen().app_->help(&chosen() == this ? "" : program_.name));
  return kExitDone;
} catch (const CLI::ExtrasError&) {
  return refuse_surplus();
} catch (const CLI::ParseError& error) {
  return refuse(as_sentence(error.what()));
}

bool CommandLine::is_given(const char* name) const { return app_->count(name) > 0; }

const CommandLine& CommandLine::chosen() const {
  const auto found = std::ranges::find_if(subcommands_, [](const CommandLine& each) { return each.app_->parsed(); });
  return found == subcommands_.end() ? *this : *found;
}

std::string CommandLine::command() const {
  const std::string name = root_ && ndb_name() != nullptr ? std::string(ndb_name()->name) : program_.name;
  return root_ ? name : name + " " + app_->get_name();
}

int CommandLine::refuse(const std::string& why) const {
  return report_refusal(command(), fmt::format("{}; see '{} --help'", why, chosen().command()), kExitUsage);
}

// For the words that users type first; all others lead to the help.
std::string CommandLine::advice_on(const std::string& word) const {
  if (word == "--json" && chosen().app_->get_option_no_throw("--format") != nullptr) return "use --format=json";
  if (word == "reload" && program_.name == "ndb-config") return "use 'ndb-config apply FILE'";
  std::vector<std::string> verbs;
  for (const CommandLine& each : chosen().subcommands_) {
    const bool has_it = word.starts_with("--") && each.app_->get_option_no_throw(word.substr(0, word.find('=')));
    if (has_it) verbs.push_back(each.app_->get_name());
  }
  if (!verbs.empty()) return fmt::format("it follows a subcommand ({})", fmt::join(verbs, ", "));
  return fmt::format("see '{} --help'", chosen().command());
}

int CommandLine::refuse_surplus() const {
  const std::vector<std::string> surplus = app_->remaining(true);
  const std::string word = surplus.empty() ? "" : surplus.front();
  const bool has_option = std::ranges::any_of(surplus, [](const std::string& each) { return each.starts_with('-'); });
  const bool is_verb = !chosen().subcommands_.empty() && !word.starts_with('-');
  const char* what = is_verb ? "not a subcommand" : "not known here";
  return report_refusal(command(), fmt::format("'{}' is {}; {}", word, what, advice_on(word)),
                        has_option ? kExitUsage : program_.stray_status);
}

}  // namespace ndb::cli
