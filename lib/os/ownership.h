// Lets root work in a user's directory without leaving files there that the user cannot open. The *owner* of a
// directory is its user, or its group if the user is root and the group may write there. Nothing here has an effect on
// owners unless the process is root's.
#pragma once
#include <string>

#include "base/errors.h"

namespace ndb::os {

// While this object lives, the calling thread uses files as the owner of the directory, or of its nearest parent that
// exists, provided that the owner can write there.
class AsOwnerOf {
 public:
  explicit AsOwnerOf(std::string directory);
  ~AsOwnerOf();
  AsOwnerOf(const AsOwnerOf&) = delete;
  AsOwnerOf& operator=(const AsOwnerOf&) = delete;

 private:
  bool has_switched_ = false;
};

// Gives a plain file or a directory of root's to the owner of the directory that it lies in.
void give_to_owner_of_directory(const std::string& path);
// Each new directory gets the owner of its parent.
Failure make_directories_for_owner(const std::string& path);

}  // namespace ndb::os
