// How the commands of ndb-cert end.
#pragma once
#include "cli/tool.h"
#include "text/json.h"

namespace ndb::cert {

// Prints `done` if something has changed. The answer is the exit status.
inline int say(cli::Tool& tool, const Result<bool>& changed, const std::string& done) {
  if (!changed) return tool.fail(changed.failure());
  const std::string text = *changed ? done : "nothing to do";
  text::Json json;
  json.object().member("format_version", 1).member("changed", *changed).member("text", text).end_object();
  cli::print_line(tool.json() ? json.text() : text);
  return cli::kExitDone;
}

}  // namespace ndb::cert
