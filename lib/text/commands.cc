#include "text/commands.h"

namespace ndb::text {

namespace {

#define NDB_BULK "#Content-Length!,Content-Type,Content-Transfer-Encoding"
#define NDB_CHANGE "request,#expect_version,#dry_run"
#define NDB_HOLDER "#lease,#connection"
#define NDB_DEFINE NDB_CHANGE ",origin,identity,lock,#member"

using enum env::Right;

constexpr CommandSpec kCommands[] = {
    // --- NDB: session
    {"get version", "", observe},
    {"set clientversion", "#major!,#minor!,#build!", observe},
    {"check connection", "", observe},
    {"get mgmd nodeid", "", observe},
    {"get session id", "", observe},
    {"get session", "#id!", observe},
    {"list sessions", "", observe},
    {"purge stale sessions", "", operate},
    {"end session", "", observe},
    {"bye", "", observe},
    {"start tls", "", observe},
    {"list certs", "", observe},
    {"get tls stats", "", observe},
    {"transporter connect", "", join},
    // --- NDB: status
    {"get status", "types", observe},
    {"get info clusterlog", "", observe},
    {"get cluster loglevel", "", observe},
    {"show config", "Section,#NodeId,Name", observe},
    {"show variables", "", observe},
    // --- NDB: node ids and configuration
    {"get nodeid", "#version!,#nodetype!,#nodeid,user!,password!,public key!,endian,name,#timeout,#log_event", operate},
    {"get config", "#version!,#node,#nodetype,#from_node", observe},
    {"get config_v2", "#version!,#node,#nodetype,#from_node", observe},
    {"set config", "#Content-Length!,Content-Type!,Content-Transfer-Encoding!", operate},
    {"set config_v2", "#Content-Length!,Content-Type!,Content-Transfer-Encoding!", operate},
    {"reload config", "config_filename,#mycnf,#force", operate},
    {"set ports", "#node!,#num_ports!,*", join},
    {"get connection parameter", "#node1!,#node2!,#param!", observe},
    {"set connection parameter", "#node1!,#node2!,#param!,#value!", join},
    {"set parameter", "node!,parameter!,value!", operate},
    // --- NDB: start and stop
    {"start", "#node!", operate},
    {"start all", "", operate},
    {"stop", "node!,#abort!", operate},
    {"stop v2", "node!,#abort!,#force", operate},
    {"stop all", "#abort!,stop", operate},
    {"restart node", "node!,#initialstart,#nostart,#abort", operate},
    {"restart node v2", "node!,#initialstart,#nostart,#abort,#force", operate},
    {"restart all", "#initialstart,#nostart,#abort", operate},
    {"enter single user", "#nodeId!", operate},
    {"exit single user", "", operate},
    // --- NDB: node groups and backup
    {"create nodegroup", "nodes!", operate},
    {"drop nodegroup", "#ng!", operate},
    {"start backup", "#completed,#backupid,#backuppoint,encryption_password,#password_length", operate},
    {"abort backup", "#id!", operate},
    // --- NDB: logs and events
    {"set loglevel", "#node!,category!,#level!", operate},
    {"set cluster loglevel", "#node!,category!,#level!", operate},
    {"set logfilter", "#level!,#enable!", operate},
    {"listen event", "#node,#parsable,filter!", observe},
    {"report event", "#length!,data!", join},
    {"dump events", "#type!,nodes", observe},
    {"dump state", "#node!,args!", operate},
    {"insert error", "#node!,#error!", operate},
    {"set trace", "#node!,#trace!", operate},
    {"log signals", "#node!,blocks!,#in!,#out!", operate},
    {"start signallog", "#node!", operate},
    {"stop signallog", "#node!", operate},
    // --- our own: asking
    {"ndb check connection", "", observe},
    {"ndb status", "#fresh", observe},
    {"ndb wait", "#version,#timeout", observe},
    {"ndb get catalog", "#have", observe},
    {"ndb get config", "#generation,#effective,#node", observe},
    {"ndb config history", "#limit", observe},
    {"ndb list tables", "", observe},
    {"ndb describe table", "name!", observe},
    {"ndb list jobs", "", observe},
    {"ndb show job", "#job", observe},
    {"ndb list events", "#after,#limit", observe},
    {"ndb list backups", "", observe},
    {"ndb report archiver", "directory!,cluster,host,remote,trouble,#lag_s,#behind_s,#gap,#stopped", read},
    {"ndb get protection", "", observe},
    {"ndb note protection", NDB_BULK "," NDB_CHANGE, read},
    {"ndb publish objects", "", write},
    {"ndb metrics", "#openmetrics", observe},
    {"ndb audit", "", operate},
    {"ndb renew certificate", "", observe},
    {"ndb map", "table,drain,#plan", observe},
    {"ndb job record", "#job", observe},
    {"ndb activity", "#brief", observe},
    {"ndb usage", "", observe},
    // --- our own: changing
    {"ndb apply config", NDB_BULK "," NDB_CHANGE ",#expect_generation,message,who,source,#accept_warnings", operate},
    {"ndb rollback config", NDB_CHANGE ",#generation!,#expect_generation,message,who", operate},
    {"ndb create nodegroup", NDB_CHANGE ",nodes!,#lowest_id", operate},
    {"ndb drop nodegroup", NDB_CHANGE ",#group!", operate},
    {"ndb add member", NDB_CHANGE ",#group!,#node!,#force,#replaces,#running", operate},
    {"ndb remove member", NDB_CHANGE ",#group!,#node!,#force", operate},
    {"ndb create table", NDB_BULK "," NDB_HOLDER "," NDB_DEFINE ",copy_of", schema},
    {"ndb redefine table", NDB_BULK "," NDB_HOLDER "," NDB_DEFINE ",based_on,from,origins", schema},
    {"ndb rename tables", NDB_BULK "," NDB_DEFINE, schema},
    {"ndb exchange table", NDB_BULK "," NDB_DEFINE ",from!", schema},
    {"ndb release table", NDB_HOLDER "," NDB_DEFINE ",name!", schema},
    {"ndb alter table", NDB_BULK "," NDB_DEFINE ",name!", schema},
    {"ndb drop table", NDB_DEFINE ",name!,#if_exists,#unchecked,#for_copy", schema},
    {"ndb create database", NDB_DEFINE ",database!,collation,server_collation,comment,#if_not_exists", schema},
    {"ndb alter database", NDB_DEFINE ",database!,collation!,server_collation,comment", schema},
    {"ndb drop database", NDB_DEFINE ",database!,#if_exists,#unchecked", schema},
    {"ndb change disk objects",
     NDB_DEFINE
     ",change!,object!,file,logfile_group,#bytes,#extent_bytes,#buffer_bytes,#grow_bytes,#max_bytes,#if_needed",
     operate},
    {"ndb start reorg",
     "#Content-Length,Content-Type," NDB_CHANGE ",table,#all,#resume_on_failure,drain,#rate,#max_p99_us", operate},
    {"ndb set reorg", NDB_CHANGE ",#job,#rate,#max_p99_us,#paused", operate},
    {"ndb cancel reorg", NDB_CHANGE ",#job", operate},
    {"ndb start backup", "#Content-Length,Content-Type," NDB_CHANGE ",#backup,table,directory,recipient,#compress",
     operate},
    {"ndb abort backup", NDB_CHANGE ",#backup", operate},
    {"ndb remove backup", NDB_CHANGE ",#backup!", operate},
    {"ndb expect backups", NDB_BULK "," NDB_CHANGE, operate},
    {"ndb upgrade", NDB_CHANGE, operate},
    {"ndb enable node", NDB_CHANGE ",#node!", operate},
    {"ndb disable node", NDB_CHANGE ",#node!", operate},
    // --- our own: processes
    {"ndb stop node", "nodes!,#abort,#force,#dry_run", operate},
    {"ndb restart node", "nodes!,#initial,#nostart,#abort,#force,#dry_run", operate},
    {"ndb start node", "nodes!", operate},
    {"ndb set live", "nodes!,name!,value,#keep,#dry_run", operate},
    {"ndb kill", "request,#id!,#dry_run", operate},
    {"ndb report failure", "#node!,text!", join},
};

#undef NDB_BULK
#undef NDB_CHANGE
#undef NDB_DEFINE
#undef NDB_HOLDER

}  // namespace

std::span<const CommandSpec> commands() noexcept { return kCommands; }

}  // namespace ndb::text
