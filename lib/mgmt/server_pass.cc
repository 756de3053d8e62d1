#include "mgmt/server_pass.h"

namespace ndb::mgmt {

namespace {
constexpr std::size_t kPassRows = 128;  // in one transaction
constexpr Time kPassBackOff = 20 * kMillisecond;
}  // namespace

ServerPass::ServerPass(client::ClientMachine& client, const meta::Job& job)
    : client_(client),
      job_(job.id),
      view_(job.view),
      rules_(std::make_shared<client::Rules>(client.catalog())),
      pass_(rules_, job) {}

ServerPass::~ServerPass() {
  if (scan_ != client::kNoScan) client_.scans().close(scan_);
  if (handle_ != client::kNoHandle) client_.release(handle_);
}

void ServerPass::fetch() {
  client::Scans& scans = client_.scans();
  if (scan_ != client::kNoScan && scans.state(scan_) == client::ScanState::failed) {
    scans.close(std::exchange(scan_, client::kNoScan));
    return pass_.repeat_scan();
  }
  if (scan_ == client::kNoScan)  // a pass may take hours, and reads each row again
    scan_ = scans.open(pass_.scanned(), {.parallel = 2, .flags = wire::kScanRetired, .stable = false});
  Bytes rows;
  for (std::uint32_t count = 0; pass_.wants_rows() && scans.batch(scan_, &rows, &count); scans.drop(scan_)) {
    for (Reader r(rows); r.left() > 0;) pass_.add(r.bytes32());
  }
  if (pass_.wants_rows() && scans.state(scan_) == client::ScanState::finished) pass_.end_scan();
}

Time ServerPass::step(Time now, const meta::Pace& pace, std::uint64_t p99_us) {
  if (pass_.ended() || batch_ || pace.paused) return kNever;
  Time due = answered_at_ + (pace.max_p99_us != 0 && p99_us > pace.max_p99_us ? kPassBackOff : 0);
  if (pace.rows_per_s != 0) due = std::max(due, sent_at_ + static_cast<Time>(sent_rows_ * kSecond / pace.rows_per_s));
  if (now < due) return due;
  fetch();
  if (!pass_.has_keys() || (handle_ = client_.open(job_)) == client::kNoHandle) return now + kPassBackOff;
  // The client may have fetched a catalog in which the job is over; this server will soon have it, too.
  const auto c = client_.catalog();
  if (c->view != rules_->catalog().view && c->jobs.contains(job_) && c->jobs.at(job_).view == view_)
    rules_ = std::make_shared<client::Rules>(c);
  batch_ = pass_.begin(rules_, std::min(kPassRows, pace.rows_per_s != 0 ? pace.rows_per_s / 10 + 1 : SIZE_MAX));
  sent_rows_ = batch_->keys().size();
  sent_at_ = now;
  send();
  return kNever;
}

void ServerPass::send() {
  for (Reader r(batch_->operations()); r.left() > 0;) {
    const auto op = r.get<wire::Operation>();
    const Bytes key = r.raw(op.key_bytes);
    client_.add(handle_, op.kind, op.table, op.hash, key, r.raw(op.payload_bytes), op.flags);
  }
  client_.send(handle_, batch_->flags());
}

void ServerPass::answered(Time now, const client::RequestResult& result) {
  if (result.state == wire::TxnState::open && result.results == batch_->count()) {
    batch_->take(result.bytes);
    return send();
  }
  const Error why = result.error != Error::ok ? result.error : Error::txn_aborted;
  const bool waits = pass_.end(*batch_, result.state == wire::TxnState::committed ? Error::ok : why);
  answered_at_ = now + (waits ? kPassBackOff : 0);
  batch_.reset();
  client_.release(std::exchange(handle_, client::kNoHandle));
}

}  // namespace ndb::mgmt
