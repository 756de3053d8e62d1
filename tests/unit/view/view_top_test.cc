// The live view: what comes first, and what is left out when there is no room.
#include <catch2/catch.hpp>

#include "view/top.h"

using namespace ndb;
using namespace ndb::view;

namespace {

NodeStatus data_node(NodeId id, std::string state = "in_sync") {
  NodeStatus n;
  n.id = id;
  n.type = "data";
  n.host = "db" + std::to_string(id);
  n.state = std::move(state);
  n.connected = n.state == "in_sync";
  n.group = GroupId{0};
  if (!n.connected) return n;
  n.reads_per_s = 12000;
  n.writes_per_s = 300;
  n.read_p99_us = 35;
  n.transaction_p99_us = 1250;
  n.memory_used = 50;
  n.memory_total = 100;
  n.rows = 1000000;
  return n;
}

TopView of_nodes(std::vector<NodeStatus> nodes) {
  TopView v;
  v.status.name = "shop";
  v.status.started = true;
  v.status.leader = 1;
  for (NodeStatus& n : nodes) v.status.nodes.push_back(std::move(n));
  return v;
}

std::size_t line_with(const std::vector<std::string>& lines, std::string_view words) {
  for (std::size_t i = 0; i < lines.size(); i++) {
    if (lines[i].find(words) != std::string::npos) return i;
  }
  FAIL("no line has '" << words << "'");
  return 0;
}

}  // namespace

TEST_CASE("problems come first, then nodes, then jobs with the time that is left") {
  TopView v = of_nodes({data_node(1), data_node(2, "down")});
  Job j;
  j.id = 7;
  j.state = "running";
  j.phase = "copying";
  j.table = "ips";
  j.rows_to_move = 1000;
  j.rows_moved = 610;
  j.seconds_left = 12;
  v.jobs = {j};
  v.reads = {1, 2, 3};
  const std::vector<std::string> lines = top_lines(v, 0, 0, false);
  CHECK(line_with(lines, "shop") == 0);
  const std::size_t problem = line_with(lines, "node 2 is down"), node = line_with(lines, "in_sync"),
                    job = line_with(lines, "61 %  copying, 12.0 s left");
  CHECK((problem == 1 && problem < node && node < job));
  CHECK(lines[node] == "    1      0     12,000        300      35 µs     1.2 ms    50 %      1,000,000  in_sync");
  CHECK(line_with(lines, "▃▅█") > node);
}

TEST_CASE("a small terminal shows what fits, and nodes with problems before others") {
  std::vector<NodeStatus> nodes;
  for (NodeId id = 1; id <= 60; id++) nodes.push_back(data_node(id, id == 57 ? "down" : "in_sync"));
  const TopView v = of_nodes(std::move(nodes));
  for (const std::size_t height : {5u, 12u, 24u}) {
    for (const std::size_t width : {20u, 80u}) {
      const std::vector<std::string> lines = top_lines(v, width, height, false);
      INFO(width << " x " << height);
      CHECK(lines.size() <= height);
      for (const std::string& l : lines) {
        std::size_t letters = 0;
        for (const char c : l) letters += (static_cast<unsigned char>(c) & 0xc0) != 0x80;
        CHECK(letters <= width);
      }
    }
  }
  const std::vector<std::string> lines = top_lines(v, 0, 24, false);
  CHECK(line_with(lines, "   57 ") < line_with(lines, "    1 "));
  CHECK(line_with(lines, "more data nodes") == lines.size() - 1);
}

TEST_CASE("colours are for terminals only") {
  const TopView v = of_nodes({data_node(1), data_node(2, "down")});
  const auto has_codes = [](const std::vector<std::string>& lines) {
    for (const std::string& l : lines) {
      if (l.find('\x1b') != std::string::npos) return true;
    }
    return false;
  };
  CHECK(has_codes(top_lines(v, 80, 24, true)));
  CHECK_FALSE(has_codes(top_lines(v, 80, 24, false)));
}
