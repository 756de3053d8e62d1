// MATCH .. AGAINST. The search (handler/text_search.h) is complete before MariaDB reads the first row.
#include "errors.h"
#include "guard.h"
#include "ha_ndb.h"
#include "handler/text_search.h"
#include "shortcuts.h"

namespace ndb::mariadb {

using ndb::handler::TextSearch;

// The rows that one MATCH has found. MariaDB owns it, and may close it after the table.
class ha_ndb::TextMatches final : public FT_INFO {
 public:
  TextMatches(ha_ndb& owner, std::size_t index, ndb::handler::CommittedRows searched, std::vector<TextSearch::Hit> hits)
      : FT_INFO{&calls_}, owner_(owner), index_(index), searched_(std::move(searched)), hits_(std::move(hits)) {
    for (const TextSearch::Hit& hit : hits_) ranks_.emplace(hit.key, hit.rank);
  }

  void rewind() {
    next_ = 0;
    fetched_.clear();
  }

  int read(uchar* record) {
    while (next_ < hits_.size()) {
      const Result<std::string> image = take_next();
      const Result<bool> counts = image ? has_searched_text(*image) : image.failure();
      if (!counts) return owner_.fail(counts.failure());
      if (*counts) return owner_.take(*image, record);
    }
    return HA_ERR_END_OF_FILE;
  }

 private:
  static constexpr std::size_t kFirstFetched = 16, kMostFetched = 64;

  bool reads_other_rows() const {
    return owner_.lock_ != client::Lock::none ||
           owner_.session_->transaction().changed(owner_.cluster_table().id()) != nullptr;
  }

  // Empty: the row is gone.
  Result<std::string> take_next() {
    if (reads_other_rows() || !allows(owner_.ha_thd(), Shortcut::batched_read)) {
      fetched_.clear();
      Cursor row(*owner_.binding_, *owner_.session_);
      if (Failure f = row.by_primary_key(hits_[next_++].key, owner_.cursor_options(Extent::whole))) return f;
      return std::string(row.at_end() ? Bytes() : row.image());
    }
    if (fetched_.empty()) {
      const std::size_t end = std::min(hits_.size(), next_ + std::clamp(next_, kFirstFetched, kMostFetched));
      std::vector<std::string> keys;
      for (std::size_t i = next_; i < end; i++) keys.push_back(hits_[i].key);
      auto images = searched_.read_keys(owner_.cluster_table(), keys);
      if (!images) return images.failure();
      fetched_.assign(std::move_iterator(images->begin()), std::move_iterator(images->end()));
    }
    next_++;
    std::string image = std::move(fetched_.front());
    fetched_.pop_front();
    return image;
  }

  // A locked or own row may have changed since the search. As in InnoDB, its new text counts only for later ones.
  Result<bool> has_searched_text(Bytes image) const {
    if (image.empty() || !reads_other_rows()) return !image.empty();
    const client::Table& t = owner_.cluster_table();
    store::KeyBuffer buffer;
    std::string before;
    if (Result<bool> found = searched_.read(t, t.shape().key_of(image, buffer), &before); !found || !*found)
      return found;
    return std::ranges::all_of(t.definition().fulltext[index_].columns, [&](std::uint16_t column) {
      return t.shape().get(before, column).bytes == t.shape().get(image, column).bytes;
    });
  }

  float rank_of_current_row() const {
    if (owner_.current_.empty()) return 0;
    store::KeyBuffer buffer;
    const auto found = ranks_.find(owner_.cluster_table().shape().key_of(owner_.current_, buffer));
    const Result<bool> counts = found != ranks_.end() ? has_searched_text(owner_.current_) : false;
    if (!counts) owner_.fail(counts.failure());
    return counts && *counts ? found->second : 0;
  }

  static float rank(FT_INFO* self) {
    return guarded([&] { return static_cast<TextMatches*>(self)->rank_of_current_row(); }, 0.0F);
  }
  static void destroy(FT_INFO* self) { delete static_cast<TextMatches*>(self); }
  static inline _ft_vft calls_{nullptr, [](FT_INFO* self, uchar*, uint) { return rank(self); }, destroy, rank, nullptr};

  ha_ndb& owner_;
  const std::size_t index_;
  const ndb::handler::CommittedRows searched_;
  const std::vector<TextSearch::Hit> hits_;
  std::unordered_map<Bytes, float> ranks_;
  std::size_t next_ = 0;
  std::deque<std::string> fetched_;  // the rows of the next hits
};

static std::string in_lower_case(Bytes word) {
  std::string lower(2 * word.size(), '\0');
  lower.resize(my_charset_utf8mb4_bin.casedn(word.data(), word.size(), lower.data(), lower.size()));
  return lower;
}

FT_INFO* ha_ndb::ft_init_ext(uint flags, uint key, String* query) {
  constexpr double kCountedRowsMax = 10'000;  // for the ranks; of more rows, an estimate does as well
  if (key == NO_SUCH_KEY) return my_error(ER_TABLE_HAS_NO_FT, MYF(0)), nullptr;
  if (session_ == nullptr) session_ = &Session::of(ha_thd());
  ndb::handler::Transaction& x = session_->transaction();
  const bool needs_newest = lock_ != client::Lock::none && x.reads_moments();
  const ndb::handler::CommittedRows rows =
      needs_newest ? ndb::handler::CommittedRows(x.cluster(),
                                                 std::make_shared<client::Snapshot>(x.cluster().snapshot_on_demand()))
                   : x.committed();
  double table_rows = binding_->known().statistics->get(cluster_table())->rows;
  if (table_rows < kCountedRowsMax) {
    const Result<std::uint64_t> count = rows.count(cluster_table());
    if (!count) return fail(count.failure()), nullptr;
    table_rows = static_cast<double>(*count);
  }
  Bytes text(query->ptr(), query->length());
  std::string scratch;
  const Field& field = *table->field[table->key_info[key].key_part[0].fieldnr - 1];
  if (!binding_->bound(field)->codec.text().to_utf8(&text, &scratch)) text = {};
  const TextSearch::Mode mode = (flags & FT_BOOL) != 0     ? TextSearch::Mode::boolean
                                : (flags & FT_EXPAND) != 0 ? TextSearch::Mode::expanded
                                                           : TextSearch::Mode::natural;
  const std::size_t index = binding_->key(key).fulltext;
  counters.scans++;
  TextSearch search(rows, cluster_table(), index, x.interrupted);
  if (!view_of(field.charset()->coll_name).ends_with("_ci")) search.set_lower_case(in_lower_case);
  auto hits = search.run(text, mode, table_rows);
  if (hits.error() == Error::bad_definition) my_message(ER_PARSE_ERROR, hits.failure().text.c_str(), MYF(0));
  if (!hits) return fail(hits.failure()), nullptr;
  return new TextMatches(*this, index, rows, std::move(*hits));
}

int ha_ndb::ft_init() {
  if (ft_handler == nullptr) return HA_ERR_WRONG_COMMAND;
  static_cast<TextMatches*>(ft_handler)->rewind();
  return 0;
}

int ha_ndb::ft_read(uchar* record) {
  return ft_handler != nullptr ? static_cast<TextMatches*>(ft_handler)->read(record) : HA_ERR_WRONG_COMMAND;
}

}  // namespace ndb::mariadb
