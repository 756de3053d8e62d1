#include "server.h"

#include "uuid_short.h"

#include <deque>
#include <mutex>

#include "function_builder.h"
#include "membership.h"

namespace ndb::mariadb {
namespace {

class ShortUuids {
 public:
  ulonglong draw() {
    const std::lock_guard lock(mutex_);
    const std::uint16_t number = membership().number();
    if (number != number_ || drawn_ == 1U << kCounterBits) {  // the values ascend, also under a lower number
      block_++;
      number_ = number;
      drawn_ = 0;
    }
    return (block_ << kBlockBits) | (ulonglong{number_} << kCounterBits) | drawn_++;
  }

 private:
  static constexpr unsigned kBlockBits = 24, kCounterBits = 15;
  static_assert(meta::kSqlServersMax < 1U << (kBlockBits - kCounterBits));

  std::mutex mutex_;
  ulonglong block_ = server_uuid_value() >> kBlockBits;
  std::uint16_t number_ = membership().number();
  unsigned drawn_ = 0;
};

class UuidShortItem final : public Item_func_uuid_short {
 public:
  using Item_func_uuid_short::Item_func_uuid_short;

  longlong val_int() override {
    static ShortUuids uuids;
    return static_cast<longlong>(uuids.draw());
  }

 private:
  Item* shallow_copy(THD* thd) const override { return get_item_copy<UuidShortItem>(thd, this); }
};

class UuidShortBuilder final : public FunctionBuilder {
 public:
  explicit UuidShortBuilder(Native_functions_hash& functions) : FunctionBuilder(functions, "uuid_short") {}

 private:
  Item* replace(THD* thd, Item_func&) const override { return new (thd->mem_root) UuidShortItem(thd); }
};

std::deque<UuidShortBuilder> uuid_builders;

}  // namespace

void replace_uuid_short(bool on) {
  uuid_builders.clear();
  if (!on) return;
  for (Native_functions_hash* functions : tables_of_functions()) uuid_builders.emplace_back(*functions);
}

}  // namespace ndb::mariadb
