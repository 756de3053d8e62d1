// Reads from the hidden table of a full-text index (meta/word_table.h) which rows have a word.
#pragma once
#include <functional>

#include "handler/committed_rows.h"
#include "store/word_list.h"

namespace ndb::handler {

struct Posting {
  Bytes word, row_key;
  std::uint16_t count = 0;  // how often the row has the word
};

// In no particular order.
Failure each_posting(const CommittedRows& rows, const client::Table& words, const store::SoughtWord& sought,
                     const std::function<bool()>& interrupted, const std::function<void(const Posting&)>& each);

}  // namespace ndb::handler
