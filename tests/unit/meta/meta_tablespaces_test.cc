// Tablespaces and log file groups in the catalog, and which columns are on disk.
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

using DiskVerb = ChangeDiskObjects::Change;
using Numbers = std::vector<std::uint16_t>;

ChangeDiskObjects disk(DiskVerb change, std::string name, std::string file = {}) {
  return {change, std::move(name), std::move(file)};
}

Story with_tablespace() {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithDiskData});
  s.ok(disk(DiskVerb::create_tablespace, "ts", "a.dat"));
  return s;
}

Table notes_in(std::string tablespace) {
  Table t = table_named("notes");
  t.columns.push_back({.name = "seen", .storage = Storage::memory});
  t.columns.push_back({.name = "body", .type = Type::text});
  t.on_disk = true;
  t.tablespace = std::move(tablespace);
  return t;
}

void settle(Story& s, TableId id) { s.ok(StorageSettled{id, s.c.table(id)->disk.pass}); }

}  // namespace

TEST_CASE("tablespaces need their feature level, their group, and free names") {
  Story s = small_cluster();
  ChangeDiskObjects space = disk(DiskVerb::create_tablespace, "ts", "a.dat");
  s.refused(Error::illegal_change, space);
  s.refused(Error::illegal_change, CreateTable{notes_in("")});
  s.ok(RaiseLevel{kLevelWithDiskData});
  space.logfile_group = "LG";
  s.refused(Error::no_such_disk_object, space);
  s.ok(disk(DiskVerb::create_logfile_group, "lg", "u.log"));
  s.ok(space);
  CHECK(s.c.disk.space("TS")->open_bytes() == kInitialSize);
  s.refused(Error::disk_object_exists, space);
  for (const char* name : {"a.dat", "./a.dat", "u.log"})
    s.refused(Error::disk_object_exists, disk(DiskVerb::add_datafile, "ts", name));
  for (const char* name : {"", ".", "/tmp/x", "../x", "a/../../x", "x/", "a\nb"}) {
    s.refused(Error::bad_file_name, disk(DiskVerb::add_datafile, "ts", name));
    s.refused(Error::bad_file_name, disk(DiskVerb::add_undofile, "lg", name));
  }
  s.refused(Error::bad_definition, ChangeDiskObjects{DiskVerb::add_datafile, "ts", "small", 4096});
  s.refused(Error::disk_object_in_use, disk(DiskVerb::drop_logfile_group, "lg"));
  s.ok(disk(DiskVerb::drop_datafile, "ts", "a.dat"));
  s.refused(Error::no_such_disk_object, CreateTable{notes_in("ts")});
  s.ok(disk(DiskVerb::drop_tablespace, "ts"));
  s.ok(disk(DiskVerb::drop_logfile_group, "lg"));
  s.ok(disk(DiskVerb::create_tablespace, "ts", "a.dat"));
  CHECK(s.c.disk.space("ts")->files.at(0).id == 4);  // no id is used twice
}

TEST_CASE("keys and indexed columns stay in memory, and long values follow their columns") {
  Story s = with_tablespace();
  s.refused(Error::no_such_disk_object, CreateTable{notes_in("other")});
  Table t = notes_in("ts");
  t.fully_replicated = GENERATE(false, true);
  const bool indexed = GENERATE(false, true);
  if (indexed) t.unique = {{"u", {1}}};
  s.ok(CreateTable{t});
  const Table made = *s.c.table("notes");
  CHECK(made.disk == DiskPlacement{s.c.disk.space("ts")->id, indexed ? Numbers{3} : Numbers{1, 3}, 0, {}, {}});
  CHECK(s.c.table(made.side)->disk.columns == Numbers{2});
  for (const TableId copy : made.copies) CHECK(s.c.table(copy)->disk == made.disk);
  for (const UniqueIndex& u : made.unique) CHECK_FALSE(s.c.table(u.table)->disk.any());
  CHECK(s.c.disk.space(kDefaultTablespace) == nullptr);
  s.refused(Error::disk_object_in_use, disk(DiskVerb::drop_tablespace, "ts"));
}

TEST_CASE("the default tablespace appears with its first table, and grows up to its limit") {
  Story s = with_tablespace();
  s.ok(CreateTable{notes_in("")});
  const TablespaceId id = s.c.table("notes")->disk.tablespace;
  CHECK(s.c.disk.space(id)->open_bytes() == kDefaultGrowth);
  s.ok(ChangeDiskObjects{.change = DiskVerb::set_growth, .name = "ndb_default", .max_bytes = 100 * kSizeUnit});
  CHECK(s.ok(GrowTablespace{id, kDefaultGrowth, kDefaultGrowth}).changed);
  CHECK_FALSE(s.ok(GrowTablespace{id, kDefaultGrowth, kDefaultGrowth}).changed);
  CHECK(s.c.disk.space(id)->open_bytes() == 100 * kSizeUnit);
  CHECK_FALSE(s.c.disk.space(id)->can_grow());
  CHECK(full_sentence(s.c, {s.c.table("notes")->id})
            .ends_with("ndb_default ADD DATAFILE 'data3.dat' INITIAL_SIZE 128M ENGINE=NDB"));
}

