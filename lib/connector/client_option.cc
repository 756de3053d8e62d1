#include "connector/client_option.h"

#include <algorithm>
#include <limits>
#include <map>

#include "base/text.h"

namespace ndb::connector {
namespace {

enum class Takes { text, number, truth, password, unused_text, unused_switch };

struct KnownOption {
  std::string_view name;
  Takes takes;
};

std::vector<KnownOption> list_known_options() {
  constexpr std::pair<Takes, std::string_view> kNames[] = {
      {Takes::text,
       "default-auth defaults-extra-file defaults-file defaults-group-suffix host init-command plugin-dir protocol "
       "server-public-key-path socket ssl-ca ssl-capath ssl-cert ssl-cipher ssl-crl ssl-crlpath ssl-fp ssl-fplist "
       "ssl-key ssl-passphrase tls-version user"},
      {Takes::number, "connect-timeout port"},
      {Takes::truth, "compress no-defaults ssl ssl-verify-server-cert"},
      {Takes::password, "password"},
      {Takes::unused_text,
       "character-sets-dir database default-character-set delimiter max-allowed-packet max-join-size net-buffer-length "
       "prompt quick-max-column-width select-limit server-arg tee"},
      {Takes::unused_switch,
       "abort-source-on-error auto-rehash auto-vertical-output batch binary-as-hex binary-mode column-names "
       "column-type-info comments connect-expired-password debug debug-check debug-info enable-cleartext-plugin force "
       "html i-am-a-dummy ignore-spaces line-numbers local-infile named-commands no-auto-rehash no-beep one-database "
       "pager print-query-on-error progress-reports quick raw reconnect safe-updates sandbox secure-auth show-warnings "
       "sigint-ignore silent table unbuffered verbose vertical wait xml"}};
  std::vector<KnownOption> options;
  for (const auto& [takes, names] : kNames) {
    for (const std::string_view name : split_words(names)) options.push_back({name, takes});
  }
  return options;
}

// By its name, or by a beginning that no other name has.
std::optional<KnownOption> find_known(std::string_view name) {
  static const std::vector<KnownOption> options = list_known_options();
  if (const auto exact = std::ranges::find(options, name, &KnownOption::name); exact != options.end()) return *exact;
  const auto begins_so = [&](const KnownOption& option) { return option.name.starts_with(name); };
  if (std::ranges::count_if(options, begins_so) != 1) return std::nullopt;
  return *std::ranges::find_if(options, begins_so);
}

struct Spelling {
  std::optional<KnownOption> option;
  bool is_loose = false;
  bool is_negated = false;
};

bool remove_prefix(std::string_view* name, std::string_view prefix) {
  if (!name->starts_with(prefix)) return false;
  name->remove_prefix(prefix.size());
  return true;
}

Spelling spelling_of(const std::string& word) {
  std::string dashed = word.substr(2, word.find('=') - 2);
  std::ranges::replace(dashed, '_', '-');
  std::string_view name = dashed;
  Spelling spelling;
  spelling.is_loose = remove_prefix(&name, "loose-");
  if (!find_known(name)) {
    spelling.is_negated = remove_prefix(&name, "skip-") || remove_prefix(&name, "disable-");
    remove_prefix(&name, "enable-");
  }
  spelling.option = find_known(name);
  return spelling;
}

bool needs_value(const Spelling& spelling) {
  if (!spelling.option || spelling.is_negated) return false;
  const Takes takes = spelling.option->takes;
  return takes == Takes::text || takes == Takes::number || takes == Takes::unused_text;
}

Failure bad_option(std::string_view name, std::string_view trouble) {
  return {Error::bad_definition, fmt::format("the client option '{}' {}", name, trouble)};
}

Result<ClientOption> switch_option(const std::string& name, const std::string& value, bool is_negated) {
  const bool is_on = value == "1" || value == "on" || value == "true";
  const bool is_off = value == "0" || value == "off" || value == "false";
  if (!is_on && !is_off) return bad_option(name, "must be ON or OFF");
  return ClientOption{name, is_on != is_negated ? "1" : "0"};
}

bool is_small_number(std::string_view text) {
  std::int64_t number = 0;
  return parse_number(text, &number) && number >= 0 && number <= std::numeric_limits<int>::max();
}

// "-Cuname" is "--compress --user=name". A letter that still lacks its value becomes "--user".
Result<std::vector<std::string>> spell_out(std::string_view letters) {
  static const std::map<char, std::string> with_value = {{'D', "--database"}, {'P', "--port"},     {'S', "--socket"},
                                                         {'h', "--host"},     {'p', "--password"}, {'u', "--user"}};
  constexpr std::string_view kUnusedLetters = "ABEGHLNTUXbcfinoqrstvw";
  std::vector<std::string> words;
  for (; !letters.empty(); letters.remove_prefix(1)) {
    const char letter = letters[0];
    if (const auto found = with_value.find(letter); found != with_value.end()) {
      words.push_back(letters.size() == 1 ? found->second : fmt::format("{}={}", found->second, letters.substr(1)));
      break;
    }
    if (letter == 'C')
      words.emplace_back("--compress");
    else if (!kUnusedLetters.contains(letter))
      return bad_option(fmt::format("-{}", letter), "is not known");
  }
  return words;
}

}  // namespace

Result<ClientOption> parse_client_option(const std::string& word) {
  const std::size_t equals = word.find('=');
  const Spelling spelling = spelling_of(word);
  if (!spelling.option) {
    if (spelling.is_loose) return ClientOption{};
    return bad_option(word.substr(0, equals), "is not known");
  }
  const Takes takes = spelling.option->takes;
  if (takes == Takes::unused_text || takes == Takes::unused_switch) return ClientOption{};
  ClientOption option{std::string(spelling.option->name), std::nullopt};
  if (equals != word.npos) option.value = word.substr(equals + 1);
  if (takes == Takes::truth)
    return switch_option(option.name, lowered(option.value.value_or("1")), spelling.is_negated);
  if (takes == Takes::password) return spelling.is_negated ? ClientOption{option.name, ""} : option;
  if (!option.value || spelling.is_negated) return bad_option(option.name, "needs a value");
  if (takes == Takes::number && !is_small_number(*option.value)) return bad_option(option.name, "needs a number");
  if (option.name == "protocol" && !same_name(*option.value, "tcp") && !same_name(*option.value, "socket"))
    return bad_option(option.name, "must be TCP or SOCKET");
  return option;
}

Result<std::vector<std::string>> long_options(const std::vector<std::string>& words) {
  std::vector<std::string> options;
  bool awaits_value = false;
  for (const std::string& word : words) {
    if (std::exchange(awaits_value, false)) {
      options.back() += "=" + word;
      continue;
    }
    if (word.starts_with("--")) {
      options.push_back(word);
    } else if (word.starts_with('-')) {
      const auto spelled = spell_out(std::string_view(word).substr(1));
      if (!spelled) return spelled.failure();
      options.insert(options.end(), spelled->begin(), spelled->end());
    } else {
      options.push_back("--database=" + word);
    }
    if (!options.empty() && !options.back().contains('=')) awaits_value = needs_value(spelling_of(options.back()));
  }
  return options;
}

}  // namespace ndb::connector
