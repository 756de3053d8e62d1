#include "control/catalog_feed.h"

#include <algorithm>

#include "wire/messages.h"

namespace ndb::control {

namespace {
constexpr std::size_t kPastKept = 64;
constexpr std::size_t kEncodedKept = 4;
constexpr std::size_t kUnsentMax = 2 * limits::kMetaPieceBytes;    // unsent bytes of a link that may get more
constexpr std::size_t kBytesAtOnce = 2 * limits::kMetaPieceBytes;  // in one step
constexpr Time kLookAgain = kMillisecond;
constexpr Time kLookAtSlow = 20 * kMillisecond;  // when no link takes more
}  // namespace

void CatalogFeed::note(const meta::Catalog& c) {
  if (!past_.empty() && past_.back().view == c.view) {
    past_.back().until = c.version;
    return;
  }
  past_.push_back({c.view, c.version, c.tables});
  encoded_ahead_ = false;
  if (past_.size() > kPastKept) past_.pop_front();
}

std::shared_ptr<EncodedCatalog> CatalogFeed::encoded(Version have, const meta::Catalog& now) {
  const auto past =
      std::find_if(past_.begin(), past_.end(), [&](const Past& p) { return have >= p.view && have <= p.until; });
  const View from = have == 0 || past == past_.end() ? 0 : past->view;
  for (const Encoded& e : encoded_) {
    if (e.from == from && e.version == now.version) return e.bytes;
  }
  if (encoded_.size() == kEncodedKept) encoded_.pop_front();
  encoded_.push_back({from, now.version, std::make_shared<EncodedCatalog>(now, from == 0 ? nullptr : &past->tables)});
  return encoded_.back().bytes;
}

void CatalogFeed::ask(env::LinkId link, WorkerId to, std::uint32_t request, Version have, const meta::Catalog& now) {
  forget(link);
  askers_.push_back({link, to, request, now.version, now.version > have ? encoded(have, now) : nullptr, 0});
}

void CatalogFeed::forget(env::LinkId link) {
  std::erase_if(askers_, [&](const Asker& a) { return a.link == link; });
}

// True: it was the last.
bool CatalogFeed::send_piece(Asker& a, Writer& w) {
  const std::size_t size = a.bytes ? a.bytes->size() : 0;
  const std::size_t at = wire::begin_message(w, wire::Type::catalog, a.to, kControl);
  w.u32(a.request);
  w.u64(a.version);
  w.u32(static_cast<std::uint32_t>(size));
  w.u32(static_cast<std::uint32_t>(a.sent));
  if (a.bytes) a.sent += a.bytes->copy(a.sent, limits::kMetaPieceBytes, w);
  wire::end_message(w, at);
  return a.sent == size;
}

void CatalogFeed::pump(Time now, env::Outbox& out) {
  if (!encoded_ahead_ && !(encoded_ahead_ = meta::encode_ahead(past_.back().tables))) out.wake_at(now + kLookAgain);
  if (askers_.empty()) return;
  std::size_t bytes = 0;
  bool blocked = true, encoding = false;
  std::erase_if(askers_, [&](Asker& a) {
    if (a.bytes && !a.bytes->prepared() && (encoding || (encoding = !a.bytes->prepare_some()))) return blocked = false;
    while (bytes < kBytesAtOnce && out.backlog(a.link) < kUnsentMax) {
      const std::size_t before = a.sent;
      const bool last = send_piece(a, out.link(a.link));
      blocked = false;
      bytes += a.sent - before;
      if (last) return true;
    }
    return false;
  });
  std::rotate(askers_.begin(), askers_.begin() + (askers_.empty() ? 0 : 1), askers_.end());  // in turns
  if (!askers_.empty()) out.wake_at(now + (blocked ? kLookAtSlow : kLookAgain));
}

}  // namespace ndb::control
