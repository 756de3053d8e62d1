// The hits of a text search (text_search.h), applied to rows that may have changed since the searched moment.
//
// As in InnoDB, a new text counts only after its commit, but a row stays a hit as long as it keeps its text: also if
// the transaction has given it another key, or has stored the same text again.
#pragma once
#include "handler/text_search.h"
#include "handler/transaction.h"

namespace ndb::handler {

class TextHits {
 public:
  // `index`: among the table's full-text indexes. The transaction must outlive every call.
  TextHits(Transaction& x, client::Table table, std::size_t index, CommittedRows searched)
      : x_(x), table_(std::move(table)), index_(index), searched_(std::move(searched)) {}

  Failure assign(std::vector<TextSearch::Hit> hits);
  std::size_t size() const { return hits_.size(); }
  const TextSearch::Hit& operator[](std::size_t place) const { return hits_[place]; }  // with its present key
  std::optional<std::size_t> place_of(Bytes image) const;
  Result<bool> has_searched_text(std::size_t place, Bytes image) const;  // of a row that is locked or own
  // The searched rows of these hits, together. It keeps only those of the last call.
  Failure fetch(std::span<const std::size_t> places);
  Result<std::string> searched_row(std::size_t place) const;
  bool has_fetched(std::size_t place) const { return fetched_.contains(place); }

 private:
  const std::string& searched_key(std::size_t place) const;
  Result<std::string> text_of(Bytes image, const CommittedRows& values) const;
  Failure follow_moved_rows(const OwnRows& own);

  Transaction& x_;
  const client::Table table_;
  const std::size_t index_;
  const CommittedRows searched_;
  std::vector<TextSearch::Hit> hits_;
  std::unordered_map<std::string, std::size_t> places_;  // by the identities of the keys
  std::map<std::size_t, std::string> old_keys_;          // of the rows that have moved
  std::unordered_map<std::size_t, std::string> fetched_;
};

}  // namespace ndb::handler
