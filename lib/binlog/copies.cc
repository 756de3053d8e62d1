#include "binlog/copies.h"

#include <algorithm>
#include <numeric>

#include "meta/names.h"
#include "meta/server_image.h"

namespace ndb::binlog {
namespace {

using Origins = std::map<std::string, std::string>;

struct CopyNote {
  bool is_repeatable = false;
  Origins origins;
};

// A note stays in the image, so it names the table that it is about.
CopyNote note_about(const meta::Table& source, const meta::Table& copy) {
  Reader r(schema::copy_note(copy));
  if (r.u32() != source.id || r.u64() != source.created) return {};
  CopyNote note;
  note.is_repeatable = r.u8() == 1;
  while (r.left() > 0 && !r.bad()) {
    const Bytes name = r.bytes32();
    note.origins.emplace(name, r.bytes32());
  }
  return r.bad() ? CopyNote{} : note;
}

// -1: the column is new.
int origin_of(const meta::Column& column, const Origins& origins, const meta::Table& source) {
  const auto renamed = origins.find(column.name);
  if (renamed == origins.end()) return source.column(column.name);
  return renamed->second.empty() ? -1 : source.column(renamed->second);
}

bool converts_alike(const meta::Column& from, const meta::Column& to, bool is_strict) {
  using meta::Type;
  if (to.auto_increment && !from.auto_increment) return false;
  if (from.type == Type::timestamp || to.type == Type::timestamp) {
    const bool takes_clock = from.nullable && !to.nullable;
    return from.type == to.type && !takes_clock;  // another type needs the session's time zone
  }
  const bool has_date = to.type == Type::date || to.type == Type::datetime;
  if (!has_date || meta::same_type(from, to)) return true;
  return is_strict && from.type != Type::time;  // a replica would keep an invalid date, and give a time its own day
}

bool can_be_repeated(const meta::Table& source, const CopyFacts& facts, const meta::Table& copy) {
  if (!facts.keeps_rows || facts.depends_on_session || facts.has_long_values) return false;
  return std::ranges::all_of(copy.columns, [&](const meta::Column& column) {
    const int origin = origin_of(column, facts.origins, source);
    if (origin < 0) return !column.auto_increment && !column.now_by_default;
    return converts_alike(source.columns[static_cast<std::size_t>(origin)], column, facts.is_strict);
  });
}

bool belongs_to_users(const meta::Table& t) {
  return t.owner == 0 && t.database != "mysql" && t.name != meta::kApplyStatus;
}

}  // namespace

// MariaDB puts that prefix before the names of its temporary files.
bool is_interim(const meta::Table& t) {
  return belongs_to_users(t) && (is_copy(t) || own_name(t).starts_with("#mysql50#"));
}

bool is_logged(const meta::Table& t) { return belongs_to_users(t) && !is_interim(t); }

void describe_copy(const meta::Table& source, const CopyFacts& facts, meta::Table* copy) {
  Writer w;
  w.u32(source.id);
  w.u64(source.created);
  w.u8(can_be_repeated(source, facts, *copy) ? 1 : 0);
  for (const auto& [name, origin] : facts.origins) {
    w.bytes32(name);
    w.bytes32(origin);
  }
  schema::store_copy_note(w.view(), copy);
}

bool is_repeatable(const meta::Table& source, const meta::Table& copy) {
  return note_about(source, copy).is_repeatable;
}

void match_columns(meta::TableState* source, meta::TableState* copy) {
  const Origins origins = note_about(*source->table, *copy->table).origins;
  std::vector<std::uint64_t>& old = source->identity.columns;
  std::iota(old.begin(), old.end(), 1);
  for (std::size_t n = 0; n < copy->table->columns.size(); n++) {
    const int origin = origin_of(copy->table->columns[n], origins, *source->table);
    copy->identity.columns.at(n) = origin < 0 ? old.size() + 1 + n : old.at(static_cast<std::size_t>(origin));
  }
}

void CopiedRows::begin(const meta::Table& t) {
  NDB_CHECK(is_interim(t));
  rows_[t.id] = std::make_unique<feed::NetChanges>(&space_);
}

void CopiedRows::add(const feed::Change& change) {
  const meta::Table& t = *change.table->definition;
  if (rows_.contains(t.owner)) parts_.add(change);
  if (const auto rows = rows_.find(t.id); rows != rows_.end()) rows->second->add(change, 0);
}

std::unique_ptr<feed::NetChanges> CopiedRows::take(const meta::Table& t) {
  auto found = rows_.extract(t.id);
  return found ? std::move(found.mapped()) : nullptr;
}

void CopiedRows::discard(const meta::Table& t) {
  if (rows_.erase(t.id) != 0) parts_.abandon(t.side);
}

}  // namespace ndb::binlog
