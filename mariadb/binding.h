// An open table of MariaDB, tied to one definition in the cluster: which field is which column, which key which index.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "digest.h"
#include "field_codec.h"
#include "handler/transaction.h"

namespace ndb::mariadb {

class ReadAhead;

bool is_in_ordered_index(const meta::Table& t, std::string_view column);  // also in one that a job is about to add

class Binding {
 public:
  struct BoundField {
    Field* field;
    FieldCodec codec;
    std::uint16_t column;
    std::size_t offset;  // in a record
    bool ordered;        // in an index of that kind
  };
  struct BoundKey {
    const store::SortOrder* order = nullptr;
    int unique = -1;              // its place among the table's unique indexes
    bool is_being_built = false;  // its order; MariaDB does not read through it then
    bool primary = false;
    std::size_t fulltext = 0;                    // its place among the indexes of that kind
    std::vector<std::optional<Digest>> digests;  // by part; empty if it has none
  };

  // no_such_table: the two do not describe the same table.
  static Result<std::unique_ptr<Binding>> make(TABLE& table, std::shared_ptr<const KnownTable> known);

  TABLE& form() const { return form_; }
  const KnownTable& known() const { return *known_; }
  const client::Table& table() const { return known_->table; }
  const BoundField* bound(const Field& field) const;       // null: it is not stored
  const BoundField* field_of(Item* item) const;            // null: it is virtual, or no column of this table
  const BoundField* field_at(std::uint16_t column) const;  // null: the hidden key, or a digest
  store::Value value_in_record(const BoundField& f,
                               std::string* scratch) const;  // null if the cluster has no such value
  const BoundKey& key(uint number) const { return keys_[number]; }
  const Digest* digest(uint key, uint part) const;  // null: the index holds the value itself
  // Whether the cluster orders the values of this part in another way than MariaDB.
  bool has_own_order(uint key, uint part) const;
  bool has_own_order(uint key) const;  // in any part
  // A part of a key, which is not NULL, as the index holds it. False: no row can have it.
  bool read_key(uint key, uint part, const uchar* at, store::Value* value, std::string* scratch) const;
  uint key_of_unique(std::size_t index) const;
  const store::SortOrder* primary_order() const;  // or null
  std::size_t key_bytes_max() const;

  // Sets of fields, as the words of MariaDB's bitmaps.
  using Fields = std::vector<my_bitmap_map>;
  Fields read_fields(uint key) const;                                 // those that decode() fills
  bool covers(const Fields& fields) const;                            // all that the statement reads now
  std::vector<std::uint16_t> columns_of(const Fields& fields) const;  // none: all

  struct Decoding {
    uchar* record;
    bool whole = false;  // else only the fields that the statement reads
    uint key = MAX_KEY;  // ... and those of this key
    bool locked = false;
    ReadAhead* ahead = nullptr;  // it fetches the long values
  };
  // BLOBs of the record point into the image, and into memory that lasts until the same record is decoded again.
  Failure decode(Bytes image, const Decoding& to, handler::Transaction& x);
  // `old_image`: of an update. It supplies the hidden key, and long values that the statement leaves alone.
  Failure encode(const uchar* record, Bytes old_image, handler::Transaction& x, Writer& image);
  // Equal rows can have different images: a long value is stored anew, and an old row lacks the newer columns.
  bool changes(Bytes old_image, const uchar* before, const uchar* after) const;
  // A value for each part of a whole key; they last until the next call. False: no row can have them.
  // Of a long unique key, the tuple has only a hash, so they come from record[0].
  bool values_of(uint key, const uchar* tuple, std::vector<store::Value>* values);

 private:
  Binding(TABLE& table, std::shared_ptr<const KnownTable> known) : form_(table), known_(std::move(known)) {}
  bool bind_fields();
  bool bind_keys();
  void bind_digests(uint key);
  void encode_digests(const uchar* record, Bytes old_image);
  void values_in_record(uint key, std::vector<store::Value>* values);

  TABLE& form_;
  std::shared_ptr<const KnownTable> known_;
  std::vector<BoundField> fields_;
  std::vector<int> by_field_;  // places in fields_
  std::vector<BoundKey> keys_;
  struct BoundDigest {
    Digest digest;
    std::string scratch{};
  };
  std::map<std::uint16_t, BoundDigest> digests_;  // by column
  std::vector<store::Value> values_;
  std::vector<std::string> encoded_, key_parts_;
  struct Decoded {
    std::string image;
    std::vector<std::string> scratch;
  } decoded_[2];  // for record[0], and for the others
};

}  // namespace ndb::mariadb
