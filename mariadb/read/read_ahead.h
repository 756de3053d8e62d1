// Foresees the keys that one statement will look up in one open table, and fetches their rows together.
//
// MariaDB asks for one key at a time, but its plan says how the rows of other tables make the keys. The cursors of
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

  static ReadAhead* of(const TABLE& table);  // null: it is not the cluster's, or the statement reads it row by row

  // All must outlive it.
  ReadAhead(Binding& binding, handler::WriteBuffer& buffer, const std::optional<Cursor>& cursor)
      : binding_(binding), buffer_(buffer), cursor_(cursor) {}

  // ---- for the handler
  const Binding& binding() const { return binding_; }
  bool can_foresee(const TABLE_REF& ref) const;
  void will_look_up(uint key, const uchar* tuple);            // as the plan says, or otherwise
  bool reads_one_value() const { return is_planned_; }        // so MariaDB wants no row beyond that look-up
  void preview_locked(const handler::EachImage& each) const;  // the next rows, as far as they are locked
  // A long value of the present row.
  Failure read_value(const handler::CommittedRows& rows, std::uint16_t column, const store::Value& value,
                     std::string* whole);

  // ---- for preview_records(), whose result it has. Its next rows show in previewed(), or else in its record.
  [[nodiscard]] bool preview(const std::function<bool()>& each);
  Bytes previewed() const { return previewed_; }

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
  Index open(uint key, client::Access::Way way, const Cursor::Options& options) const;
  const NextKeys* next_keys() const;
  std::size_t keys_to_guess(const handler::Locking& locking) const;
  bool guess_keys(Bytes key, const handler::Prefetcher::EachKey& each);
  void preview_sort(READ_RECORD& rows, const std::function<bool()>& each);
  bool show(Rows rows, const std::function<bool()>& each);

  Binding& binding_;
  handler::WriteBuffer& buffer_;
  const std::optional<Cursor>& cursor_;
  std::list<Index> indexes_;
  Index* present_ = nullptr;
  bool has_read_ = false, is_planned_ = false;
  const TABLE_REF* ref_ = nullptr;  // of the last planned look-up
  std::optional<NextKeys> keys_;    // of that, if they vary and can be foreseen
  std::size_t lookups_ = 0;
  std::list<Listed> listed_;
  std::map<std::uint16_t, handler::ValuePrefetcher> long_values_;  // by column
  std::unique_ptr<handler::Prefetcher> by_position_;
  Writer positions_;  // u16 bytes and key
  std::size_t positions_fetched_ = 0;
  Bytes previewed_;  // empty: the row is in MariaDB's record
  bool is_previewing_ = false;
};

inline Bytes key_at(const uchar* position) { return view_of(position + sizeof(std::uint16_t), uint2korr(position)); }

}  // namespace ndb::mariadb
