#include "table_rows.h"

#include "client/retry.h"
#include "connections.h"
#include "handler/row_source.h"
#include "handler/table.h"

namespace ndb::mariadb {
namespace {
constexpr std::size_t kKeysInRequest = 512;
constexpr std::size_t kCopiedBytesTogether = std::size_t{256} << 10;

std::size_t blob_bytes_of(const TABLE& form) {
  std::size_t bytes = 0;
  for (const uint f : std::span(form.s->blob_field, form.s->blob_fields))
    bytes += form.field[f]->is_null() ? 0 : form.field[f]->value_length();
  return bytes;
}
}  // namespace

Failure TableRows::bind() {
  const auto known = dictionary().find(name_);
  if (!known) return known.failure();
  const LEX_CUSTRING& version = form_.s->tabledef_version;
  auto binding = Binding::make(form_, *known);
  if (!binding || (*known)->version != view_of(version.str, version.length))
    return {Error::version_moved, "another server has altered the table meanwhile"};
  auto cluster = connections().get(form_.in_use);  // the one that has its table locks
  if (!cluster) return cluster.failure();
  binding_ = std::move(*binding);
  cluster_ = std::move(*cluster);
  reader_.attach(*cluster_);
  reader_.interrupted = [thd = form_.in_use] { return thd->killed != NOT_KILLED; };
  form_.use_all_columns();
  return {};
}

// A read or a removal may be done twice, so an unknown outcome does no harm.
Failure TableRows::repeat(const std::function<Failure()>& work) {
  client::Retry retry(*cluster_, limits::kClientDeadline, reader_.interrupted);
  Failure failure = retry.all_temporary().also(client::Remedy::check_outcome).run(work);
  if (retry.expired()) return {Error::timed_out, failure.sentence()};
  return failure;
}

// False: the row is gone. A long value may have been replaced since the scan has read its row.
Result<bool> TableRows::decode(Bytes image) {
  store::KeyBuffer buffer;
  key_ = binding_->table().shape().key_of(image, buffer);
  image_ = image;
  Failure failure = binding_->decode(image, {form_.record[0], true}, reader_);
  if (failure.error != Error::row_changed) return failure ? Result<bool>(failure) : true;
  bool exists = true;
  failure = repeat([&]() -> Failure {
    const Result<bool> found = cluster_->read(binding_->table(), key_, &image_);
    exists = found && *found;
    return exists ? binding_->decode(image_, {form_.record[0], true}, reader_) : found.failure();
  });
  return failure ? Result<bool>(failure) : exists;
}

Failure TableRows::scan(const Visit& visit, Order order) {
  client::ScanOptions options;
  const store::SortOrder* index = order == Order::primary ? binding_->primary_order() : nullptr;
  if (index != nullptr) options.range.emplace().index = index->id();
  options.stable = index != nullptr;
  handler::RowSource rows(reader_, binding_->table());
  std::uint64_t number = 0;
  Failure failure = rows.scan(std::move(options), index != nullptr);
  for (; !failure && !rows.at_end(); failure = rows.next()) {
    if (reader_.interrupted()) return {Error::cancelled, {}};
    const Result<bool> exists = decode(rows.image());
    const Result<bool> goes_on = !exists ? exists : *exists ? visit(++number) : true;
    if (!goes_on || !*goes_on) return goes_on.failure();
  }
  return failure;
}

// A scan in order may be too long for a busy table, so the second attempt does without.
Failure TableRows::read(const Visit& visit, Order order) {
  if (Failure f = bind()) return f;
  return repeat([&] { return scan(visit, std::exchange(order, Order::any)); });
}

Failure TableRows::try_to_remove(std::span<const std::string> keys, const std::function<bool()>& goes) {
  handler::Transaction x;
  x.attach(*cluster_);
  x.begin();
  handler::Table writes(x, binding_->table());
  for (std::size_t first = 0; first < keys.size(); first += kKeysInRequest) {
    if (reader_.interrupted()) return {Error::cancelled, {}};
    const auto some = keys.subspan(first, std::min(kKeysInRequest, keys.size() - first));
    std::vector<std::pair<Bytes, std::string>> locked;
    const auto keep = [&](std::size_t place, Bytes image) { locked.emplace_back(some[place], image); };
    if (Failure f = x.locks().lock(binding_->table(), std::vector<Bytes>(some.begin(), some.end()),
                                   {client::Lock::exclusive}, keep))
      return f;
    for (const auto& [key, image] : locked) {
      if (Failure f = binding_->decode(image, {form_.record[0], true}, x)) return f;
      if (!goes()) continue;
      if (Failure f = writes.remove(key, {.collects = true})) return f;
    }
  }
  return x.commit(true);
}

Result<std::vector<std::string>> TableRows::keys_of(const std::function<bool()>& goes) {
  std::vector<std::string> keys;
  const Failure failure = read([&](std::uint64_t number) {
    if (number == 1) keys.clear();
    if (goes()) keys.push_back(key_);
    return true;
  });
  if (failure) return failure;
  return keys;
}

Failure TableRows::remove(std::span<const std::string> keys, const std::function<bool()>& goes) {
  return repeat([&] {
    Failure failure = try_to_remove(keys, goes);
    if (failure.error == Error::memory_full || failure.error == Error::too_many_open)
      failure.error = Error::txn_too_large;
    return failure;
  });
}

// A pass that began again would write its first rows twice, so a temporary error ends it.
Failure TableRows::copy_to(const TableName& copy, const std::function<bool()>& goes) {
  if (Failure f = bind()) return f;
  const auto known = dictionary().find(copy);
  const auto target = known ? Binding::make(form_, *known) : known.failure();
  if (!target) return target.failure();
  handler::Transaction x;
  x.attach(*cluster_);
  x.begin();
  std::optional<handler::Table> writes(std::in_place, x, (*target)->table());
  std::size_t bytes = 0;
  const auto write = [&](std::uint64_t) -> Result<bool> {
    if (goes()) return true;
    Writer image;
    Failure f = (*target)->encode(form_.record[0], {}, x, image);
    if (!f) f = writes->insert(image.view(), {.collects = true}).failure();
    if (!f && (bytes += image.size() + blob_bytes_of(form_)) >= kCopiedBytesTogether) {
      f = x.commit(false);
      x.end();
      x.begin();
      writes.emplace(x, (*target)->table());
      bytes = 0;
    }
    return f ? Result<bool>(f) : true;
  };
  const Failure failure = scan(write, Order::primary);
  return failure ? failure : x.commit(false);
}

}  // namespace ndb::mariadb
