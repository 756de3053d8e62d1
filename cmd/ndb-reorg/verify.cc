// Compares what the replicas of each fragment report: rows, and an order-independent checksum over them. Under traffic,
// replicas may briefly differ by a few rows. So a fragment is good when one look finds its replicas equal, and bad when
// several looks find the same difference: a missing row stays missing while others are written.
#include <map>

#include "base/text.h"
#include "view/json_value.h"
#include "commands.h"
#include "os/waiting.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

constexpr int kLooks = 5;      // with the same difference, or with replicas that do not answer
constexpr int kLooksMax = 50;  // with differences that change
constexpr Time kBetweenLooks = 200 * kMillisecond;

struct Replica {
  std::string fragment, node, role, checksum;
  std::uint64_t rows = 0, bytes = 0;
};
struct Verdict {
  std::string table;
  std::vector<Replica> replicas;
  std::uint64_t rows = 0;
  std::uint64_t silent = 0;         // replicas in sync that did not answer
  std::uint64_t absent = 0;         // replicas on members that are down or joining
  std::string different, changing;  // fragments, "0,3"
};

// What the looks so far say of a fragment.
struct Fragment {
  bool equal = false;
  bool different = false;
  std::map<std::string, int> differences;  // difference from the first replica -> number of looks that found it
};
using Fragments = std::map<std::string, Fragment>;  // by number

// A sum over the rows, modulo 2^64.
std::uint64_t checksum(const JsonValue& replica) {
  return std::strtoull(replica["checksum"].text.c_str(), nullptr, 16);
}

Verdict judge(const std::string& table, const JsonValue& o, int look, Fragments* fragments) {
  Verdict v;
  v.table = table;
  for (const JsonValue& f : o["distribution"]["fragments"].items) {
    if (f["group"].is_null()) continue;
    const std::string number = f["fragment"].text;
    const std::size_t expected = 1 + f["backups"].items.size();
    std::vector<JsonValue> replicas = f["replicas"].items;
    std::erase_if(replicas, [](const JsonValue& r) { return r["role"].text == "joining"; });
    v.rows += f["rows"].number();
    v.silent += expected - std::min(expected, replicas.size());
    v.absent += std::max<std::uint64_t>(f["members"].number(), expected) - expected;
    bool equal = true;
    std::string difference;
    for (const JsonValue& r : replicas) {
      const JsonValue& first = replicas.front();
      equal &= r["rows"].text == first["rows"].text && r["checksum"].text == first["checksum"].text;
      difference += fmt::format("{} {} ", r["rows"].number() - first["rows"].number(), checksum(r) - checksum(first));
      v.replicas.push_back(
          {number, r["node"].text, r["role"].text, r["checksum"].text, r["rows"].number(), r["bytes"].number()});
    }
    Fragment& known = (*fragments)[number];
    known.equal |= equal && (replicas.size() == expected || look >= kLooks);
    known.different |= !equal && ++known.differences[difference] >= kLooks;
    if (known.equal) continue;
    std::string& list = known.different ? v.different : v.changing;
    list += (list.empty() ? "" : ",") + number;
  }
  return v;
}

struct Verify final : Command {
  TableOptions which;

  void declare(Options& o) override { which.declare(o); }

  int run(Tool& tool) override {
    auto tables = which.tables(tool);
    if (!tables) return TableOptions::refuse(tool, tables.failure());
    std::vector<Verdict> verdicts;
    for (const std::string& t : *tables) {
      auto v = look(tool, t);
      if (!v) return Tool::unknown_command(v.failure()) ? tool.refuse_stock("verify") : tool.fail(v.failure());
      verdicts.push_back(std::move(*v));
    }
    std::string different, changing;
    std::uint64_t missing = 0;
    for (const Verdict& v : verdicts) {
      missing += v.silent + v.absent;
      add_fragments(&different, v.table, v.different);
      add_fragments(&changing, v.table, v.changing);
    }
    if (!different.empty()) {
      return tool.refuse("error 9033: replicas differ: " + different +
                         "; look at 'ndb-reorg status' and the nodes' logs");
    }
    if (tool.json()) {
      print_json(verdicts, missing, changing.empty());
    } else {
      // For all tables, people get only the verdict; programs also get the rows.
      if (!which.all || tool.format() == Format::tsv) print_table(tool, verdicts);
      if (tool.format() == Format::table && missing == 0 && changing.empty()) print_line(verdict_of(verdicts));
    }
    if (!changing.empty()) tool.note("rows change too fast to compare the replicas of " + changing);
    if (missing != 0) {
      tool.note(fmt::format("{} replicas are not in sync or did not answer; the others are equal", missing));
    }
    return missing == 0 && changing.empty() ? kExitDone : kExitDegraded;
  }

 private:
  static void add_fragments(std::string* list, const std::string& table, const std::string& fragments) {
    if (!fragments.empty()) *list += (list->empty() ? "table '" : ", table '") + table + "' fragment " + fragments;
  }

  static Result<Verdict> look(Tool& tool, const std::string& table) {
    Verdict v;
    Fragments fragments;
    const os::Waiting waiting("for the replicas of table " + table + " to agree");
    for (int i = 1; i <= kLooksMax; ++i) {
      auto r = tool.ask("ndb describe table", {{"name", table}});
      if (!r) return r.failure();
      auto o = JsonValue::parse(r->bulk);
      if (!o) return o.failure();
      v = judge(table, *o, i, &fragments);
      if (v.changing.empty() && (v.silent == 0 || i >= kLooks)) break;
      os::Waiting::sleep(kBetweenLooks);
    }
    return v;
  }

  static std::string verdict_of(const std::vector<Verdict>& verdicts) {
    std::uint64_t rows = 0, replicas = 0;
    for (const Verdict& v : verdicts) {
      rows += v.rows;
      replicas += v.replicas.size();
    }
    if (verdicts.empty()) return "there are no tables";
    const std::string tables = verdicts.size() == 1 ? "1 table" : show_count(verdicts.size()) + " tables";
    return tables + ", " + show_count(rows) + " rows, " + show_count(replicas) + " replicas: all replicas are equal";
  }

  static void print_table(const Tool& tool, const std::vector<Verdict>& verdicts) {
    Table table({"table", "fragment", "node", "role", "rows", "bytes", "checksum"});
    for (const Verdict& v : verdicts) {
      for (const Replica& r : v.replicas) {
        table.row({v.table, r.fragment, r.node, r.role, std::to_string(r.rows), std::to_string(r.bytes), r.checksum});
      }
    }
    table.print(tool.format());
  }

  static void print_json(const std::vector<Verdict>& verdicts, std::uint64_t missing, bool equal) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).member("replicas_equal", equal);
    j.member("missing", missing).name("tables").array();
    for (const Verdict& v : verdicts) {
      j.object().member("table", v.table).member("rows", v.rows).name("replicas").array();
      for (const Replica& r : v.replicas) {
        j.object().member("fragment", std::strtoull(r.fragment.c_str(), nullptr, 10));
        j.member("node", std::strtoull(r.node.c_str(), nullptr, 10)).member("role", r.role).member("rows", r.rows);
        j.member("bytes", r.bytes).member("checksum", r.checksum).end_object();
      }
      j.end_array().end_object();
    }
    print_line(j.end_array().end_object().text());
  }
};

}  // namespace

std::unique_ptr<Command> make_verify() { return make_command<Verify>(); }
}  // namespace ndb::cli
