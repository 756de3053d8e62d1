// Records that have two readings as a whole. A sentence names the options that decide; an empty one means no doubt.
#pragma once
#include <bitset>
#include <string>
#include <vector>

#include "load/input.h"

namespace ndb::loading {

// Whether backslashes are escapes and quotes are text, or the reverse, while the file has not shown it.
class SyntaxDoubt {
 public:
  explicit SyntaxDoubt(const Layout& layout) : layout_(layout), is_open_(!layout.sure_of_syntax) {}
  bool is_open() const { return is_open_; }
  // A record that has only one reading closes the doubt for those that follow.
  std::string about(const Record& r);
  std::string about_damaged(const Record& r) const;

 private:
  std::string about_tsv(const Record& r);
  std::string about_csv(const Record& r);

  const Layout& layout_;
  bool is_open_;
};

// Recognises the header of another export, in files that were joined.
class RepeatedHeader {
 public:
  enum class Match : std::uint8_t { none, same, reordered };
  void add_name(Bytes name);
  Match match(const Record& r) const {
    if (!first_bytes_[first_byte(r.fields[0].text)]) return Match::none;
    return compare(r);
  }

 private:
  static std::size_t first_byte(Bytes text) { return text.empty() ? 0 : static_cast<unsigned char>(text[0]); }
  Match compare(const Record& r) const;

  std::vector<std::string> names_;
  std::bitset<256> first_bytes_;  // that a header can begin with
};

// Whether no header would have this field of the first record. A name may begin with a digit, such as "2023" or "2nd
// name", so such a field is a value only if those below it are of its kind.
bool looks_like_value(const Record& first, std::size_t field, const Input& rest);

}  // namespace ndb::loading
