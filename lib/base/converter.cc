#include "base/converter.h"

#include <iconv.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>

namespace ndb {

std::optional<Converter> Converter::open(const std::string& encoding) {
  if (encoding.contains('/')) return {};  // //IGNORE would drop characters
  Converter converter;
  converter.is_mysql_latin1_ = encoding == kMysqlLatin1;
  iconv_t opened = ::iconv_open("UTF-8", converter.is_mysql_latin1_ ? "CP1252" : encoding.c_str());
  if (reinterpret_cast<std::intptr_t>(opened) == -1) return {};
  converter.iconv_ = {opened, ::iconv_close};
  return converter;
}

bool Converter::append(Bytes* text, std::string* out) {
  while (!text->empty()) {
    char piece[16384];
    char* from = const_cast<char*>(text->data());
    char* to = piece;
    // With more input than the piece has room for, iconv would convert a part of it twice.
    std::size_t left = std::min(text->size(), sizeof piece / 4), room = sizeof piece;
    const bool is_rest = left == text->size();
    const int error = ::iconv(iconv_.get(), &from, &left, &to, &room) == SIZE_MAX ? errno : 0;
    out->append(piece, to);
    text->remove_prefix(static_cast<std::size_t>(from - text->data()));
    if (error == EINVAL && is_rest) break;
    if (error != EILSEQ) continue;
    if (!is_mysql_latin1_) return false;
    *out += {'\xc2', text->front()};
    text->remove_prefix(1);
  }
  return true;
}

void Converter::finish(std::string* out) {
  char piece[16];
  char* to = piece;
  std::size_t room = sizeof piece;
  ::iconv(iconv_.get(), nullptr, nullptr, &to, &room);
  out->append(piece, to);
}

}  // namespace ndb
