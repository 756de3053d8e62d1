#include "txn/outcomes.h"

#include <algorithm>
#include <utility>

#include "base/work.h"

namespace ndb::txn {

void Outcomes::Window::make_room(std::uint64_t number) {
  const auto slot_of = [this](std::uint64_t v) -> std::uint64_t& { return slots[v >> 2 & (slots.size() - 1)]; };
  while (slot_of(number << 2) != at(number)) {
    for (const std::uint64_t v : std::exchange(slots, std::vector<std::uint64_t>(2 * slots.size()))) {
      if (v != 0) slot_of(v) = v;
    }
  }
}

void Outcomes::touch(std::uint64_t session) {
  if (const auto i = sessions_.find(session); i != sessions_.end())
    return order_.splice(order_.end(), order_, i->second);
  sessions_[session] = order_.insert(order_.end(), {session, evicted_});
  work::add(4);
  if (order_.size() <= kSessionsMax) return;
  evicted_ = std::max(evicted_, order_.front().used);
  sessions_.erase(order_.front().id);
  order_.pop_front();
  asked_ = nullptr;
}

void Outcomes::note_eviction(Time now) {
  evicted_ = now;
  for (Session& s : order_) s.evicted_before = now;
}

std::size_t Outcomes::bytes() const {
  std::size_t bytes = 0;
  for (const Session& s : order_) bytes += 12 + 8 * s.window.slots.size();
  work::add(order_.size() / 4);
  return bytes;
}

void Outcomes::encode(Writer& w) const {
  w.u32(static_cast<std::uint32_t>(order_.size()));
  for (const Session& s : order_) encode_session(s.id, w);
}

std::vector<std::uint64_t> Outcomes::sessions_newest_first() const {
  std::vector<std::uint64_t> ids;
  for (auto s = order_.rbegin(); s != order_.rend(); ++s) ids.push_back(s->id);
  return ids;
}

void Outcomes::encode_some(std::vector<std::uint64_t>* sessions, std::size_t bytes_max, Writer& w) const {
  const std::size_t head_at = w.size();
  std::uint32_t n = 0;
  w.u32(n);
  for (; !sessions->empty() && (n == 0 || w.size() - head_at < bytes_max); sessions->pop_back()) {
    if (!sessions_.contains(sessions->back())) continue;
    encode_session(sessions->back(), w);
    n++;
  }
  w.patch(head_at, n);
}

void Outcomes::encode_session(std::uint64_t session, Writer& w) const {
  const auto& win = sessions_.at(session)->window.slots;
  auto n = static_cast<std::uint32_t>(std::count_if(win.begin(), win.end(), [](std::uint64_t v) { return v != 0; }));
  w.u64(session);
  w.u32(n);
  for (std::uint64_t v : win) {
    if (v != 0) w.u64(v);
  }
}

bool Outcomes::decode(Reader& r, Time now) {
  clear();
  arrived_ = now;
  return take(r, 0);
}

std::uint64_t Outcomes::encode_after(std::uint64_t session, std::size_t bytes_max, Writer& w) const {
  std::vector<std::uint64_t> rest;
  for (const Session& s : order_) {
    if (s.id > session) rest.push_back(s.id);
  }
  std::sort(rest.begin(), rest.end());
  work::add(order_.size());
  const std::size_t head_at = w.size();
  w.u32(0);
  std::uint32_t n = 0;
  for (std::uint64_t s : rest) {
    const std::size_t before = w.size();
    encode_session(s, w);
    if (n > 0 && w.size() - head_at > bytes_max) {
      w.truncate(before);
      w.patch(head_at, n);
      return session;
    }
    n++;
    session = s;
  }
  w.patch(head_at, n);
  return UINT64_MAX;
}

bool Outcomes::merge(Reader& r, Time now) {
  arrived_ = now;
  return take(r, now);
}

bool Outcomes::take(Reader& r, Time used) {
  std::uint32_t n = r.u32();
  if (n > kSessionsMax) return false;
  for (std::uint32_t i = 0; i < n && !r.bad(); i++) {
    std::uint64_t s = r.u64();
    std::uint32_t k = r.u32();
    if (k > kWindow || s == 0) return false;
    touch(s);
    work::add(k / 16);
    order_.back().used = used;
    for (std::uint32_t j = 0; j < k; j++) keep(r.u64());
  }
  return !r.bad();
}

void Outcomes::clear() {
  sessions_.clear();
  order_.clear();
  asked_ = nullptr;
}

}  // namespace ndb::txn
