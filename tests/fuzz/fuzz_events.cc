// Events in binary and as lines, the journal, and the arguments that name an origin: nothing crashes, and what is
// accepted reads back the same. The input is used as it is, and as edits of valid examples.
#include "follow/merge.h"
#include "replay/event_line.h"
#include "sql/ddl/alter_statements.h"
#include "sql/ddl/definition.h"
#include "text/table.h"

using namespace ndb;

namespace {

feed::Event example(std::uint8_t kind) {
  const auto state = [](const char* columns, TableId id) {
    meta::Table t = sql::parse_create_table(fmt::format("CREATE TABLE t (id INT PRIMARY KEY, {})", columns))->table;
    t.id = id;
    return follow::by_names(t);
  };
  static const meta::TableState before = state("a INT UNIQUE, b TEXT, CHECK (a > 0)", 1),
                                after = state("b VARCHAR(9) DEFAULT 'x', c INT, KEY (c, b)", 1);
  feed::Event e{{1, 2, 3, {4, 5}}};
  if (kind % 3 == 0) e.before = before, e.newest = e.after = after, e.newest_number = 9;
  if (kind % 3 == 1) e.database_before = e.database_after = meta::Database{"d"};
  if (kind % 3 == 2) e.storage = {.name = "s", .file = "f", .bytes = 1 << 20};
  return e;
}

std::string edited(std::string text, Bytes edits) {
  for (Reader r(edits); r.left() >= 3;) {
    const std::size_t at = r.u16() % text.size();
    text[at] = static_cast<char>(r.u8());
  }
  return text;
}

void read_line(Bytes text) {
  apply::Input input;
  apply::Line line;
  const auto e = input.parse(text, &line) ? apply::parse_event(line) : Failure{Error::bad_message, {}};
  if (!e || line.operation != "definition") return;
  if (e->before && e->after) sql::alter_statements(e->before, follow::merged(e->before, e->before, e->after));
  apply::write_event(*e);
}

void read_event(Bytes bytes) {
  Reader r(bytes);
  meta::SchemaEvent e, again;
  decode(r, &e);
  if (r.bad()) return;
  Writer first, second;
  encode(first, e);
  Reader back(first.view());
  decode(back, &again);
  encode(second, again);
  NDB_CHECK(back.done() && first.view() == second.view());
}

void read_journal(Bytes bytes) {
  Reader r(bytes);
  meta::SchemaJournal j;
  for (std::uint32_t n = decode_journal_head(r, &j); n > 0 && !r.bad(); n--) decode_journal_item(r, &j);
  if (r.bad()) return;
  j.identity_of(*example(0).after.table);
  j.append(example(1));
  Writer w;
  encode(w, j);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const feed::Event e = example(data[0]);
  meta::SchemaJournal journal;
  journal.append(e);
  journal.identify(1, example(0).after.identity);
  journal.pending[1] = {e.origin, e.after.identity};
  Writer event, whole;
  encode(event, e);
  encode(whole, journal);
  const bool raw = data[0] >= 128;
  read_line(raw ? std::string(bytes) : edited(apply::write_event(e), bytes));
  read_event(raw ? std::string(bytes) : edited(std::string(event.view()), bytes));
  read_journal(raw ? std::string(bytes) : edited(std::string(whole.view()), bytes));
  (void)text::parse_provenance(bytes.substr(0, data[0]), bytes);
  return 0;
}
