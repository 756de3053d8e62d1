#include "load/ambiguity.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"

namespace ndb::loading {

namespace {

constexpr const char* kBackslashOfTsv =
    "a backslash may begin an escape or be text; give --dialect=ndb, mysql, mysql-batch or postgres for escapes, or "
    "--dialect=excel or --dialect=pandas for text";
constexpr const char* kQuoteOfTsv =
    "a quote may enclose a field or be text; give --dialect=excel or --dialect=pandas to remove such quotes, or "
    "--dialect=ndb, mysql, mysql-batch or postgres to keep them";
constexpr const char* kBackslashOfCsv =
    "two backslashes may stand for one; give --dialect=mysql if they do, or --dialect=ndb, excel or pandas if not";

// Its quote closes at its end, or it may close behind a tab or a line end.
bool may_be_enclosed(const TextField& f) {
  if (!f.text.starts_with('"')) return false;
  std::size_t at = f.text.find('"', 1);
  while (at != Bytes::npos && f.text.substr(at).starts_with("\"\"")) at = f.text.find('"', at + 2);
  return at == Bytes::npos || at + 1 == f.text.size();
}

// Behind a byte order mark, the reader has taken quotes for text.
std::string comparable_name(Bytes name) {
  if (name.starts_with(kByteOrderMark)) name.remove_prefix(kByteOrderMark.size());
  name = trim(name);
  if (name.size() > 1 && name.starts_with('"') && name.ends_with('"')) name = name.substr(1, name.size() - 2);
  return lowered(std::string(name));
}

constexpr Bytes kNumerals = "0123456789";

bool begins_with_digit(Bytes text) { return text.find_first_of(kNumerals) == 0; }

bool begins_with_year(Bytes text) {
  const Bytes number = text.substr(0, text.find_first_not_of(kNumerals));
  return number.size() == 4 && (number.starts_with("19") || number.starts_with("20"));
}

// "2nd name" and "5 km", but not "3.5", "1,x" or "9f86d081".
bool is_number_and_words(Bytes text) {
  const auto is_letter = [](char c) { return static_cast<unsigned char>(c) >= 0x80 || std::isalpha(c) != 0; };
  const auto letter = std::ranges::find_if(text, is_letter);
  if (letter == text.end() || Bytes(text.begin(), letter).ends_with(',')) return false;
  return Bytes(letter, text.end()).find_first_of(kNumerals) == Bytes::npos;
}

bool is_numbered_text(Bytes text) { return begins_with_digit(text) && is_number_and_words(text); }

struct Tally {
  std::size_t values = 0, alike = 0;
};

Tally tally_below(const Input& rest, std::size_t field, bool (*is_alike)(Bytes)) {
  Tally tally;
  rest.peek([&](const Record& r) {
    if (field >= r.fields.size() || r.fields[field].text.empty()) return;
    if (r.fields[field].kind == TextField::Kind::null) return;
    tally.values++;
    if (is_alike(r.fields[field].text)) tally.alike++;
  });
  return tally;
}

}  // namespace

std::string SyntaxDoubt::about(const Record& r) {
  if (!is_open_) return {};
  return layout_.format == InputFormat::tsv ? about_tsv(r) : about_csv(r);
}

std::string SyntaxDoubt::about_tsv(const Record& r) {
  if (std::ranges::count(r.fields, TextField::Kind::null, &TextField::kind) > 0) {
    is_open_ = false;
    return {};
  }
  if (r.raw.find('\\') != Bytes::npos) return kBackslashOfTsv;
  return std::ranges::any_of(r.fields, may_be_enclosed) ? kQuoteOfTsv : "";
}

std::string SyntaxDoubt::about_csv(const Record& r) {
  if (r.raw.find('\\') == Bytes::npos) return {};
  if (!has_outfile_escapes(r.raw, layout_.syntax.separator[0])) {
    is_open_ = false;
    return {};
  }
  return r.raw.find("\\\\") != Bytes::npos ? kBackslashOfCsv : "";
}

std::string SyntaxDoubt::about_damaged(const Record& r) const {
  const bool is_in_doubt = is_open_ && layout_.format == InputFormat::tsv && r.raw.find('\\') != Bytes::npos;
  return is_in_doubt ? kBackslashOfTsv : "";
}

void RepeatedHeader::add_name(Bytes name) {
  const std::string& added = names_.emplace_back(comparable_name(name));
  first_bytes_.set(first_byte(name)).set(first_byte(kByteOrderMark)).set(first_byte(added));
  first_bytes_.set(static_cast<unsigned char>(std::toupper(static_cast<int>(first_byte(added)))));
}

RepeatedHeader::Match RepeatedHeader::compare(const Record& r) const {
  if (r.fields.size() != names_.size()) return Match::none;
  std::vector<std::string> found;
  for (const TextField& f : r.fields) {
    std::string name = comparable_name(f.text);
    if (std::ranges::find(names_, name) == names_.end()) return Match::none;
    found.push_back(std::move(name));
  }
  if (found == names_) return Match::same;
  return std::ranges::is_permutation(found, names_) ? Match::reordered : Match::none;
}

bool looks_like_value(const Record& first, std::size_t field, const Input& rest) {
  const TextField& f = first.fields[field];
  if (f.kind == TextField::Kind::null) return true;
  if (f.text.empty()) return false;
  const std::size_t at_sign = f.text.find('@', 1);
  const bool is_mail_address = at_sign != Bytes::npos && f.text.find('.', at_sign) != Bytes::npos;
  if (is_mail_address || f.text.find("://") != Bytes::npos) return true;
  if (!begins_with_digit(f.text)) return false;
  if (begins_with_year(f.text)) {
    const Tally years = tally_below(rest, field, begins_with_year);
    return 2 * years.alike > years.values;
  }
  return !is_number_and_words(f.text) || tally_below(rest, field, is_numbered_text).alike > 0;
}

}  // namespace ndb::loading
