// MATCH .. AGAINST. The search (handler/text_search.h) is complete before MariaDB reads the first row.
#include "errors.h"
#include "guard.h"
#include "ha_ndb.h"
#include "handler/text_hits.h"
#include "shortcuts.h"
#include "plan.h"
#include <numeric>

#include <sql_parse.h>

namespace ndb::mariadb {

using ndb::handler::TextSearch;

namespace {

// The rows that one MATCH has found. MariaDB owns it, and may close it after the table.
class TextMatches final : public FT_INFO {
 public:
  TextMatches(TableReader& reader, Binding& binding, Session& session, ndb::handler::TextHits hits)
      : FT_INFO{&calls_}, reader_(reader), binding_(binding), session_(session), hits_(std::move(hits)) {}

  void rewind() { next_ = 0; }

  int read(uchar* record) {
    while (next_ < hits_.size()) {
      const Result<std::string> image = take_next();
      const Result<bool> counts = image ? has_searched_text(next_ - 1, *image) : image.failure();
      if (!counts) return session_.fail(counts.failure());
      if (*counts) return reader_.take(*image, record);
    }
    return HA_ERR_END_OF_FILE;
  }

 private:
  static constexpr std::size_t kFirstFetched = 16, kMostFetched = 512;

  // The statement may see another version of this row than the search has.
  bool may_differ(std::size_t place) const {
    if (reader_.row_lock() != client::Lock::none) return true;
    return reader_.buffer().transaction().writes().own(binding_.table().id(), hits_[place].key) != nullptr;
  }

  // UPDATE and DELETE scan the table, and ask for the rank of each row.
  Failure fetch_hits_of_scan(std::size_t place) {
    if (hits_.has_fetched(place) || reader_.read_ahead() == nullptr || reader_.row_lock() == client::Lock::none)
      return {};
    std::vector<std::size_t> places{place};
    reader_.read_ahead()->preview_locked([&](Bytes image) {
      if (const std::optional<std::size_t> later = hits_.place_of(image)) places.push_back(*later);
      return places.size() < kMostFetched;
    });
    return hits_.fetch(places);
  }

  // The transaction then has these rows at hand. A statement with a LIMIT may not want them all, and one that meets
  // another transaction's lock waits for that row alone.
  Failure lock_hits(std::size_t end) {
    ndb::handler::Locking locking = reader_.cursor_options(TableReader::Extent::whole).locking;
    if (locking.lock == client::Lock::none || locking.wait != client::Wait::wait) return {};
    if (!locking.to_end || has_limit(*binding_.form().in_use->lex)) return {};
    locking.wait = client::Wait::refuse;
    std::vector<Bytes> keys;
    for (std::size_t place = next_; place < end; place++) keys.emplace_back(hits_[place].key);
    return reader_.buffer().attempt([&] {
      const Failure failure =
          reader_.buffer().transaction().locks().lock(binding_.table(), keys, locking, [](std::size_t, Bytes) {});
      return failure.error == Error::row_locked ? Failure{} : failure;
    });
  }

  // Empty: the row is gone.
  Result<std::string> take_next() {
    const bool reads_ahead = reader_.read_ahead() != nullptr;
    if (reads_ahead && !hits_.has_fetched(next_)) {
      const std::size_t end = std::min(hits_.size(), next_ + std::clamp(3 * next_, kFirstFetched, kMostFetched));
      if (Failure f = lock_hits(end)) return f;
      std::vector<std::size_t> places(end - next_);
      std::iota(places.begin(), places.end(), next_);
      if (Failure f = hits_.fetch(places)) return f;
    }
    const std::size_t place = next_++;
    if (reads_ahead && !may_differ(place)) return hits_.searched_row(place);
    Cursor row(binding_, reader_.buffer());
    if (Failure f = row.by_primary_key(hits_[place].key, reader_.cursor_options(TableReader::Extent::whole))) return f;
    return std::string(row.at_end() ? Bytes() : row.image());
  }

  Result<bool> has_searched_text(std::size_t place, Bytes image) const {
    if (image.empty()) return false;
    return may_differ(place) ? hits_.has_searched_text(place, image) : true;
  }

  float rank_of_current_row() {
    if (reader_.current().empty()) return 0;
    const std::optional<std::size_t> place = hits_.place_of(reader_.current());
    if (!place) return 0;
    const Failure failure = fetch_hits_of_scan(*place);
    const Result<bool> counts = failure ? failure : has_searched_text(*place, reader_.current());
    if (!counts) session_.fail(counts.failure());
    return counts && *counts ? hits_[*place].rank : 0;
  }

  static float rank(FT_INFO* self) {
    return guarded([&] { return static_cast<TextMatches*>(self)->rank_of_current_row(); }, 0.0F);
  }
  static void destroy(FT_INFO* self) { delete static_cast<TextMatches*>(self); }
  static inline _ft_vft calls_{nullptr, [](FT_INFO* self, uchar*, uint) { return rank(self); }, destroy, rank, nullptr};

  TableReader& reader_;
  Binding& binding_;
  Session& session_;
  ndb::handler::TextHits hits_;
  std::size_t next_ = 0;
};

std::string in_lower_case(Bytes word) {
  std::string lower(2 * word.size(), '\0');
  lower.resize(my_charset_utf8mb4_bin.casedn(word.data(), word.size(), lower.data(), lower.size()));
  return lower;
}

// Whether the statement may store something else than with InnoDB, whose search has gaps.
bool may_write_other_rows(const THD& thd, uint flags, const String& query) {
  if (!is_update_query(thd.lex->sql_command)) return false;
  const std::string_view signs = (flags & FT_BOOL) != 0 ? "\"<" : "\"";
  return std::string_view(query.ptr(), query.length()).find_first_of(signs) != std::string_view::npos;
}

}  // namespace

FT_INFO* ha_ndb::ft_init_ext(uint flags, uint key, String* query) {
  constexpr double kCountedRowsMax = 10'000;  // for the ranks; of more rows, an estimate does as well
  if (key == NO_SUCH_KEY) return my_error(ER_TABLE_HAS_NO_FT, MYF(0)), nullptr;
  if (may_write_other_rows(*ha_thd(), flags, *query))
    warn(ha_thd(), "a full-text search with a phrase or '<' can find rows that InnoDB overlooks");
  Session& session = Session::of(ha_thd());
  ndb::handler::Transaction& x = session.transaction();
  const bool needs_newest = lock_.mode != client::Lock::none && x.reads_moments();
  const ndb::handler::CommittedRows rows =
      needs_newest ? ndb::handler::CommittedRows(x.cluster(),
                                                 std::make_shared<client::Snapshot>(x.cluster().snapshot_on_demand()))
                   : x.read_view().committed();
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
  ndb::handler::TextHits present(x, cluster_table(), index, rows);
  if (const Failure failure = present.assign(std::move(*hits))) {
    fail(failure);
    return nullptr;
  }
  return new TextMatches(reader(), *binding_, session, std::move(present));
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
