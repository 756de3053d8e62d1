// The directories that reorganisations give to ordered indexes (docs/decisions/0085-automatic-directories.md).
#pragma once
#include "meta/catalog.h"

namespace ndb::meta {

inline constexpr std::size_t kDirectoryChangesMax = 1024;  // of one job

// Whether this index of the table may have one, beside the directories of the other indexes.
bool suits_automatic_directory(const Table& t, const OrderedIndex& index);
bool forbids_directory(const Table& t, const OrderedIndex& index);  // its comment says NDB_INDEX=LOCAL
// Marks the indexes of a definition that are automatic in `old`, as far as that suits them. They get no table yet.
void inherit_automatic_directories(const Table& old, Table* t);

const Job* directory_job(const Catalog& c);  // the active alteration that adds one; null = none

void encode(Writer& w, const std::vector<DirectoryChange>& changes);
void decode(Reader& r, std::vector<DirectoryChange>* changes);

// To clients of release 1.4, which must maintain these directories, too, their indexes look like global ones. An entry
// at the end of the encoded server image, which they pass over, names the automatic directories.
std::string encoded_server_image(const Table& t);
void decode_server_image(std::string encoded, Table* t);  // REQUIRES: its ordered indexes are decoded

}  // namespace ndb::meta
