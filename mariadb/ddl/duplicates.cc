#include "duplicates.h"

#include <set>

#include "row_conversion.h"
#include "table_rows.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kSeenBytesMax = std::size_t{64} << 20, kSeenOverhead = 96;
constexpr ulong kSharesMax = 1024;

// The values of a key that one pass has met. A large table takes several passes, each for a share of the hashes.
class SeenValues {
 public:
  SeenValues(TABLE& form, KEY& key) : form_(form), key_(key), values_(Less{&key}) {}

  void clear() { values_.clear(); }
  bool full() const { return values_.size() * (key_.key_length + kSeenOverhead) > kSeenBytesMax; }
  bool repeats(ulong share, ulong shares) {  // of record[0]
    for (uint p = 0; p < key_.user_defined_key_parts; p++) {
      if (key_.key_part[p].field->is_null()) return false;
    }
    std::vector<uchar> value(key_.key_length);
    key_copy(value.data(), form_.record[0], &key_, key_.key_length);
    const ulong hash = shares == 1 ? 0 : key_hashnr(&key_, key_.user_defined_key_parts, value.data());
    return hash % kHashPrime % shares == share && !values_.insert(std::move(value)).second;
  }

 private:
  static constexpr ulong kHashPrime = 1'000'003;  // the low bits of MariaDB's hash are weak
  struct Less {
    KEY* key;
    bool operator()(const std::vector<uchar>& a, const std::vector<uchar>& b) const {
      return key_tuple_cmp(key->key_part, a.data(), b.data(), key->key_length) < 0;
    }
  };
  TABLE& form_;
  KEY& key_;
  std::set<std::vector<uchar>, Less> values_;
};

// Whether the old table keeps these values apart already.
bool is_kept(const TABLE& old, const KEY& key, const Alter_info& statement) {
  const auto fields = items_of(statement.create_list);
  const auto same_part = [&](const KEY_PART_INFO& was, const KEY_PART_INFO& is) {
    const Field* origin = fields[is.fieldnr - 1u].get().field;
    return origin != nullptr && origin->field_index + 1 == was.fieldnr && was.length == is.length &&
           origin->eq_def(is.field) && origin->is_unsigned() == is.field->is_unsigned() &&
           origin->field_length == is.field->field_length;
  };
  return std::any_of(old.key_info, old.key_info + old.s->keys, [&](const KEY& was) {
    return (was.flags & HA_NOSAME) != 0 &&
           std::ranges::equal(std::span(was.key_part, was.user_defined_key_parts),
                              std::span(key.key_part, key.user_defined_key_parts), same_part);
  });
}

// True: record[0] of `altered` has the value.
bool find_duplicate(TableRows& rows, RowConversion& conversion, SeenValues seen) {
  bool found = false;
  for (ulong share = 0, shares = 1; !found && share < shares && shares <= kSharesMax;) {
    const Failure failure = rows.read([&](std::uint64_t number) -> Result<bool> {
      if (number == 1) seen.clear();
      conversion.convert();
      found = seen.repeats(share, shares);
      return !found && !seen.full();
    });
    if (failure) return false;
    share = seen.full() ? 0 : share + 1;
    shares *= seen.full() ? 4 : 1;
  }
  return found;
}

}  // namespace

bool report_duplicate(TABLE& old, const TableName& name, TABLE& altered, const Alter_info& statement) {
  const Strictness quiet(old.in_use, Strictness::silent);
  TableRows rows(old, name);
  RowConversion conversion(altered, statement);
  const auto fields = items_of(statement.create_list);
  const auto gets_numbers = [&](const KEY_PART_INFO& part) {
    return part.field->unireg_check == Field::NEXT_NUMBER && fields[part.fieldnr - 1u].get().field == nullptr;
  };
  for (KEY& key : std::span(altered.key_info, altered.s->keys)) {
    if ((key.flags & HA_NOSAME) == 0 || is_kept(old, key, statement) ||
        std::any_of(key.key_part, key.key_part + key.user_defined_key_parts, gets_numbers) ||
        !find_duplicate(rows, conversion, {altered, key}))
      continue;
    print_keydup_error(&altered, &key, MYF(0));
    return true;
  }
  return false;
}

}  // namespace ndb::mariadb
