#include "meta/automatic_directories.h"

#include "base/text.h"
#include "meta/codec/codec.h"
#include "meta/directory_table.h"
#include "meta/origin.h"
#include "meta/server_image.h"

namespace ndb::meta {
namespace {

// The entry's first byte does not claim the table for MariaDB. Its size is fixed, so it is found from the end.
constexpr std::size_t kIdsBytes = kGlobalIndexesMax * sizeof(TableId);

const std::string& head_of_entry() {
  static const std::string head = [] {
    const std::string signature(16, '\6');
    const std::string version(schema::kImageVersionBytes, '\0');
    Writer w;
    schema::append(w, {false, signature, version, 0, std::string(kIdsBytes, '\0')});
    w.patch(0, kIndexCommentsEntry);
    return std::string(w.view().substr(0, w.size() - kIdsBytes));
  }();
  return head;
}

std::size_t entry_bytes() { return head_of_entry().size() + kIdsBytes; }

bool ends_with_entry(Bytes image) {
  return image.size() >= entry_bytes() && image.substr(image.size() - entry_bytes()).starts_with(head_of_entry());
}

}  // namespace

// The index that orders a primary or unique key has that key's name and a suffix, and the key has the comment.
bool forbids_directory(const Table& t, const OrderedIndex& index) {
  const std::string own = lowered(index.name);
  return std::ranges::any_of(schema::index_comments(t), [&](const auto& entry) {
    const auto& [name, comment] = entry;
    const bool is_named = own == name || own == name + std::string(kInternalIndexSuffix) || own == name + "_ordered";
    return is_named && lowered(comment).contains("ndb_index=local");
  });
}

bool suits_automatic_directory(const Table& t, const OrderedIndex& index) {
  if (index.global || t.owner != 0 || t.fully_replicated) return false;
  if (t.directories() - (index.automatic ? 1 : 0) >= kGlobalIndexesMax) return false;
  if (t.server_image.size() + entry_bytes() > limits::kMetaTextBytesMax) return false;
  return has_valid_directory(t, index) && !forbids_directory(t, index);
}

void inherit_automatic_directories(const Table& old, Table* t) {
  for (OrderedIndex& index : t->ordered) {
    const auto before = std::ranges::find(old.ordered, index.name, &OrderedIndex::name);
    if (before == old.ordered.end() || !before->automatic) continue;
    const auto is_same_part = [&](const OrderedIndex::Part& a, const OrderedIndex::Part& b) {
      if (a.descending != b.descending || a.prefix != b.prefix) return false;
      return old.columns[a.column].name == t->columns[b.column].name;
    };
    if (!std::ranges::equal(before->parts, index.parts, is_same_part)) continue;
    index.automatic = suits_automatic_directory(*t, index);
  }
}

const Job* directory_job(const Catalog& c) {
  for (const auto& [id, job] : c.jobs) {
    if (job.alters() && !job.directories.empty()) return &job;
  }
  return nullptr;
}

void encode(Writer& w, const std::vector<DirectoryChange>& changes) {
  codec::count(w, changes.size());
  for (const DirectoryChange& change : changes) {
    w.u32(change.table);
    w.u64(change.index);
    codec::flags(w, change.adds, change.is_begun);
  }
}

void decode(Reader& r, std::vector<DirectoryChange>* changes) {
  constexpr std::size_t kChangeBytes = 13;
  changes->resize(codec::count(r, kDirectoryChangesMax, kChangeBytes));
  for (DirectoryChange& change : *changes) {
    change.table = r.u32();
    change.index = r.u64();
    codec::flags(r, &change.adds, &change.is_begun);
  }
}

// A client of release 1.4 may have sent an entry back in a definition. Another one then follows it.
std::string encoded_server_image(const Table& t) {
  Writer ids;
  for (const OrderedIndex& index : t.ordered) {
    if (index.automatic && !index.global) ids.u32(index.directory);
  }
  if (ids.empty() && !ends_with_entry(t.server_image)) return t.server_image;
  std::string encoded = t.server_image + head_of_entry();
  encoded.append(ids.view());
  encoded.resize(t.server_image.size() + entry_bytes());
  return encoded;
}

void decode_server_image(std::string encoded, Table* t) {
  if (ends_with_entry(encoded)) {
    for (Reader ids(Bytes(encoded).substr(encoded.size() - kIdsBytes)); ids.left() > 0;) {
      const TableId id = ids.u32();
      const auto index = std::ranges::find(t->ordered, id, &OrderedIndex::directory);
      if (id == 0 || index == t->ordered.end()) continue;
      index->global = false;
      index->automatic = true;
    }
    encoded.resize(encoded.size() - entry_bytes());
  }
  t->server_image = std::move(encoded);
}

}  // namespace ndb::meta
