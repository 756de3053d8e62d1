#include "mgmt/row_pass.h"

#include "base/text.h"
#include "client/checks.h"
#include "store/long_value.h"

namespace ndb::mgmt {

namespace {
constexpr std::size_t kPassRows = 96, kPassBytes = 128u << 10;  // in one transaction
constexpr Time kPassBackOff = 20 * kMillisecond;

// The checks of all rows of a transaction are evaluated in one step.
std::size_t rows_at_once(const meta::Table& t) {
  return t.alteration.target ? std::min(kPassRows, client::Checks(*t.alteration.target).rows_in_a_step()) : kPassRows;
}
}  // namespace

RowPass::RowPass(client::ClientMachine& client, const meta::Job& job)
    : client_(client),
      job_(job.id),
      view_(job.view),
      phase_(job.phase),
      table_(client.catalog()->tables.at(job.table)),
      scanned_(phase_ == meta::Phase::cleaning ? client.catalog()->tables.at(job.retired.front()) : table_),
      shape_(*store::RowShape::make(*scanned_)),
      batch_rows_(rows_at_once(*table_)) {}

RowPass::~RowPass() {
  if (scan_ != client::kNoScan) client_.scans().close(scan_);
  if (handle_ != client::kNoHandle) client_.release(handle_);
}

bool RowPass::ended() const {
  return misfits_.size() >= limits::kNamesShown ||
         (scan_over_ && keys_.empty() && locked_.empty() && handle_ == client::kNoHandle);
}

Failure RowPass::failure() const {
  Failure all;
  for (const Failure& f : std::span(misfits_).first(std::min<std::size_t>(misfits_.size(), limits::kNamesShown))) {
    all = {f.error, all.text + (all ? "; " : "") + f.sentence().substr(0, limits::kOutcomeTextBytesMax)};
  }
  return all;
}

void RowPass::take(Bytes image) {
  batch_rows_ = std::min(batch_rows_, kPassBytes / image.size());
  store::KeyBuffer buffer;
  if (phase_ != meta::Phase::cleaning) return void(keys_.emplace_back(shape_.key_of(image, buffer)));
  for (std::uint16_t c = 0; c < shape_.columns(); c++) {
    const store::Value v = shape_.get(image, c);
    if (!v.reference || table_->column(scanned_->columns[c].name) >= 0) continue;
    const store::LongValue value = *store::LongValue::of(v.bytes);
    for (std::uint64_t part = 1; part <= value.parts(); part++) keys_.push_back(store::side_key(value.id, part));
  }
}

// True: there are keys to work on.
bool RowPass::fetch() {
  client::Scans& scans = client_.scans();
  if (scan_ != client::kNoScan && scans.state(scan_) == client::ScanState::failed) {
    scans.close(std::exchange(scan_, client::kNoScan));
    keys_.clear();
    rows_ = 0;
    return false;
  }
  if (scan_ == client::kNoScan)  // a pass may take hours, and reads each row again under a lock
    scan_ = scans.open(scanned_->id, {.parallel = 2, .flags = wire::kScanRetired, .stable = false});
  Bytes batch;
  for (std::uint32_t count = 0; keys_.empty() && scans.batch(scan_, &batch, &count); scans.drop(scan_)) {
    for (Reader r(batch); r.left() > 0;) take(r.bytes32());
  }
  scan_over_ = keys_.empty() && scans.state(scan_) == client::ScanState::finished;
  return !keys_.empty() || !locked_.empty();
}

Time RowPass::step(Time now, const meta::Pace& pace, std::uint64_t p99_us) {
  if (ended() || handle_ != client::kNoHandle || pace.paused) return kNever;
  Time due = answered_at_ + (pace.max_p99_us != 0 && p99_us > pace.max_p99_us ? kPassBackOff : 0);
  if (pace.rows_per_s != 0) due = std::max(due, sent_at_ + static_cast<Time>(sent_.size() * kSecond / pace.rows_per_s));
  if (now < due) return due;
  if (!fetch()) return now + kPassBackOff;
  const bool cleans = phase_ == meta::Phase::cleaning;
  handle_ = client_.open(job_, cleans                           ? client::Intent::write
                               : phase_ == meta::Phase::copying ? client::Intent::fill
                                                                : client::Intent::verify);
  if (handle_ == client::kNoHandle) return now + kPassBackOff;
  // A row that others have locked is waited for alone: that cannot close a circle of locks.
  std::deque<std::string>& from = locked_.empty() ? keys_ : locked_;
  const std::size_t most =
      locked_.empty() ? std::min<std::size_t>(batch_rows_, pace.rows_per_s != 0 ? pace.rows_per_s / 10 + 1 : SIZE_MAX)
                      : 1;
  for (sent_.clear(); sent_.size() < most && !from.empty(); from.pop_front()) {
    const std::string& key = sent_.emplace_back(std::move(from.front()));
    if (cleans)
      client_.add(handle_, wire::Op::remove, table_->side, key_hash(key), key, {}, wire::kIfExists);
    else
      client_.add(handle_, wire::Op::read_shared, table_->id, shape_.hash(key), key);
  }
  client_.send(handle_, wire::kCommit);
  sent_at_ = now;
  return kNever;
}

void RowPass::answered(Time now, const client::RequestResult& result) {
  answered_at_ = now;
  if (result.state == wire::TxnState::committed) {
    const client::Findings found = result.findings != nullptr ? *result.findings : client::Findings{};
    rows_ += sent_.size() - found.locked.size();
    locked_.insert(locked_.end(), found.locked.begin(), found.locked.end());
    misfits_.insert(misfits_.end(), found.misfits.begin(), found.misfits.end());
  } else if (result.error == Error::memory_full || (result.error == Error::txn_too_large && sent_.size() == 1)) {
    misfits_ = {{result.error, fmt::format("{} after {} rows", error_info(result.error).sentence, rows_)}};
    keys_.clear();
    locked_.clear();
    scan_over_ = true;
  } else {
    locked_.insert(locked_.end(), sent_.begin(), sent_.end());
    answered_at_ += kPassBackOff;
  }
  client_.release(std::exchange(handle_, client::kNoHandle));
}

}  // namespace ndb::mgmt
