#include "compat/options.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::compat {
namespace {

constexpr ProgramName kProgramNames[] = {
    {"ndbd", kNdbd, "ndb-node", "ndbd", "", 2, 1, "-c mgm1 --ndb-nodeid=1"},
    {"ndbmtd", kNdbd, "ndb-node", "ndbd", "", 2, 1, "-c mgm1 --ndb-nodeid=1"},
    {"ndb_mgmd", kMgmd, "ndb-mgmd", "ndb_mgmd", "", 2, 1, "-f config.ini"},
    {"ndb_mgm", kMgm, "ndb-mgm", "ndb_mgm", " [HOST [PORT]]", 2, 255, "-e SHOW"},
    {"ndb_config", kConfig, "ndb-config", "", "", 255, 255, "-q nodeid,host"},
    {"ndb_restore", kRestore, "ndb-restore", "ndb_restore", " [PATH [DATABASE [TABLE...]]]", 2, 1,
     "-b 1 -n 1 -m -r BACKUP-1"},
    {"ndb_import", kImport, "ndb-import", "", " DATABASE FILE...", 1, 1, "shop orders.tsv"},
    {"ndb_waiter", kWaiter, "", "ndb_waiter", " [CONNECTSTRING]", 2, 1, "--timeout=60"},
    {"ndb_desc", kDesc, "", "", " TABLE...", 2, 1, "-d shop orders"},
    {"ndb_show_tables", kShowTables, "", "", " [TABLE]", 2, 1, "-c mgm1"},
    {"ndb_select_all", kSelectAll, "", "", " TABLE [INDEX]", 2, 1, "-d shop orders"},
    {"ndb_select_count", kSelectCount, "", "", " TABLE...", 2, 1, "-d shop orders"},
};

constexpr unsigned kEveryProgram = 0xffff, kServers = kNdbd | kMgmd, kClients = kEveryProgram & ~kServers,
                   kScanners = kSelectAll | kSelectCount;

constexpr Option kOptionTable[] = {
#define NDB_OPTION(programs, name, letter, takes, effect, target, note) \
  {programs, name, letter, Takes::takes, Effect::effect, target, note},
#include "compat/options.def"
#undef NDB_OPTION
};

const char* effect_word(Effect e) {
  return e == Effect::none ? "no effect" : e == Effect::refused ? "refused" : "works";
}

const char* value_word(Takes t) {
  return t == Takes::nothing ? "" : t == Takes::number ? "=N" : t == Takes::optional ? "[=TEXT]" : "=TEXT";
}

}  // namespace

std::span<const ProgramName> program_names() { return kProgramNames; }
std::span<const Option> options() { return kOptionTable; }

const ProgramName* find_program(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const auto* found = std::ranges::find(kProgramNames, name, &ProgramName::name);
  return found == std::end(kProgramNames) ? nullptr : found;
}

const ProgramName& counterpart_of(std::string_view tool) {
  static constexpr ProgramName kNoCounterpart{"", kOtherTool, "", "", "", 2, 1};
  const auto* found = std::ranges::find(kProgramNames, tool, &ProgramName::tool);
  return found == std::end(kProgramNames) || tool.empty() ? kNoCounterpart : *found;
}

std::string_view Option::key() const {
  if (target.empty() || effect == Effect::refused) return name;
  const std::string_view plain = target.substr(target.starts_with('!') ? 1 : 0);
  return plain.substr(0, plain.find('='));
}

const Option* find_option(Program program, std::string_view name) {
  for (const Option& o : kOptionTable) {
    if ((o.programs & program) != 0 && o.name == name) return &o;
  }
  return nullptr;
}

const Option* find_option(Program program, char letter) {
  for (const Option& o : kOptionTable) {
    if ((o.programs & program) != 0 && o.letter == letter && letter != 0) return &o;
  }
  return nullptr;
}

std::string help_text(const ProgramName& program) {
  std::string text = fmt::format("Usage: {} [OPTIONS]{}\n", program.name, program.operands);
  for (const std::string_view kind : {"works", "no effect", "refused"}) {
    text += kind == "works" ? "\nOptions:\n" : kind == "refused" ? "\nRefused:\n" : "\nAccepted without effect:\n";
    for (const Option& o : kOptionTable) {
      if ((o.programs & program.program) == 0 || effect_word(o.effect) != kind) continue;
      const std::string letter = o.letter == 0 ? "   " : fmt::format("-{},", o.letter);
      text += fmt::format("  {} {:36} {}\n", letter, fmt::format("--{}{}", o.name, value_word(o.takes)), o.note);
    }
  }
  return text + fmt::format("\nExample:\n  $ {} {}\n\nSee ndb-compat(1).\n", program.name, program.example);
}

std::string options_as_tsv() {
  std::string text = "program\toption\tletter\tvalue\teffect\tnote\n";
  for (const ProgramName& p : kProgramNames) {
    for (const Option& o : kOptionTable) {
      if ((o.programs & p.program) == 0) continue;
      text += fmt::format("{}\t--{}\t-{}\t{}\t{}\t{}\n", p.name, o.name, std::string(o.letter == 0 ? 0 : 1, o.letter),
                          o.takes == Takes::nothing ? "-" : value_word(o.takes), effect_word(o.effect), o.note);
    }
  }
  return text;
}

}  // namespace ndb::compat
