#include "objects/startup_files.h"

namespace ndb::objects {

StartupFiles::StartupFiles(const Home& home, const ObjectNames& shared) : home_(&home) {
  for (const ObjectName& name : shared) {
    if (name.family() == kViews || name.family() == kTriggers) texts_[name] = home_->file_with(name);
  }
}

void StartupFiles::note(const ObjectName& name) {
  if (texts_.contains(name)) texts_[name] = home_->file_with(name);
}

void StartupFiles::forget(ObjectFamily family) {
  std::erase_if(texts_, [&](const auto& file) { return file.first.family() == family; });
}

// The version of a view is its whole file. That of a trigger is the time of its creation.
ObjectNames StartupFiles::changed(ObjectFamily family, const LocalFamily& kind, const Objects& now) const {
  ObjectNames names;
  for (const auto& [name, text] : texts_) {
    if (name.family() != family) continue;
    const std::optional<std::string> state = state_in(now, name);
    const bool is_replaced = state && text.find(kind.version(*state)) == std::string::npos;
    const bool is_dropped = !state && !text.empty() && home_->file_with(name).empty();
    if (is_replaced || is_dropped) names.insert(name);
  }
  return names;
}

}  // namespace ndb::objects
