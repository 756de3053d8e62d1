#include "store/single_write.h"

namespace ndb::store {

namespace {
enum PackedMarks : std::uint8_t {
  kPackedRemove = 1,
  kPackedInsert = 2,
  kNamesTxn = 4,
  kNamesLength = 8,
  kMarksEnd = 16
};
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

bool unpack_next(Bytes& rest, SingleWrite* w) {
  Reader in(rest);
  const std::uint8_t marks = in.u8();
  w->removes = (marks & kPackedRemove) != 0;
  w->inserts = (marks & kPackedInsert) != 0;
  w->txn = (marks & kNamesTxn) != 0 ? in.get<TxnId>() : TxnId{w->txn.session, w->txn.number + in.u8()};
  const std::size_t length = (marks & kNamesLength) != 0 ? in.u16() : w->bytes.size();
  w->hash = in.u64();
  w->bytes = in.raw(length);
  if (in.bad() || marks >= kMarksEnd) return false;
  rest = in.raw(in.left());
  return true;
}

}  // namespace ndb::store
