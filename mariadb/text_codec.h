// Text between a character set of MariaDB and the cluster's encoding, UTF-8.
//
// Some character sets have characters that Unicode lacks, or two codes for one of Unicode's. A character that would not
// come back as it was is stored as an *escape*: a private code point that contains its bytes
// (docs/internals/FORMATS.md).
#pragma once
#include "server.h"

#include "store/ascii.h"

namespace ndb::mariadb {

class TextCodec {
 public:
  enum class Escapes : std::uint8_t { no, yes, of_ascii };
  TextCodec(const CHARSET_INFO* charset, Escapes escapes);

  // Each replaces `text`, which may then view `scratch`. False: the other side has no such text.
  bool to_utf8(Bytes* text, std::string* scratch) const { return is_same(*text) || encode(text, scratch); }
  bool from_utf8(Bytes* text, std::string* scratch) const { return is_same(*text) || decode(text, scratch); }

 private:
  bool is_same(Bytes text) const { return verbatim_ || (ascii_based_ && store::has_seven_bits(text)); }
  std::optional<my_wc_t> take_character(Bytes* text, bool keeps_ascii_apart) const;
  std::optional<std::string> utf8_of(Bytes text, bool keeps_ascii_apart) const;
  bool encode(Bytes* text, std::string* scratch) const;
  bool decode(Bytes* text, std::string* scratch) const;

  const CHARSET_INFO* charset_;
  bool verbatim_, ascii_based_, escapes_, is_ascii_;
};

}  // namespace ndb::mariadb
