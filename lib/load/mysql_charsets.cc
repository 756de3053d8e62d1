#include "load/mysql_charsets.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::loading {
namespace {

// Consecutive codes for consecutive characters.
struct CodeRun {
  std::uint32_t code;
  char32_t character;
  std::uint32_t count = 1;
};

struct KnownCharset {
  const char* iconv_name;
  Charset::Width width = Charset::Width::one_byte;
  std::vector<CodeRun> always{}, only_from_mysql{};
};

// The last ten rows of both planes are for private use.
std::vector<CodeRun> private_rows_of_ujis() {
  constexpr std::uint32_t kRows = 10, kCells = 94;
  std::vector<CodeRun> runs;
  for (std::uint32_t row = 0; row < 2 * kRows; row++)
    runs.push_back({(row < kRows ? 0xf5a1 : 0x8ff5a1) + (row % kRows << 8), 0xe000 + row * kCells, kCells});
  return runs;
}

std::vector<CodeRun> letters_from(std::uint32_t code, std::u32string_view letters) {
  std::vector<CodeRun> runs;
  for (const char32_t letter : letters) runs.push_back({code++, letter});
  return runs;
}

// tests/cli/import_charsets.bats compares every character with MariaDB's.
const std::map<std::string, KnownCharset>& known_charsets() {
  using enum Charset::Width;
  static const std::vector<CodeRun> big5{
      {0xa145, 0x2022},     {0xa14e, 0xff64},     {0xa1c2, 0x203e},    {0xa1e3, 0x223c},     {0xa1f2, 0x2641},
      {0xa1f3, 0x2609},     {0xa241, 0xff0f},     {0xa242, 0xff3c},    {0xa244, 0xa5},       {0xa246, 0xa2, 2},
      {0xc6a1, 0x30fe},     {0xc6a2, 0x309d, 2},  {0xc6a4, 0x3005},    {0xc6a5, 0x3041, 83}, {0xc6f8, 0x30a1, 7},
      {0xc740, 0x30a8, 63}, {0xc7a1, 0x30e7, 16}, {0xc7b1, 0x414, 2},  {0xc7b3, 0x401},      {0xc7b4, 0x416, 7},
      {0xc7bb, 0x423, 19},  {0xc7ce, 0x451},      {0xc7cf, 0x436, 26}, {0xc7e9, 0x2460, 10}, {0xc7f3, 0x2474, 10}};
  static const std::map<std::string, KnownCharset> all{
      {"armscii8",
       {"ARMSCII-8", one_byte, {{0xa1, 0x2741}, {0xff, '\''}}, {{0xa2, 0xa7}, {0xad, 0x55f}, {0xfe, 0x2019}}}},
      {"big5", {"BIG5", two_bytes, {}, big5}},
      {"cp1250", {"CP1250"}},
      {"cp1251", {"CP1251"}},
      {"cp1256", {"CP1256"}},
      {"cp1257", {"CP1257"}},
      {"cp850", {"CP850"}},
      {"cp852", {"CP852"}},
      {"cp866", {"CP866", one_byte, {}, {{0xfc, 0x207f}, {0xfd, 0xb2}}}},
      {"dec8", {"DEC-MCS", one_byte, {{0xa0, 0xa0}}}},
      {"eucjpms", {"EUC-JP-MS", euc_jp}},
      {"euckr", {"UHC", two_bytes, {{0xa2e8, 0x327e}}}},
      {"geostd8", {"GEORGIAN-PS", one_byte, {{0x80, 0x20ac}, {0xfd, 0x2116}}}},
      {"greek", {"ISO-8859-7", one_byte, {}, {{0xa1, 0x2bd}, {0xa2, 0x2bc}}}},
      {"hebrew", {"ISO-8859-8", one_byte, {}, {{0xaf, 0x203e}}}},
      {"hp8", {"HP-ROMAN8"}},
      {"keybcs2", {"CP437", one_byte, letters_from(0x80, U"ČüéďäĎŤčěĚĹÍľĺÄÁÉžŽôöÓůÚýÖÜŠĽÝŘťáíóúňŇŮÔšřŕŔ")}},
      {"koi8r", {"KOI8-R"}},
      {"koi8u", {"KOI8-U", one_byte, {}, {{0x95, 0x2022}}}},
      {"latin1", {"CP1252", one_byte, {{0x81, 0x81}, {0x8d, 0x8d}, {0x8f, 0x8f, 2}, {0x9d, 0x9d}}}},
      {"latin2", {"ISO-8859-2"}},
      {"latin5", {"ISO-8859-9"}},
      {"latin7", {"ISO-8859-13"}},
      {"macce", {"MAC-CENTRALEUROPE"}},
      {"macroman", {"MACINTOSH", one_byte, {{0xc6, 0x2206}, {0xf0, 0xf8ff}}}},
      {"sjis", {"SJIS", shift_jis, {{'\\', '\\'}, {'~', '~'}}, {{0x815f, '\\'}}}},
      {"tis620", {"TIS-620", one_byte, {{0x80, 0x80, 32}}}},
      {"ujis", {"EUC-JP", euc_jp, private_rows_of_ujis(), {{0xa1c0, '\\'}, {0x8fa2b7, '~'}}}},
  };
  return all;
}

}  // namespace

Charset::Charset(const std::string& name, bool written_by_mysql) : iconv_name_(name) {
  const bool western = same_name(name, "latin-1") || same_name(name, "win1252");
  const auto known = known_charsets().find(western ? "latin1" : lowered(name));
  if (known == known_charsets().end()) return;
  iconv_name_ = known->second.iconv_name;
  width_ = known->second.width;
  const auto add = [&](const CodeRun& run) {
    for (std::uint32_t code = run.code; code < run.code + run.count; code++) {
      exceptions_[code] = run.character + (code - run.code);
      begins_exception_[code >> (code > 0xffff ? 16 : code > 0xff ? 8 : 0)] = true;
    }
  };
  std::ranges::for_each(known->second.always, add);
  if (written_by_mysql) std::ranges::for_each(known->second.only_from_mysql, add);
}

std::size_t Charset::bytes_of(unsigned char first) const {
  if (first <= 0x80 || width_ == Width::one_byte) return 1;
  if (width_ == Width::shift_jis) return first >= 0xa0 && first < 0xe0 ? 1 : 2;
  if (width_ == Width::euc_jp && first < 0xa0) return first == 0x8f ? 3 : first == 0x8e ? 2 : 1;
  return 2;
}

std::optional<Charset::Exception> Charset::find_exception(Bytes text) const {
  for (std::size_t at = 0, bytes = 0; at < text.size() && !exceptions_.empty(); at += bytes) {
    const auto first = static_cast<unsigned char>(text[at]);
    bytes = bytes_of(first);
    if (!begins_exception_[first] || at + bytes > text.size()) continue;
    std::uint32_t code = 0;
    for (const char byte : text.substr(at, bytes)) code = code << 8 | static_cast<unsigned char>(byte);
    if (const auto found = exceptions_.find(code); found != exceptions_.end())
      return Exception{at, bytes, found->second};
  }
  return std::nullopt;
}

}  // namespace ndb::loading
