// Object storage, through the program rclone (docs/decisions/0053-object-storage.md). Paths are relative to the remote.
//
// Each call starts one process, which costs about 0.1 s of processor time. Content is streamed, so memory does not
// depend on the size of an object. rclone takes a missing object for an empty one, so readers check sizes. A call
// that fails is made twice more, so a Source must be able to give its bytes again.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb::archive {

using Sink = std::function<Failure(Bytes piece)>;
using Source = std::function<Failure(const Sink& sink)>;  // gives all of its bytes to the sink

bool is_url(std::string_view text);

class Remote {
 public:
  // Refuses all but NAME:PATH and a path that begins with / or ./
  static Failure check(const std::string& location);
  // The same from any working directory, and without a slash at its end.
  static std::string normalised(const std::string& location);
  explicit Remote(std::string location, std::stop_token stop = {})  // a stop ends the call under way
      : location_(std::move(location)), stop_(std::move(stop)) {}
  const std::string& location() const { return location_; }
  std::string place_of(const std::string& path) const;

  using Listing = std::map<std::string, std::uint64_t>;   // names and sizes; that of a folder ends with a slash
  Result<Listing> list(const std::string& folder) const;  // empty if the folder does not exist
  Failure put(const std::string& path, std::uint64_t size, const Source& source) const;
  Failure put(const std::string& path, Bytes content) const;
  // Into the same paths below a local directory. Missing objects are left out.
  Failure get(const std::vector<std::string>& paths, const std::string& directory) const;
  Failure remove(const std::vector<std::string>& paths) const;

 private:
  const std::string& local_directory() const;
  Result<std::string> run(std::string_view action, std::vector<std::string> words, const Source& input) const;
  Result<std::string> run_once(std::string_view action, const std::vector<std::string>& words, const Source& input,
                               bool* was_refused) const;

  std::string location_;
  std::stop_token stop_;
  mutable std::optional<std::string> local_directory_;
};

}  // namespace ndb::archive
