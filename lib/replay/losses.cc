#include "replay/losses.h"

#include "base/text.h"

namespace ndb::restore {

void Losses::add(std::string sentence) {
  if (are_accepted_) {
    tool_.note("warning: " + sentence);
  } else {
    sentences_.push_back(std::move(sentence));
  }
}

Failure Losses::refusal() const {
  if (sentences_.empty()) return {};
  if (sentences_.size() == 1)
    return {Error::illegal_change, sentences_.front() + "; --accept-losses restores all the same"};
  for (const std::string& sentence : sentences_) tool_.note(sentence);
  return {Error::illegal_change,
          fmt::format("the restore would have these {} losses; --accept-losses accepts them", sentences_.size())};
}

}  // namespace ndb::restore
