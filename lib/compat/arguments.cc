#include "compat/arguments.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "base/text.h"

namespace ndb::compat {
namespace {

std::optional<bool> truth_of(std::string_view word) {
  if (word == "1" || same_name(word, "on") || same_name(word, "true")) return true;
  if (word == "0" || same_name(word, "off") || same_name(word, "false")) return false;
  return std::nullopt;
}

Failure wrong_argument(std::string sentence) { return {Error::bad_definition, std::move(sentence)}; }

}  // namespace

class ArgumentReader {
 public:
  ArgumentReader(const Dialect& dialect, std::span<const std::string> words) : dialect_(dialect), rest_(words) {}

  Result<Arguments> read() {
    for (bool options_end = false; !rest_.empty();) {
      const std::string word = *take();
      if (options_end || word.size() < 2 || word[0] != '-') {
        result_.entries_.push_back({Kind::operand, "", word, true, {word}});
      } else if (word == "--") {
        options_end = true;
        keep(word);
      } else if (Failure f = word[1] == '-' ? read_long(word) : read_letters(word)) {
        return f;
      }
    }
    return std::move(result_);
  }

 private:
  using Kind = Arguments::Entry::Kind;
  using Value = std::optional<std::string>;

  Value take() {
    if (rest_.empty()) return std::nullopt;
    const std::string& word = rest_.front();
    rest_ = rest_.subspan(1);
    return word;
  }

  void keep(const std::string& word) { result_.entries_.push_back({.words = {word}}); }

  // One of the tool's own options. `twin`: the row of the table that is spelt like it, or null.
  void add_native(const std::string& spelling, Native native, Value value, const Option* twin) {
    Arguments::Entry e;
    e.key = twin != nullptr ? twin->key() : spelling.substr(spelling.find_first_not_of('-'));
    const bool is_long = spelling.starts_with("--");
    e.words = {value ? spelling + (is_long ? "=" : "") + *value : spelling};
    if (native == Native::value && !value && (value = take())) e.words.push_back(*value);
    if (native == Native::flag && value) e.on = truth_of(*value).value_or(true);
    if (native == Native::value) e.value = std::move(value);
    result_.entries_.push_back(std::move(e));
  }

  Failure read_long(const std::string& word) {
    const std::size_t equals = word.find('=');
    std::string name = word.substr(0, equals).substr(2);
    const Value value = equals == word.npos ? Value() : word.substr(equals + 1);
    if (const Native native = dialect_.native("--" + name); native != Native::unknown && !dialect_.ndb_name) {
      std::string hyphenated = name;
      std::ranges::replace(hyphenated, '_', '-');
      add_native("--" + name, native, value, find_option(dialect_.program, hyphenated));
      return {};
    }
    std::ranges::replace(name, '_', '-');
    const bool loose = name.starts_with("loose-");
    if (loose) name.erase(0, name.find('-') + 1);
    if (const auto done = read_named(name, value, std::nullopt)) return *done;
    for (const std::string_view prefix : {"skip-", "disable-", "enable-"}) {
      if (!name.starts_with(prefix)) continue;
      if (const auto done = read_named(name.substr(prefix.size()), value, prefix == "enable-")) return *done;
    }
    const std::string unknown = value ? "unknown variable '" + word.substr(2) + "'" : "unknown option '" + word + "'";
    if (loose)
      result_.warnings_.push_back(unknown);
    else if (dialect_.ndb_name)
      return wrong_argument(unknown);
    else
      keep(word);
    return {};
  }

  // `switched`: by a prefix. Nothing: there is no option of this name.
  std::optional<Failure> read_named(const std::string& name, Value value, std::optional<bool> switched) {
    const Option* option = find_option(dialect_.program, name);
    const Native native = option != nullptr || name.empty() ? Native::unknown : dialect_.native("--" + name);
    if (option == nullptr && native == Native::unknown) return std::nullopt;
    const bool is_flag = option != nullptr ? option->takes == Takes::nothing : native == Native::flag;
    if (!is_flag && !switched) {
      if (option == nullptr) return add_native("--" + name, native, value, nullptr), Failure{};
      return add(*option, value || option->takes == Takes::optional ? value : take(), true);
    }
    const std::optional<bool> truth = value ? truth_of(*value) : true;
    if (!truth) {
      result_.warnings_.push_back("option '--" + name +
                                  "' is ignored: its value is none of 0, 1, on, off, true, false");
      return Failure{};
    }
    const bool on = *truth == switched.value_or(true);
    const Value digit = is_flag ? Value() : on ? "1" : "0";
    if (option != nullptr) return add(*option, digit, on || !is_flag);
    return add({dialect_.program, name, 0, is_flag ? Takes::nothing : Takes::text, Effect::passed, {}, {}}, digit,
               on || !is_flag);
  }

