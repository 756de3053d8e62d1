#include "store/single_write.h"

namespace ndb::store {

namespace {
constexpr std::size_t kPackedHeadMax = 1 + sizeof(TxnId) + 2 + 8;
}  // namespace

void pack(std::span<const SingleWrite> run, Writer& to) {
  std::size_t room = 0;
  for (const SingleWrite& w : run) room += kPackedHeadMax + w.bytes.size();
  char* p = to.extend(room);
  const auto put = [&p](auto value) {
    save(p, value);
    p += sizeof value;
  };
  TxnId last;
  std::size_t length = 0;
  for (const SingleWrite& w : run) {
    const std::uint64_t step = w.txn.number - last.number;
    const bool names_txn = w.txn.session != last.session || step > UINT8_MAX, names_length = w.bytes.size() != length;
    last = w.txn;
    length = w.bytes.size();
    put(static_cast<std::uint8_t>((w.removes ? kPackedRemove : 0) | (w.inserts ? kPackedInsert : 0) |
                                  (names_txn ? kNamesTxn : 0) | (names_length ? kNamesLength : 0)));
    names_txn ? put(last) : put(static_cast<std::uint8_t>(step));
    if (names_length) put(static_cast<std::uint16_t>(length));
    put(w.hash);
    std::memcpy(p, w.bytes.data(), length);
    p += length;
  }
  to.truncate(static_cast<std::size_t>(p - to.data()));
}

}  // namespace ndb::store
