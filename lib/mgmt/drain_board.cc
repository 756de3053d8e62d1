#include "mgmt/drain_board.h"

#include "base/text.h"
#include "mgmt/session.h"
#include "text/reply.h"

namespace ndb::mgmt {
namespace {

constexpr Time kWaitStaysPosted = 5 * wire::kDrainBeat, kAbortStaysPosted = 60 * kSecond;
constexpr std::size_t kPostedMax = 64;

}  // namespace

bool DrainBoard::post(Time now, const wire::DrainNote& note) {
  std::erase_if(notes_, [&](const auto& entry) { return entry.second.until <= now; });
  const bool is_new = !notes_.contains(note.sentence);
  if (is_new && notes_.size() == kPostedMax) return false;
  Posted& posted = notes_[note.sentence];
  if (is_new) posted.number = ++last_;
  posted.until = now + (note.is_final ? kAbortStaysPosted : kWaitStaysPosted);
  posted.told_until = note.is_final ? now : now + wire::kDrainBeat;
  return is_new;
}

std::vector<std::string> DrainBoard::sentences(Time now) const {
  std::vector<std::string> all;
  for (const auto& [sentence, posted] : notes_) {
    if (now < posted.until) all.push_back(sentence);
  }
  return all;
}

void DrainBoard::write_reply(Time now, Session& session, std::string_view reply, Writer& out) const {
  const std::size_t end_of_keys = reply.starts_with("ndb ") ? reply.find("\n\n") : reply.npos;
  if (end_of_keys == reply.npos || session.drain_notes == last_) return out.raw(reply);
  text::Reply keys("");
  std::size_t count = 0;
  for (const auto& [sentence, posted] : notes_) {
    const bool is_news = posted.number > session.drain_notes && session.opened <= posted.told_until;
    if (is_news && now < posted.until) keys.key(fmt::format("drain{}", ++count), sentence);
  }
  session.drain_notes = last_;
  out.raw(reply.substr(0, end_of_keys + 1));
  out.raw(keys.done());
  out.raw(reply.substr(end_of_keys + 2));
}

}  // namespace ndb::mgmt
