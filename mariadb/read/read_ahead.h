// Foresees the keys that one statement will look up in one open table, and fetches their rows together.
//
// MariaDB asks for one key at a time, but its plan says which columns of other tables supply the values. The cursors of
// those tables have their next rows in memory, or can foresee them in turn. Unlike MariaDB's join buffer, this keeps
// the order of the rows, so a LIMIT still ends the statement early; it also serves subqueries and writes.
#pragma once
#include "server.h"

#include <list>

#include "cursor.h"
#include "handler/value_prefetcher.h"
#include "staged_keys.h"

namespace ndb::mariadb {

class ReadAhead {
 public:
  using Rows = handler::Prefetcher::Rows;

  // A column of a table that the statement reads.
  struct Source {
    ReadAhead* table = nullptr;  // null: the item is something else
    const Binding::BoundField* field = nullptr;

    static Source of(Item* item, const Binding::BoundField& target);  // whose values the target can take as they are
    store::Value value(std::string* scratch) const;                   // in the present or the previewed row
  };
  // Previews the rows that these sources will probably have next, until `each` returns false.
  static bool preview(std::span<const Source> sources, const std::function<bool()>& each);

  void preview_columns(std::span<Field* const> columns, const std::function<bool()>& each);  // next_records.h

  // All must outlive it.
  ReadAhead(Binding& binding, Session& session, handler::WriteBuffer& buffer, const std::optional<Cursor>& cursor)
      : binding_(binding), session_(session), buffer_(buffer), cursor_(cursor) {}

  // ---- for the handler
  const Binding& binding() const { return binding_; }
  bool can_foresee(const TABLE_REF& ref) const;
  void will_look_up(uint key, const uchar* tuple);      // as the plan says, or otherwise
  bool reads_one_value() const { return is_planned_; }  // so MariaDB wants no row beyond that look-up
  void note_row() { last_row_ = session_.count_row(); }
  void preview_locked(const handler::EachImage& each) const;  // the next rows, as far as they are locked
  // A long value of the present row.
  Failure read_value(const handler::CommittedRows& rows, std::uint16_t column, const store::Value& value,
                     std::string* whole);

  // Ranges that the statement is sure to read, in this order.
  struct Listed {
    range_id_t id;
    KeyRange range;
    std::string key{};  // for the prefetcher; empty if it has none
  };
  std::list<Listed>& listed() { return listed_; }
  Failure fetch_listed(uint key, const Cursor::Options& options);
  // Rows that MariaDB reads again after it has sorted or merged their positions.
  void note_position(Bytes key);
  Result<Rows> row_at(Bytes key, const Cursor::Options& options);

  // ---- for its cursor
  // Null: this may well be the statement's only read of the table. The next two calls concern the result.
  handler::Prefetcher* prefetcher(uint key, bool is_point, const Cursor::Options& options);
  const Binding::Fields& fields() const { return present_->fields; }  // that its rows have; none = all
  Result<Rows> rows_of(Bytes key);

 private:
  struct Index {
    uint key;
    Binding::Fields fields;
    std::unique_ptr<handler::Prefetcher> rows;
    StagedKeys staged{};
  };
  std::vector<Source> sources_of(const TABLE_REF& ref) const;
  Index open(uint key, client::Access::Way way, const Cursor::Options& options) const;
  bool next_values(const std::function<bool(client::Values)>& each) const;
  void next_keys_from_elsewhere(Bytes key, const handler::Prefetcher::EachKey& each) const;
  bool next_rows(const std::function<bool()>& each);
  bool next_sorted(READ_RECORD& rows, const std::function<bool()>& each);
  bool show(Rows rows, const std::function<bool()>& each);

  Binding& binding_;
  Session& session_;
  handler::WriteBuffer& buffer_;
  const std::optional<Cursor>& cursor_;
  std::list<Index> indexes_;
  Index* present_ = nullptr;
  bool has_read_ = false, is_planned_ = false;
  const TABLE_REF* ref_ = nullptr;  // of the present look-up, if it has sources
  std::vector<Source> sources_;     // for each of its parts
  std::list<Listed> listed_;
  std::map<std::uint16_t, handler::ValuePrefetcher> long_values_;  // by column
  std::unique_ptr<handler::Prefetcher> by_position_;
  Writer positions_;  // u16 bytes and key
  std::size_t positions_fetched_ = 0;
  Bytes previewed_;  // empty: the row is in MariaDB's record
  bool is_previewing_ = false;
  std::uint64_t last_row_ = 0;  // its number among all that the session has read
};

inline Bytes key_at(const uchar* position) { return view_of(position + sizeof(std::uint16_t), uint2korr(position)); }

}  // namespace ndb::mariadb
