#include "load/mysql_charsets.h"

#include <map>

#include "base/converter.h"
#include "base/text.h"

namespace ndb::loading {

// tests/cli/import_charsets.bats compares every character with MariaDB's.
Charset charset_named(const std::string& name) {
  static const std::map<std::string, Charset> all{
      {"armscii8", {"ARMSCII-8", true, {}, U"\u0587\u058a\u055a"}},
      {"big5", {"BIG-5", false, {}, U"\u2027\ufe51\u00af\uff5e\u2295\u2299\u2215\ufe68\uffe5\uffe0\uffe1"}},
      {"cp1250", {"CP1250", true}},
      {"cp1251", {"CP1251", true}},
      {"cp1256", {"CP1256", true}},
      {"cp1257", {"CP1257", true}},
      {"cp850", {"CP850", true}},
      {"cp852", {"CP852", true}},
      {"cp866", {"IBM866", true, {}, U"\u2116\u00a4"}},
      {"dec8", {"DEC-MCS", true}},
      {"eucjpms", {"EUC-JP-MS"}},
      {"euckr", {"UHC"}},
      {"geostd8", {"GEORGIAN-PS", true, U"\u0080\u00fd"}},
      {"greek", {"ISO-8859-7", true, {}, U"\u2018\u2019"}},
      {"hebrew", {"ISO-8859-8", true, {}, U"\u00af"}},
      {"hp8", {"HP-ROMAN8", true}},
      {"koi8r", {"KOI8-R", true}},
      {"koi8u", {"KOI8-U", true, {}, U"\u2219"}},
      {"latin-1", {kMysqlLatin1, true}},
      {"latin1", {kMysqlLatin1, true}},
      {"latin2", {"ISO-8859-2", true}},
      {"latin5", {"ISO-8859-9", true}},
      {"latin7", {"ISO-8859-13", true}},
      {"macce", {"MAC-CENTRALEUROPE", true}},
      {"macroman", {"MACINTOSH", true, U"\u0394"}},
      {"sjis", {"CP932", false, U"\uff5e\u2225\uff0d\uffe0\uffe1\uffe2", U"\uff3c"}},
      {"tis620", {"TIS-620", true}},
      {"ujis", {"EUC-JP", false, {}, U"\uff3c\uff5e"}},
      {"win1252", {kMysqlLatin1, true}},
  };
  const auto known = all.find(lowered(name));
  return known == all.end() ? Charset{name} : known->second;
}

}  // namespace ndb::loading
