// What follows from the writes of one request: rows of unique indexes and of other hidden tables, the actions of
// foreign keys, the parts of long values; and whether the constraints allow them. All of it is part of the owner's
// transaction, so two-phase commit makes all changes or none (docs/internals/TABLES.md).
//
// A plan is a pure function of the request and of rows that were read under locks. advance() computes it from the
// start, as far as these rows allow, and says what it needs next. Plain inserts need nothing, and neither
// does a single whole row of a table that only a rebuild gives rules.
//
// A cascade needs new rows for each of its levels. Between those, advance() only goes on from the parents that were
// waiting, so its work is linear in the depth. When no parent waits any more, it computes the plan from the start.
//
// Values are compared as they are after the request: two rows may exchange theirs. A missing row cannot be locked:
// an operation that needs it ends the transaction with no_such_row, and a write becomes an insert. If another client
// inserts the row meanwhile, that insert fails (`raced`) and the request is repeated.
//
// A request with kRowByRow (plan_flags.h) follows InnoDB's order instead, unless it exceeds a CascadeLimit.
#pragma once
#include <set>

#include "client/reads/scans.h"
#include "client/constraints/table_rules.h"
#include "client/types.h"
#include "wire/messages.h"

namespace ndb::client {

// What a plan has found out, besides its operations.
struct Findings {
  Failure refusal;
  std::vector<DerivedRow> cascaded;      // changed by foreign keys; no image: removed
  std::vector<Failure> misfits;          // fill, verify: one for each row that the next definition does not take
  std::vector<std::string> locked;       // fill, verify: keys that were left out. A single key is waited for
  std::vector<std::uint64_t> adopted{};  // long values that rows have taken
  CascadeLimit exceeded = CascadeLimit::none;
};

class WritePlan {
 public:
  // `operations`: as in a request. A remove may carry the image that its row gets under another key.
  // REQUIRES: the catalog has all tables that are written.
  WritePlan(std::shared_ptr<Rules> rules, Intent intent, Bytes operations);
  WritePlan(const WritePlan&) = delete;
  WritePlan& operator=(const WritePlan&) = delete;

  // Rows that earlier plans of the transaction have found and locked as parents. This one adds to them, and forgets
  // them if it removes a row. Their owner forgets them when it undoes a request.
  void remember_parents_in(std::set<RowName>* parents) { locked_parents_ = parents; }
  // Rows that the transaction has locked exclusively: reads, with their present images as payloads.
  void offer_locked_rows(Bytes reads);

  void refuse(Failure refusal) { findings_.refusal = std::move(refusal); }  // instead of advance()

  enum class Need : std::uint8_t { nothing, rows, search };
  Need advance();  // nothing: the plan is complete, or refused
  // Appends the reads that are needed, or else the owner's operations and those that follow. Returns their number.
  std::uint32_t write_request(Writer& request) const;
  void take_rows(Bytes results);  // the OpResults of those reads

  // The rows that refer to a locked row: first those of open transactions, then the committed ones.
  struct Search {
    TableId table = 0;               // that it scans: the one with these rows, or a directory of it
    std::vector<ScanOptions> scans;  // still to be made, from the back
    std::set<RowName> found{};
    const meta::OrderedIndex* index = nullptr;  // in which they are one range
    std::size_t columns = 0;                    // that its filter tests
    bool alone = false;                         // it shares no request with others (search_batch.h)
  };
  Search* next_search();                                                       // null: all are complete
  const std::deque<Search*>& open_searches() const { return open_searches_; }  // some may be complete
  const store::RowShape& shape_of(const Search& s) const { return rules_->of(s.table).shape; }
  void take_found(Search& search, Bytes rows);
  // One may have been dropped: all searches begin again, in their tables. False: none has used a directory.
  bool avoid_directories();

  const Findings& findings() const { return findings_; }
  Bytes operations() const { return operations_; }
  std::uint16_t count() const { return static_cast<std::uint16_t>(requested_.size()); }
  bool has_rules() const { return !rows_.empty(); }
  bool has_large_cascade() const { return rows_.size() > requested_.size() + kLargeCascadeRows; }
  bool raced() const { return raced_; }
  View view() const { return view_; }  // the newest rules that it obeys

