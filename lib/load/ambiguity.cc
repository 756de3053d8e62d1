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

bool looks_like_value(const TextField& f) {
  if (f.kind == TextField::Kind::null) return true;
  if (f.text.empty()) return false;
  if (f.text[0] >= '0' && f.text[0] <= '9') return true;
  const std::size_t at_sign = f.text.find('@', 1);
  const bool is_mail_address = at_sign != Bytes::npos && f.text.find('.', at_sign) != Bytes::npos;
  return is_mail_address || f.text.find("://") != Bytes::npos;
}

}  // namespace ndb::loading
