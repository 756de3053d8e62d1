#include "cli/pace.h"

#include "base/text.h"

namespace ndb::cli {
namespace {

// "5ms" -> 5000; also us and s, and 0.
bool parse_latency(std::string_view text, std::int64_t* us) {
  struct Unit {
    std::string_view name;
    std::int64_t us;
  };
  for (const Unit unit : {Unit{"us", 1}, Unit{"ms", 1000}, Unit{"s", 1000000}}) {
    if (!text.ends_with(unit.name)) continue;
    if (!parse_number(text.substr(0, text.size() - unit.name.size()), us) || *us < 0 || *us > 3600000000 / unit.us)
      return false;
    *us *= unit.us;
    return true;
  }
  *us = 0;
  return text == "0";
}

}  // namespace

void PaceOptions::declare(Options& o) {
  o.text("--rate", &rate, "move at most so many rows a second, in the whole cluster; 0 = no limit", "ROWS");
  o.text(
      "--max-p99", &max_p99,
      "slow down while the slowest hundredth of the clients' requests takes longer, such as 5ms or 800us; 0 = no limit",
      "TIME");
}

Failure PaceOptions::add_to(Tool::Keys* keys) const {
  std::int64_t n = 0;
  if (!rate.empty()) {
    if (!parse_number(rate, &n) || n < 0 || n > UINT32_MAX)
      return {Error::bad_message, "--rate '" + rate + "' is no number of rows a second"};
    keys->emplace_back("rate", std::to_string(n));
  }
  if (!max_p99.empty()) {
    if (!parse_latency(max_p99, &n))
      return {Error::bad_message, "--max-p99 '" + max_p99 + "' is no time; write it like 5ms, 800us or 1s"};
    keys->emplace_back("max_p99_us", std::to_string(n));
  }
  return {};
}

std::vector<std::string> PaceOptions::words() const {
  std::vector<std::string> given;
  if (!rate.empty()) given.push_back("--rate=" + rate);
  if (!max_p99.empty()) given.push_back("--max-p99=" + max_p99);
  return given;
}

}  // namespace ndb::cli
