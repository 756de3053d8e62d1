// Names and texts on their way into MariaDB's statements, and from its answers to a terminal.
#pragma once
#include <string>
#include <string_view>

namespace ndb::connector {

std::string quote_name(std::string_view name);                             // `name`
std::string quote_name(std::string_view database, std::string_view name);  // `database`.`name`
// In hexadecimal digits, with the character set of information_schema.
std::string literal(std::string_view text);
// 'text', for statements that take no hexadecimal literal.
std::string quote_text(std::string_view text);

// The length of the `name` or 'text' at the front, with its quotes. 0: none begins there, or it is not closed.
std::size_t quoted_length(std::string_view sql);
// The inverse of quote_name(). REQUIRES: it has both quotes
std::string unquote_name(std::string_view quoted);

// Bytes that are not UTF-8 become \xff and the like.
std::string as_utf8(std::string_view bytes);
// So do line ends, and all other characters that are invisible or control a terminal: \n, \x1b, \u202e.
std::string printable(std::string_view bytes);

}  // namespace ndb::connector
