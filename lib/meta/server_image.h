// MariaDB's own definitions of a table, as the catalog keeps them in meta::Table::server_image
// (docs/internals/FORMATS.md).
//
// An image has what the catalog cannot say, such as display widths and expressions. It is stored with a signature of
// the definition that it belongs to, so any other definition makes it obsolete. The entries follow each other:
//
//   u8 1 if the engine's name is NDB, 16 bytes signature, 16 bytes version, u32 size, u32 and bytes: zlib
//
// An entry with the signature 0 holds, as text, the first thing that only the image knows, or nothing.
//
// An entry whose signature has bytes of 3 says how the table was copied from another one (binlog/copies.h).
//
// A last entry may hold the comments of the indexes, whichever front end has defined them. Its first byte and the bytes
// of its signature are 2, and it has a text for each name and comment. Programs that do not know it pass over it.
// The declared order of the columns may precede it, with the first byte 2 and a signature of 4s (meta/declared.h).
#pragma once
#include <map>

#include "meta/table.h"

namespace ndb::schema {

inline constexpr std::size_t kImageVersionBytes = 16;
inline constexpr std::string_view kSequenceStateColumn = "$next";  // of a sequence; MariaDB does not see it
inline constexpr std::string_view kDigestPrefix = "$digest ";      // of further such columns (mariadb/digest.h)
inline bool is_digest(const meta::Column& c) { return c.name.starts_with(kDigestPrefix); }
// Two results of server_knowledge() that a plain MariaDB can be told without the image.
inline constexpr std::string_view kFullTextKnowledge = "how to keep its full-text index";
inline constexpr std::string_view kSequenceKnowledge = "that it is a sequence";

struct ImageEntry {
  bool short_name = false;
  Bytes signature{}, version{};
  std::uint32_t size = 0;
  Bytes packed{};
};
void append(Writer& w, const ImageEntry& entry);
void append_server_knowledge(Writer& w, std::string_view knowledge);
void append_field_notes(Writer& w, Bytes notes);  // field_notes.h
Bytes stored_field_notes(const meta::Table& t);   // they hold only if there is a current_image_entry()

using IndexComments = std::map<std::string, std::string>;  // by the name in lower case
IndexComments index_comments(const meta::Table& t);        // perhaps also those of dropped indexes
bool store_index_comments(const IndexComments& comments, std::string* server_image);  // false: they do not fit

Bytes copy_note(const meta::Table& t);             // empty: there is none
void store_copy_note(Bytes note, meta::Table* t);  // unless it does not fit

// Of all that an image repeats. An index that is being built counts only if `with_all_indexes`.
std::string signature_of(const meta::Table& t, bool with_all_indexes);
// It points into the table. Nothing: no image belongs to this definition.
std::optional<ImageEntry> current_image_entry(const meta::Table& t);

// An SQL server of release 1.1 died in an ALTER TABLE, and no server can open the table.
inline bool is_stuck(const meta::Table& t) { return !t.server_rule.empty() && !current_image_entry(t); }
// The first thing that only the table's image knows. Empty: there is none. Nothing: release 1.1 has not noted it.
std::optional<std::string_view> server_knowledge(const meta::Table& t);
inline bool is_sequence(const meta::Table& t) { return server_knowledge(t) == kSequenceKnowledge; }
// Whether another program may make the table's image obsolete.
Failure check_image_can_go(const meta::Table& t);

}  // namespace ndb::schema
