// One pass of an alteration over rows of its table (docs/internals/TABLES.md): copying, verifying, or removing the long
// values of dropped columns. Its owner scans the rows and runs the transactions: a worker of a data node for each of
// its fragments (node/fragment_passes.h), or a management server for the whole table (mgmt/server_pass.h).
//
// A key goes through up to three queues, each slower and more thorough than the one before:
//
//   fresh      in large batches, which wait for no lock
//   doubtful   in small batches with a plan, which names the rows that do not fit
//   locked     alone, with a plan that waits for locks; a single row cannot close a circle of locks with a writer
//
// Repeating a batch or the whole pass does no harm, so nobody asks for the outcome of a transaction.
#pragma once
#include <deque>

#include "client/constraints/pass_batch.h"
#include "wire/pass_report.h"

namespace ndb::client {

class RowPass {
 public:
  RowPass(const std::shared_ptr<Rules>& rules, const meta::Job& job);  // REQUIRES: their catalog has the job's view

  // ---- the scan
  TableId scanned() const { return scanned_->id; }
  bool wants_rows() const { return !scan_over_ && fresh_.empty() && !given_up(); }
  std::size_t batch_rows(std::size_t most) const { return std::min(most, fitting_rows_); }
  void add(Bytes image);  // needs only the key, unless the pass removes long values
  void end_scan() { scan_over_ = true; }
  void repeat_scan();

  // ---- the transactions
  // Null: no key waits. `rules`: of a catalog with the same step of the job.
  std::unique_ptr<PassBatch> begin(const std::shared_ptr<Rules>& rules, std::size_t rows_max);
  // The same with whole rows that were just scanned at their primary, which a verification need not read again.
  // REQUIRES: no key waits.
  std::unique_ptr<PassBatch> begin(const std::shared_ptr<Rules>& rules, std::span<const Bytes> images);
  // `error`: ok if it was committed. True: the cluster is in trouble, so the next batch should wait a little.
  bool end(const PassBatch& batch, Error error);

  bool ended() const { return given_up() || (scan_over_ && under_way_ == 0 && !has_keys()); }
  bool has_keys() const { return !given_up() && !(fresh_.empty() && doubtful_.empty() && locked_.empty()); }
  const wire::PassResult& result() const { return result_; }

 private:
  bool given_up() const { return result_.decisive(); }
  void repeat(const PassBatch& batch, Error error);

  const TableId table_;
  const meta::Phase phase_;
  const meta::Tables::Pointer scanned_;
  const store::RowShape shape_;         // of `scanned_`
  std::vector<std::uint16_t> dropped_;  // its columns whose long values are removed
  std::size_t rows_max_;                // in any batch
  std::size_t fitting_rows_;            // in the next one
  bool scan_over_ = false;
  bool meets_copies_ = false;  // writers or an earlier pass have copied some rows
  std::deque<std::string> fresh_, doubtful_, locked_;
  std::size_t under_way_ = 0;
  wire::PassResult result_;
};

// Whether the data nodes make the job's present pass. Otherwise a management server does, if there is one.
bool nodes_make_pass(const meta::Job& job);

// Where the rows of a table are read. A reorganisation changes that at its commit point, and the pass begins again.
class Placement {
 public:
  explicit Placement(const meta::Table& t);
  std::uint64_t id() const { return id_; }
  FragmentId fragment_of(std::uint64_t hash) const { return map_[meta::bucket_of(hash)]; }
  const std::vector<FragmentId>& fragments() const { return fragments_; }  // that have buckets

 private:
  meta::BucketMap map_;
  std::uint64_t id_;
  std::vector<FragmentId> fragments_;
};

}  // namespace ndb::client