  Failure read_letters(const std::string& word) {
    for (std::size_t i = 1; i < word.size(); i++) {
      const std::string spelling{'-', word[i]};
      const Option* option = find_option(dialect_.program, word[i]);
      const Native native = dialect_.native(spelling);
      const Value attached = i + 1 < word.size() ? word.substr(i + 1) : Value();
      if (native != Native::unknown && (option == nullptr || !dialect_.ndb_name)) {
        add_native(spelling, native, native == Native::value ? attached : Value(),
                   option != nullptr && option->effect == Effect::passed ? option : nullptr);
        if (native == Native::value) break;
      } else if (option == nullptr) {
        if (dialect_.ndb_name) return wrong_argument("unknown option '" + spelling + "'");
        keep("-" + word.substr(i));
        break;
      } else if (option->takes != Takes::nothing) {
        return add(*option, attached || option->takes == Takes::optional ? attached : take(), true);
      } else if (Failure f = add(*option, {}, true)) {
        return f;
      }
    }
    return {};
  }

  Failure add(const Option& option, const Value& value, bool on) {
    const std::string spelling = "--" + std::string(option.name);
    if (!value && option.takes != Takes::nothing && option.takes != Takes::optional)
      return wrong_argument("option '" + spelling + "' requires an argument");
    if (std::int64_t n = 0; option.takes == Takes::number && !parse_number(*value, &n))
      return wrong_argument("option '" + spelling + "' takes a number, not '" + *value + "'");
    if (option.effect == Effect::refused && on && (option.target.empty() || value != option.target))
      return wrong_argument("option '" + spelling + "' is not supported: " + std::string(option.note));
    const std::string key(option.key());
    if (option.target.starts_with('!')) on = !on;
    Arguments::Entry e{option.takes == Takes::texts ? Kind::kept : Kind::replaceable, key, value, on};
    if (option.effect == Effect::passed && on) e.words = {"--" + key + (value ? "=" + *value : "")};
    result_.entries_.push_back(std::move(e));
    return {};
  }

  const Dialect& dialect_;
  std::span<const std::string> rest_;
  Arguments result_;
};

Result<Arguments> Arguments::read(const Dialect& dialect, std::span<const std::string> words) {
  return ArgumentReader(dialect, words).read();
}

Failure Arguments::add_defaults(const Dialect& dialect, std::span<const std::string> words) {
  Arguments defaults;
  for (const std::string& word : words) {
    auto one = read(dialect, {&word, 1});
    if (!one) return one.failure();
    std::ranges::move(one->entries_, std::back_inserter(defaults.entries_));
    std::ranges::move(one->warnings_, std::back_inserter(defaults.warnings_));
  }
  entries_.insert(entries_.begin(), defaults.entries_.begin(), defaults.entries_.end());
  warnings_.insert(warnings_.begin(), defaults.warnings_.begin(), defaults.warnings_.end());
  return {};
}

const Arguments::Entry* Arguments::last(std::string_view key) const {
  const auto found = std::ranges::find(entries_.rbegin(), entries_.rend(), key, &Entry::key);
  return found == entries_.rend() ? nullptr : &*found;
}

bool Arguments::flag(std::string_view key, bool otherwise) const {
  const Entry* entry = last(key);
  return entry != nullptr ? entry->on : otherwise;
}

std::optional<std::string> Arguments::value(std::string_view key) const {
  const Entry* entry = last(key);
  return entry != nullptr ? entry->value : std::nullopt;
}

std::string Arguments::text(std::string_view key, std::string_view otherwise) const {
  return value(key).value_or(std::string(otherwise));
}

std::int64_t Arguments::number(std::string_view key, std::int64_t otherwise) const {
  std::int64_t n = 0;
  return parse_number(text(key), &n) ? n : otherwise;
}

std::vector<std::string> Arguments::operands() const {
  std::vector<std::string> all;
  for (const Entry& e : entries_) {
    if (e.kind == Entry::Kind::operand) all.push_back(e.words.front());
  }
  return all;
}

void Arguments::set(const std::string& key, std::optional<std::string> value) {
  const std::string word = "--" + key + (value ? "=" + *value : "");
  remove(key);
  entries_.insert(entries_.begin(), {Entry::Kind::kept, key, std::move(value), true, {word}});
}

void Arguments::remove(std::string_view key) {
  std::erase_if(entries_, [&](const Entry& e) { return e.key == key; });
}

void Arguments::remove_operands() {
  std::erase_if(entries_, [](const Entry& e) { return e.kind == Entry::Kind::operand; });
}

std::vector<std::string> Arguments::words() const {
  // Of the tool's own spellings, only a translated one displaces an earlier one: the tool judges repetitions itself.
  std::set<std::string> later, later_translated;
  std::vector<std::string> backwards;
  for (auto e = entries_.rbegin(); e != entries_.rend(); ++e) {
    const bool translated = e->kind == Entry::Kind::replaceable;
    if (!(translated ? later : later_translated).contains(e->key))
      backwards.insert(backwards.end(), e->words.rbegin(), e->words.rend());
    later.insert(e->key);
    if (translated) later_translated.insert(e->key);
  }
  return {backwards.rbegin(), backwards.rend()};
}

}  // namespace ndb::compat
