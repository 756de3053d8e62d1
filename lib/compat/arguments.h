// A command line as MySQL's programs read it, and its translation into the options of a hyphenated tool.
//
// `-` and `_` are the same in names. A flag takes =0, =1, on, off, true and false, and the prefixes --skip-, --disable-
// and --enable-. With --loose-, an unknown option only draws a warning. The last value of an option counts.
//
// Under NDB's name, the table (options.h) comes first, and the tool's own options fill the gaps. Under the hyphenated
// name, a word that the tool knows stays as it is, and so does one that nobody knows: the tool reports it.
#pragma once
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/errors.h"
#include "compat/options.h"

namespace ndb::compat {

enum class Native : std::uint8_t { unknown, flag, value };
using NativeOptions = std::function<Native(const std::string& spelling)>;  // "--dry-run", "-c"

struct Dialect {
  Program program = kOtherTool;
  bool ndb_name = false;
  NativeOptions native = [](const std::string&) { return Native::unknown; };
};

class Arguments {
 public:
  // A failure is one sentence about the first wrong word.
  static Result<Arguments> read(const Dialect& dialect, std::span<const std::string> words);
  // Adds the words of option files, which these arguments override. None takes the next word for its value.
  Failure add_defaults(const Dialect& dialect, std::span<const std::string> words);

  // By Option::key(), or by the name of one of the tool's own options.
  bool has(std::string_view key) const { return last(key) != nullptr; }
  bool flag(std::string_view key, bool otherwise = false) const;
  std::optional<std::string> value(std::string_view key) const;
  std::string text(std::string_view key, std::string_view otherwise = {}) const;
  std::int64_t number(std::string_view key, std::int64_t otherwise) const;
  std::vector<std::string> operands() const;
  const std::vector<std::string>& warnings() const { return warnings_; }

  // Replaces all that has this key by the tool's option of that name.
  void set(const std::string& key, std::optional<std::string> value = {});
  void remove(std::string_view key);
  void remove_operands();
  std::vector<std::string> words() const;  // for the hyphenated tool

 private:
  friend class ArgumentReader;
  struct Entry {
    enum class Kind : std::uint8_t { replaceable, kept, operand } kind = Kind::kept;
    std::string key{};
    std::optional<std::string> value{};
    bool on = true;
    std::vector<std::string> words{};
  };
  const Entry* last(std::string_view key) const;

  std::vector<Entry> entries_;
  std::vector<std::string> warnings_;
};

}  // namespace ndb::compat
