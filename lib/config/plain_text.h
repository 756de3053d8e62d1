// A configuration file as editors save it and as web pages spell it, turned into the text that the parsers read and the
// cluster stores. Every release can read the result, and its lines keep their numbers.
//
//  * A byte order mark goes, UTF-16 and UTF-32 become UTF-8, and every line ends with a line feed.
//  * Outside quotes and comments, non-breaking and other wide blanks become blanks, and invisible characters go.
//  * Typographic quotes around a value become plain ones.
//  * ';' begins a comment at the start of a line, and behind a blank unless the value is a list with semicolons.
#pragma once
#include <string>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb::config {

// Fails for damaged UTF-16 or UTF-32, and for a file that is not text; the sentence names the line.
Result<std::string> plain_text(Bytes file);

}  // namespace ndb::config