TEST_CASE("a data file with rows is closed first, and the last one stays") {
  Story s = with_tablespace();
  s.ok(CreateTable{notes_in("ts")});
  s.refused(Error::disk_object_in_use, disk(DiskVerb::drop_datafile, "ts", "a.dat"));
  s.ok(disk(DiskVerb::add_datafile, "ts", "b.dat"));
  const auto id = static_cast<DataFileId>(s.ok(disk(DiskVerb::drop_datafile, "ts", "a.dat")).ids.at(0));
  CHECK(s.c.disk.file(id)->closed == s.c.version);
  s.refused(Error::disk_object_in_use, disk(DiskVerb::drop_datafile, "ts", "b.dat"));
  CHECK_FALSE(s.ok(DataFileDrained{id + 1}).changed);
  s.ok(DataFileDrained{id});
  CHECK(s.c.disk.file(id) == nullptr);
}

TEST_CASE("columns move with one entry and a pass, which a later change replaces") {
  Story s = with_tablespace();
  s.ok(CreateTable{notes_in("ts")});
  Table t = *s.c.table("notes");
  const TablespaceId first = t.disk.tablespace;
  t.columns[1].storage = Storage::memory;
  CHECK(s.ok(RedefineTable{t}).ids.empty());
  const Version replaced = s.c.version;
  CHECK(s.c.table(t.id)->disk == DiskPlacement{first, {3}, replaced, {1}, {}});
  CHECK(s.c.table(t.side)->disk.pass == 0);
  forget_storage(&t);
  s.ok(RedefineTable{t});
  CHECK(s.c.table(t.id)->disk == DiskPlacement{0, {}, s.c.version, {1, 3}, {first}});
  CHECK_FALSE(s.ok(StorageSettled{t.id, replaced}).changed);
  settle(s, t.id);
  s.refused(Error::disk_object_in_use, disk(DiskVerb::drop_tablespace, "ts"));
  settle(s, t.side);
  s.ok(disk(DiskVerb::drop_tablespace, "ts"));
}

TEST_CASE("an ordered index on a disk column waits until the column is in memory") {
  Story s = with_tablespace();
  s.ok(CreateTable{notes_in("ts")});
  Table t = *s.c.table("notes");
  AlterTable add;
  add.table = "notes";
  add.index = {"by_v", {{1}}};
  s.refused(Error::illegal_change, add);
  t.ordered = {add.index};
  const std::uint64_t job = s.ok(RedefineTable{t}).ids.at(0);
  CHECK(s.c.table(t.id)->disk.leaving == Numbers{1});
  s.refused(Error::not_ready, AdvanceAlteration{job, s.c.jobs.at(job).view});
  settle(s, t.id);
  for (int step = 0; step < 9 && s.c.jobs.at(job).active(); step++) s.ok(AdvanceAlteration{job, s.c.jobs.at(job).view});
  CHECK(s.c.table(t.id)->ordered.size() == 1);
  CHECK(s.c.table(t.id)->disk == DiskPlacement{t.disk.tablespace, {3}, 0, {}, {}});
}

TEST_CASE("the first start creates the objects of the configuration, as a dump of them would") {
  StoredConfig image = image_of(1, {1});
  image.nodes[0].values["InitialLogfileGroup"] = "name=lg; undo_buffer_size=8M; u1.log:250M; u2.log:150M";
  image.nodes[0].values["InitialTablespace"] = "extent_size=8M;d1.dat:2G ; d2.dat : 4g;";
  Story s;
  ChangeConfig config = s.config_change(image);
  config.feature_level = GENERATE(kLevelWithSeals, kLevelWithDiskData);
  s.ok(config);
  s.join({1});
  s.ok(StartCluster{{1}});
  std::string dump;
  for (const ChangeDiskObjects& x : changes_that_create(s.c.disk)) dump += statement_of(x) + "\n";
  CHECK(dump ==
        (config.feature_level == kLevelWithSeals
             ? ""
             : "CREATE LOGFILE GROUP lg ADD UNDOFILE 'u1.log' INITIAL_SIZE 250M UNDO_BUFFER_SIZE 8M ENGINE=NDB\n"
               "ALTER LOGFILE GROUP lg ADD UNDOFILE 'u2.log' INITIAL_SIZE 150M ENGINE=NDB\n"
               "CREATE TABLESPACE `DEFAULT-TS` ADD DATAFILE 'd1.dat' USE LOGFILE GROUP lg EXTENT_SIZE 8M "
               "INITIAL_SIZE 2G ENGINE=NDB\n"
               "ALTER TABLESPACE `DEFAULT-TS` ADD DATAFILE 'd2.dat' INITIAL_SIZE 4G ENGINE=NDB\n"));
  for (const char* wrong : {"name=ts", "d.dat", "d.dat:1X", "../d:1G", "size=1M;d:1G", "d:1G;d:2G", "d:99999999999T"})
    CHECK_FALSE(initial_tablespace(wrong).ok());
}
