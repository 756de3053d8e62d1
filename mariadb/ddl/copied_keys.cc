#include "copied_keys.h"

namespace ndb::mariadb {
namespace {

bool have_same_form_of_keys(const meta::Table& a, const meta::Table& b) {
  return std::ranges::equal(a.primary_key, b.primary_key,
                            [&](std::uint16_t i, std::uint16_t j) { return same_type(a.columns[i], b.columns[j]); });
}

}  // namespace

CopiedKeys::CopiedKeys(client::Table source, client::Table copy)
    : source_(std::move(source)),
      copy_(std::move(copy)),
      has_same_form_(have_same_form_of_keys(source_.definition(), copy_.definition())) {}

Failure CopiedKeys::note(Bytes old_key, Bytes new_image) {
  store::KeyBuffer buffer;
  const Bytes new_key = copy_.shape().key_of(new_image, buffer);
  if (has_same_form_ && new_key == old_key) return {};
  moved_.insert_or_assign(source_.shape().identity(old_key), std::string(new_key));
  if (has_same_form_) taken_.insert(copy_.shape().identity(new_key));
  key_bytes_ = std::max<std::uint64_t>(key_bytes_, old_key.size() + new_key.size());
  const std::uint64_t bytes = (moved_.size() + taken_.size()) * (kKeyEntryBytes + key_bytes_);
  return bytes > bytes_max_ ? too_many_keys() : Failure{};
}

std::optional<std::string> CopiedKeys::take(Bytes old_key) {
  if (auto moved = moved_.extract(source_.shape().identity(old_key))) {
    taken_.erase(copy_.shape().identity(moved.mapped()));
    return std::move(moved.mapped());
  }
  if (!has_same_form_ || taken_.contains(copy_.shape().identity(old_key))) return std::nullopt;
  return std::string(old_key);
}

}  // namespace ndb::mariadb
