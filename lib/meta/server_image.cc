#include "meta/server_image.h"

#include <algorithm>

#include "base/hash.h"
#include "meta/declared.h"
#include "meta/origin.h"

namespace ndb::schema {
namespace {

constexpr std::size_t kSignatureBytes = 16;
constexpr std::string_view kNoSignature("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", kSignatureBytes);
constexpr std::string_view kCommentsSignature("\2\2\2\2\2\2\2\2\2\2\2\2\2\2\2\2", kSignatureBytes);
constexpr std::string_view kCopySignature("\3\3\3\3\3\3\3\3\3\3\3\3\3\3\3\3", kSignatureBytes);
constexpr std::string_view kNotesSignature("\5\5\5\5\5\5\5\5\5\5\5\5\5\5\5\5", kSignatureBytes);

std::optional<ImageEntry> entry_with(Bytes stored, Bytes signature) {
  for (Reader r(stored); r.left() > 0;) {
    const ImageEntry e{r.u8() == 1, r.raw(kSignatureBytes), r.raw(kImageVersionBytes), r.u32(), r.bytes32()};
    if (r.bad()) break;
    if (e.signature == signature) return e;
  }
  return std::nullopt;
}

}  // namespace

void append(Writer& w, const ImageEntry& entry) {
  NDB_CHECK(entry.signature.size() == kSignatureBytes && entry.version.size() == kImageVersionBytes);
  w.u8(entry.short_name ? 1 : 0);
  w.raw(entry.signature);
  w.raw(entry.version);
  w.u32(entry.size);
  w.bytes32(entry.packed);
}

void append_server_knowledge(Writer& w, std::string_view knowledge) {
  append(w, {false, kNoSignature, kNoSignature, 0, knowledge});
}

void append_field_notes(Writer& w, Bytes notes) {
  if (!notes.empty()) append(w, {false, kNotesSignature, kNoSignature, 0, notes});
}

Bytes stored_field_notes(const meta::Table& t) {
  return entry_with(t.server_image, kNotesSignature).value_or(ImageEntry{}).packed;
}

IndexComments index_comments(const meta::Table& t) {
  IndexComments comments;
  for (Reader r(entry_with(t.server_image, kCommentsSignature).value_or(ImageEntry{}).packed); r.left() > 0;) {
    const Bytes name = r.bytes32();
    const Bytes comment = r.bytes32();
    if (r.bad()) break;
    comments.emplace(name, comment);
  }
  return comments;
}

bool store_index_comments(const IndexComments& comments, std::string* server_image) {
  const std::optional<ImageEntry> old = entry_with(*server_image, kCommentsSignature);
  const Bytes others = old ? Bytes(server_image->data(), old->signature.data() - 1) : Bytes(*server_image);
  Writer texts, all;
  for (const auto& [name, comment] : comments) {
    texts.bytes32(name);
    texts.bytes32(comment);
  }
  all.raw(others);
  if (!comments.empty()) {
    append(all, {false, kCommentsSignature, kNoSignature, 0, texts.view()});
    all.patch(others.size(), meta::kIndexCommentsEntry);
  }
  if (all.size() > limits::kMetaTextBytesMax) return false;
  *server_image = all.view();
  return true;
}

Bytes copy_note(const meta::Table& t) {
  return entry_with(t.server_image, kCopySignature).value_or(ImageEntry{}).packed;
}

void store_copy_note(Bytes note, meta::Table* t) {
  Writer w;
  append(w, {false, kCopySignature, kNoSignature, 0, note});
  if (t->server_image.size() + w.size() <= limits::kMetaTextBytesMax) t->server_image.insert(0, w.view());
}

namespace {

std::string signature_of_declared(const meta::Table& t, bool with_all_indexes) {
  meta::Table said;
  said.columns = t.columns;
  for (meta::Column& c : said.columns) c.old_rows.reset();
  said.primary_key = t.primary_key;
  said.distribution_key = t.distribution_key;
  said.comment = t.comment;
  said.collation = t.collation;
  for (const meta::UniqueIndex& u : t.unique) said.unique.push_back({u.name, u.columns, 0, u.prefixes});
  for (const meta::OrderedIndex& i : t.ordered) {
    if (i.ready || with_all_indexes) said.ordered.push_back(i.as_defined());
  }
  for (const meta::FullTextIndex& i : t.fulltext) said.fulltext.push_back(i.as_defined());
  std::sort(said.unique.begin(), said.unique.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  std::sort(said.ordered.begin(), said.ordered.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  Writer bytes, signature;
  meta::encode(bytes, said);
  signature.u64(block_hash(bytes.view()));
  bytes.u8(0);
  signature.u64(block_hash(bytes.view()));
  return std::string(signature.view());
}

}  // namespace

std::string signature_of(const meta::Table& t, bool with_all_indexes) {
  if (is_stored_as_declared(t)) return signature_of_declared(t, with_all_indexes);
  return signature_of_declared(as_declared(t), with_all_indexes);
}

std::optional<ImageEntry> current_image_entry(const meta::Table& t) {
  if (!is_defined_by_mariadb(t)) return std::nullopt;
  const std::optional<ImageEntry> complete = entry_with(t.server_image, signature_of(t, true));
  return complete ? complete : entry_with(t.server_image, signature_of(t, false));
}

std::optional<std::string_view> server_knowledge(const meta::Table& t) {
  if (!current_image_entry(t)) return "";
  const std::optional<ImageEntry> knowledge = entry_with(t.server_image, kNoSignature);
  return knowledge ? std::optional(knowledge->packed) : std::nullopt;
}

Failure check_image_can_go(const meta::Table& t) {
  const std::optional<std::string_view> knowledge = server_knowledge(t);
  if (knowledge && !knowledge->empty()) {
    return {Error::server_rule,
            fmt::format("only MariaDB can alter table \"{}\", because only it knows {}", t.name, *knowledge)};
  }
  if (!knowledge) {
    return {Error::server_rule,
            fmt::format("MariaDB may know more of table \"{}\", such as virtual columns; alter it there, or first run "
                        "ALTER TABLE .. DROP SERVER DEFINITION",
                        t.name)};
  }
  return {};
}

}  // namespace ndb::schema
