#include "load_parts.h"

namespace ndb::mariadb {

bool LoadParts::add(Bytes image, bool generated) {
  constexpr std::size_t kRows = 2000, kBytes = std::size_t{384} << 10;  // one message
  filling_.bytes32(image);
  filling_.u8(generated ? 1 : 0);
  return ++rows_ >= kRows || filling_.size() >= kBytes;
}

void LoadParts::send() {
  std::swap(filling_, sent_);
  filling_.clear();
  if (std::exchange(rows_, 0) > 0) outcome_ = std::async(std::launch::async, [this] { return commit(); });
}

Failure LoadParts::commit() const {
  client::Transaction x = cluster_.begin();
  x.check_foreign_keys(options_.checks_foreign_keys);
  store::KeyBuffer buffer;
  for (Reader r(sent_.view()); r.left() > 0;) {
    const Bytes image = r.bytes32();
    r.u8();
    if (Failure f = x.add(wire::Op::insert, table_, table_.shape().key_of(image, buffer), image)) return f;
  }
  return x.commit(options_.durable);
}

Failure LoadParts::await(std::vector<Row>* rows) {
  Failure failure = outcome_.valid() ? outcome_.get() : Failure{};
  for (Reader r(failure ? sent_.view() : Bytes()); r.left() > 0;)
    rows->push_back({std::string(r.bytes32()), r.u8() != 0});
  return failure;
}

}  // namespace ndb::mariadb