 private:
  static constexpr std::size_t kLargeCascadeRows = 256;
  class ConstraintWalk;
  struct Requested {
    wire::Operation head;
    Bytes key, payload;
    std::string identity{};
    RowName name() const { return {head.table, std::string(key), head.hash, identity}; }
  };
  struct Read {
    wire::Op lock = wire::Op::read;
    bool answered = false, busy = false;
    std::string image{};
    bool is_long = false;  // wire/short_rows.h
  };
  struct Row {  // empty images: there is no such row
    const TableRules* rules = nullptr;
    bool known = false;  // else it gets only updates without consequences
    std::string before{}, now{};
    std::string requested{};  // after the owner's operations
    std::string moved{};      // it continues as this row
    Bytes successor() const { return moved.empty() ? now : moved; }
  };
  struct Cascade {
    std::vector<RowName> parents;  // changed rows whose children have yet to follow
    std::set<RowName> ended;       // removed for good, even if the request inserts their keys again
    // Each action once, so that a cycle of keys ends: key, child, whether the parent is removed, its new spelling.
    std::set<std::tuple<const Reference*, RowName, bool, std::string>> followed;
    std::vector<std::tuple<const Reference*, RowName, RowName>> referring;  // key, child, what it referred to
  };

  // --- write_plan.cc
  void recompute();
  Failure compute();
  bool waits() const { return !wanted_.empty() || !open_searches_.empty(); }
  bool only_inserts() const;
  Failure plan_inserts();
  bool needs_no_row() const;
  Failure plan_blind_write();
  bool tests_checks() const { return intent_ == Intent::write || intent_ == Intent::without_foreign_keys; }
  const Read* read(const RowName& name, wire::Op lock);  // null: it is needed
  Row& row(const RowName& name);
  bool load(const RowName& name);
  Failure load_requested();
  Error follow(Requested op);
  Result<std::vector<DerivedRow>> next_rows(const TableRules& t, Bytes image);
  Failure mirror(const TableRules& t, Bytes key, Bytes image, std::uint8_t flags);
  Failure derive(const RowName& name, const Row& r);
  void derive_words();
  void differ(std::vector<DerivedRow> before, std::vector<DerivedRow> now);
  Failure follow_long_values();
  std::optional<std::string> parts(TableId side, std::uint64_t id, std::uint64_t first, std::uint64_t last);
  Failure inspect(const RowName& name, Bytes image);
  void add(wire::Op op, const RowName& name, Bytes payload = {}, std::uint8_t flags = wire::kPlanned);
  // --- write_plan_spill.cc
  bool outgrows(const TableRules& t, Bytes image);
  Result<bool> spill(const TableRules& t, std::string* image);
  Result<bool> fit_long_values(Row& r);  // false: it waits for parts
  Failure fill_outgrown(const RowName& name);
  // --- write_plan_foreign.cc
  static bool minds_spelling(const Reference& ref, const meta::Table& child);
  static Failure missing_parent(const Reference& ref, const TableRules& child);
  static Failure still_referenced(const Reference& ref, const TableRules& child, const RowName& name);
  bool goes_row_by_row() const;
  Failure follow_foreign_keys();
  Failure cascade();
  Failure follow_parents();
  Result<bool> follow_key(const Reference& ref, const Row& parent, std::vector<RowName>* changed);
  bool refers(const Reference& ref, const Row& child, const RowName& target);
  const Search* search(const TableRules& t, const std::vector<std::uint16_t>& columns, const meta::OrderedIndex* index,
                       std::span<const store::Value> values);
  bool search_directory(const TableRules& t, const meta::OrderedIndex& index, const RangeOptions& range, Search* s);
  const Search* search_children(const Reference& ref, Bytes parent);
  const Search* search_parents(const Reference& ref, Bytes child);
  bool share_parent(const RowName& target);
  Result<std::string> cascaded_image(const Reference& ref, Bytes child, Bytes parent, Bytes old_parent = {});
  bool may_have_parent(const Reference& ref, Bytes image, const RowName& target);
  Failure act(const Reference& ref, const Row& parent, const RowName& child, std::vector<RowName>* changed);
  Failure check_parent(const Reference& ref, const TableRules& child, Bytes before, Bytes now);

  std::shared_ptr<Rules> rules_;
  const Intent intent_;
  const std::string operations_;
  std::vector<Requested> requested_;
  std::map<RowName, Read> reads_;
  std::set<RowName>* locked_parents_ = nullptr;
  std::map<std::pair<TableId, std::string>, Search> searches_;  // by table and filter
  std::deque<Search*> open_searches_;
  LongTexts texts_{std::bind_front(&WritePlan::parts, this)};
  bool avoids_directories_ = false;
  CascadeLimit exceeded_ = CascadeLimit::none;
  // Of the last advance():
  std::deque<RowName> wanted_;
  Cascade cascade_;
  std::map<RowName, Row> rows_;
  std::set<RowName> removes_;                    // in hidden tables
  std::multimap<RowName, std::string> inserts_;  // the same
  std::map<RowName, std::string> spilled_;       // new parts, which have no claim
  Writer request_;
  std::size_t request_operations_ = 0;
  Derivation words_;  // of full-text indexes; they end the request
  Findings findings_;
  bool raced_ = false;
  View view_ = 0;
};

}  // namespace ndb::client
