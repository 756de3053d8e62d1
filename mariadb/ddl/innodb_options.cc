#include "innodb_options.h"

#include <bit>

#include "innodb_settings.h"

namespace ndb::mariadb {
namespace {

const InnodbSetting strict_mode("innodb_strict_mode"), force_primary_key("innodb_force_primary_key");

// These two return null if the options are valid.
const char* fault_in_row_format(const TABLE_SHARE& share) {
  constexpr uint kKeyBlockSizeMax = 16;
  if (share.row_type == ROW_TYPE_FIXED || share.row_type == ROW_TYPE_PAGE) return "this ROW_FORMAT has no effect";
  if (share.key_block_size == 0) return nullptr;
  if (!std::has_single_bit(share.key_block_size) || share.key_block_size > kKeyBlockSizeMax)
    return "KEY_BLOCK_SIZE is not 1, 2, 4, 8 or 16";
  if (share.row_type == ROW_TYPE_DEFAULT || share.row_type == ROW_TYPE_COMPRESSED) return nullptr;
  return "KEY_BLOCK_SIZE conflicts with this ROW_FORMAT";
}

const char* fault_in_page_compression(const TABLE_SHARE& share) {
  const ha_table_option_struct* options = share.option_struct;
  if (options == nullptr) return nullptr;
  if (!options->page_compressed)
    return options->page_compression_level != 0 ? "PAGE_COMPRESSION_LEVEL lacks PAGE_COMPRESSED" : nullptr;
  if (share.row_type == ROW_TYPE_COMPRESSED || share.row_type == ROW_TYPE_REDUNDANT)
    return "PAGE_COMPRESSED conflicts with this ROW_FORMAT";
  return share.key_block_size != 0 ? "PAGE_COMPRESSED conflicts with KEY_BLOCK_SIZE" : nullptr;
}

}  // namespace

void warn_of_invalid_options(THD* thd, const TABLE_SHARE& share) {
  const char* fault = fault_in_page_compression(share);
  if (fault == nullptr && strict_mode.is_on(thd)) fault = fault_in_row_format(share);
  if (fault != nullptr) warn_as_unportable(thd, fault);
}

void warn_of_missing_key(THD* thd, const TABLE_SHARE& share) {
  if (share.primary_key != MAX_KEY || share.sequence != nullptr) return;
  if (force_primary_key.is_on(thd))
    warn_as_unportable(thd, "the table has no primary key, although innodb_force_primary_key is ON");
}

}  // namespace ndb::mariadb
