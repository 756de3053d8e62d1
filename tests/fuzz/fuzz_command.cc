// Bytes as a command, as a catalog and as a table: nothing crashes, what is accepted reads back the
// same, and an accepted command can be applied.
#include <cstdint>

#include "meta/entry.h"

using namespace ndb;
using namespace ndb::meta;

namespace {

template <class T>
void read_back(Bytes bytes) {
  Reader r(bytes);
  T value;
  if (!decode(r, &value)) return;
  Writer w;
  encode(w, value);
  Reader again(w.view());
  T second;
  NDB_CHECK(decode(again, &second) && again.done());
  Writer w2;
  encode(w2, second);
  NDB_CHECK(w2.view() == w.view());
  if constexpr (std::is_same_v<T, Command>) {
    Catalog c;
    const CommandResult o = apply(&c, 1, value);
    NDB_CHECK(c.version == 1);
    NDB_CHECK(o.error == Error::ok || !o.changed);
    Writer out;
    encode(out, c);
    Reader in(out.view());
    Catalog back;
    NDB_CHECK(decode(in, &back));
  }
}

// The body of a client's call table_lock, after its id.
void read_locked_tables(Bytes bytes) {
  Reader r(bytes);
  std::vector<LockedTable> tables;
  decode(r, &tables);
  if (!r.done()) return;
  Writer w;
  encode(w, tables);
  NDB_CHECK(w.view() == bytes);
}

void apply_entry(Bytes bytes) {
  Entry entry;
  if (!decode_entry(bytes, &entry)) return;
  Catalog c;
  const CommandResult result = apply(&c, 1, entry.command, entry.rules);
  (void)digest_of({}, c, result);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 3) {
    case 0:
      read_back<Command>(bytes);
      apply_entry(bytes);
      read_locked_tables(bytes);
      break;
    case 1:
      read_back<Catalog>(bytes);
      break;
    default:
      read_back<Table>(bytes);
      break;
  }
  return 0;
}
