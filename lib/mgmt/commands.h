// The commands of the text protocol, by topic: commands_<topic>.cc and cluster_log.cc. commands.cc says which function
// answers which command. Each answers its session, or marks it as waiting (Context::wait); then a finish_..() answers,
// when what it waits for is there or its time is over.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"
#include "mgmt/context.h"
#include "mgmt/metrics.h"
#include "mgmt/report.h"

namespace ndb::mgmt {

using Handler = void (*)(Context&, Session&, const Request&);
using Handlers = std::map<std::string_view, Handler>;
const Handlers& handlers();

// Calls `piece` once a step, until it says that it has answered.
void answer_in_pieces(Context&, Session&, const Request&, std::function<bool(Session&)> piece);

// --- The session itself
void get_version(Context&, Session&, const Request&);
void set_client_version(Context&, Session&, const Request&);
void check_connection(Context&, Session&, const Request&);
void get_mgmd_nodeid(Context&, Session&, const Request&);
void get_session_id(Context&, Session&, const Request&);
void get_session(Context&, Session&, const Request&);
void list_sessions(Context&, Session&, const Request&);
void purge_stale_sessions(Context&, Session&, const Request&);
void end_session_request(Context&, Session&, const Request&);
void bye(Context&, Session&, const Request&);
void start_tls(Context&, Session&, const Request&);
void list_certs(Context&, Session&, const Request&);
void get_tls_stats(Context&, Session&, const Request&);
void transporter_connect(Context&, Session&, const Request&);

// --- Node ids
void get_nodeid(Context&, Session&, const Request&);
void finish_node_id(Context&, Waiting& w, bool over);
void finish_host_names(Context&, Waiting& w, bool over);

// --- The state of the cluster
void get_status(Context&, Session&, const Request&);
void show_variables(Context&, Session&, const Request&);
void show_config(Context&, Session&, const Request&);
void ndb_status(Context&, Session&, const Request&);
void ndb_get_catalog(Context&, Session&, const Request&);
void ndb_list_tables(Context&, Session&, const Request&);
void ndb_describe_table(Context&, Session&, const Request&);
void ndb_list_jobs(Context&, Session&, const Request&);
void ndb_show_job(Context&, Session&, const Request&);
void ndb_wait(Context&, Session&, const Request&);
NodeId leader_node(const Context&);                       // 0 = unknown
bool connected(const Context&, const meta::Node& node);   // with this server; an API node: with a data node, too
bool in_contact(const Context&, const meta::Node& node);  // connected, and not a node in sync that has fallen silent
void answer_status(Context&, Session&, const Request&, const Fresh* fresh);
void finish_version(Context&, Waiting& w, bool over);
Seen what_is_seen(const Context&);
// Id 0 means the newest job. The jobs that copy fully replicated tables for a reorganisation do not count.
Result<const meta::Job*> find_job(const meta::Catalog&, std::uint64_t id);
Progress progress_of(const Context&, const meta::Job& job);

// --- For monitoring systems and browsers (Web)
void ndb_metrics(Context&, Session&, const Request&);
std::string metrics_page(const Context&, Exposition exposition);
void ndb_map(Context&, Session&, const Request&);
void ndb_job_record(Context&, Session&, const Request&);
std::string status_page(const Context&, bool shows_keys);

// --- What clients are doing
void ndb_activity(Context&, Session&, const Request&);
void ndb_usage(Context&, Session&, const Request&);
void ndb_kill(Context&, Session&, const Request&);
view::Activity activity_with_load(const Context&, const Answers& answers, const MayRead& may_read);

// --- Ports
void get_connection_parameter(Context&, Session&, const Request&);
void set_connection_parameter(Context&, Session&, const Request&);
void set_ports(Context&, Session&, const Request&);
const meta::Node* node_of(const Context&, const Request&, std::string_view key);

// --- Configurations
// For every way of changing the configuration.
std::vector<config::Problem> check_config_change(const Context&, const config::Config& present,
                                                 const config::Config& next);
// Until a leader is elected, the server sees only its last snapshot; the entries behind it are stored, though.
const meta::Catalog& newest_catalog(const Context& context);
void get_config(Context&, Session&, const Request&);
void set_config(Context&, Session&, const Request&);
void reload_config(Context&, Session&, const Request&);
void ndb_get_config(Context&, Session&, const Request&);
void ndb_config_history(Context&, Session&, const Request&);
void ndb_apply_config(Context&, Session&, const Request&);
void ndb_rollback_config(Context&, Session&, const Request&);

// --- Tables, node groups, nodes in reserve, single user mode
void create_nodegroup(Context&, Session&, const Request&);
void ndb_create_nodegroup(Context&, Session&, const Request&);
void drop_nodegroup(Context&, Session&, const Request&);
void ndb_drop_nodegroup(Context&, Session&, const Request&);
void ndb_change_member(Context&, Session&, const Request&);  // `ndb add member`, `ndb remove member`
void finish_change_member(Context&, Session&, Waiting&);     // the data nodes have reported
Failure check_reserved_node(const Context&, NodeId);         // it must have room for the rows of its group
Failure check_room_after_initial(const Context&, NodeId);    // the same for one that is to give up its files
void enter_single_user(Context&, Session&, const Request&);
void exit_single_user(Context&, Session&, const Request&);
void ndb_create_table(Context&, Session&, const Request&);
void ndb_audit(Context&, Session&, const Request&);
void ndb_renew_certificate(Context&, Session&, const Request&);
void ndb_alter_table(Context&, Session&, const Request&);
void ndb_redefine_table(Context&, Session&, const Request&);
void ndb_rename_tables(Context&, Session&, const Request&);
meta::Holder holder_in(const Request&);
void ndb_release_table(Context&, Session&, const Request&);
void ndb_exchange_table(Context&, Session&, const Request&);
void finish_redefine(Context&, Session&, Waiting& w);
void gather_sizes_of(Context&, Session&, const Request&, const meta::Table& t);  // with its long values
void finish_create_copy(Context&, Session&, Waiting& w);
// The server's cluster has not had its first start, and would give way to another (ServerOptions::gives_way).
bool provisional(const Context& context);
Failure room_for_definitions(const Context& context);
Result<meta::CreateTable> definition_in(const Context&, const Request&);
void ndb_drop_table(Context&, Session&, const Request&);
void ndb_create_database(Context&, Session&, const Request&);
void ndb_alter_database(Context&, Session&, const Request&);
void ndb_drop_database(Context&, Session&, const Request&);
void ndb_change_disk_objects(Context&, Session&, const Request&);
void finish_disk_change(Context&, Session&, Waiting& w);
void ndb_upgrade(Context&, Session&, const Request&);
void ndb_enable_node(Context&, Session&, const Request&);
void ndb_disable_node(Context&, Session&, const Request&);
// Proposes a change, or with dry_run answers at once. `bulk` is JSON for the reply.
void change(Context&, Session&, const Request&, meta::CommandBody body, std::string bulk = {}, meta::Weights room = {});
// True: its request id has an outcome already. That is the answer, whatever has become of the catalog since.
bool answer_again(Context&, Session&, const Request&);
void finish_waiting(Context&, Waiting& w, const meta::CommandResult& outcome);
void finish_seal(Context&, Waiting& w);
bool known_everywhere(const Context&, Version version);
void answer_change(Context&, Waiting& w, const meta::CommandResult& outcome);
std::string change_reply(const Context&, const Request&, const meta::RequestId& id, const meta::CommandResult& o,
                         const std::string& bulk);

// --- Reorganisations
void ndb_start_reorg(Context&, Session&, const Request&);
// Measures the tables, plans, and calls `then`, unless it has to refuse the request.
class ReorgPlan;
using WithPlan = std::function<void(Session&, const std::shared_ptr<const ReorgPlan>&, const SizeSurvey&)>;
void plan_reorg(Context&, Session&, const Request&, const meta::StartReorg& x, WithPlan then);
void write_forecast(text::Json& j, const ReorgPlan& plan, const Session& asker);  // as members of an object
void ndb_cancel_reorg(Context&, Session&, const Request&);
void ndb_set_reorg(Context&, Session&, const Request&);
Failure read_groups(std::string_view words, std::vector<GroupId>* groups);
std::map<NodeId, const wire::Heartbeat*> last_reports(const Context&);
void add_job(const Context&, std::uint64_t id, Reply* reply);

// --- What nodes report when asked
bool order_report(Context&, NodeId node, std::uint32_t request, const std::string& order);  // false: it has no link
// Asks nodes for their reports; finish_gather() continues when all have answered, or in two seconds.
Waiting& ask_nodes(Context&, Session&, const Request&, const std::vector<NodeId>& nodes,
                   const std::string& order = "tables");
void gather(Context&, Session&, const Request&, std::vector<TableId> tables);
void on_node_report(Context&, env::LinkId link, Bytes body);
// Between management servers: a `node_report` that nobody has asked for.
void tell_started_with(Context&, env::LinkId link);
void on_started_with(Context&, env::LinkId link, Bytes body);
void finish_gather(Context&, Waiting& w);

// --- Stop, restart, start
void start_node(Context&, Session&, const Request&);
void start_all(Context&, Session&, const Request&);
void stop_node(Context&, Session&, const Request&);
void stop_all(Context&, Session&, const Request&);
void restart_node(Context&, Session&, const Request&);
void restart_all(Context&, Session&, const Request&);
void ndb_stop_node(Context&, Session&, const Request&);
void ndb_restart_node(Context&, Session&, const Request&);
void ndb_start_node(Context&, Session&, const Request&);
void ndb_report_failure(Context&, Session&, const Request&);
std::vector<NodeId> all_nodes(const Context&, meta::NodeType type);
Failure parse_nodes(std::string_view words, std::vector<NodeId>* nodes);  // ids, each once
void forget_orders(Context&, NodeId lost);  // those that have been obeyed; `lost`: its link is down, 0 = none
void on_node_order(Context&, env::LinkId link, Bytes body);
void die(Context&, const std::string& why);  // logs it here, and tells the other management servers

// --- Values for running processes only
void ndb_set_live(Context&, Session&, const Request&);
// `report`: of a node; `line`: "live.<name>=<value>", without a value when it was told none.
bool was_told(std::string_view report, std::string_view line);
void finish_live(Context&, Session&, const Request&, const Gather& g);

// --- What clients of NDB ask of data nodes
void dump_events(Context&, Session&, const Request&);
void dump_state(Context&, Session&, const Request&);

// --- The cluster log
void get_clusterlog(Context&, Session&, const Request&);
void get_loglevel(Context&, Session&, const Request&);
void set_loglevel(Context&, Session&, const Request&);
void set_logfilter(Context&, Session&, const Request&);
void listen_event(Context&, Session&, const Request&);
void report_event(Context&, Session&, const Request&);
void ndb_list_events(Context&, Session&, const Request&);
void refuse_test_command(Context&, Session&, const Request&);

// --- Backups
void start_backup(Context&, Session&, const Request&);
void abort_backup(Context&, Session&, const Request&);
void ndb_start_backup(Context&, Session&, const Request&);
void ndb_abort_backup(Context&, Session&, const Request&);
void ndb_remove_backup(Context&, Session&, const Request&);
std::string backups_json(const Context&, std::size_t most);  // newest first
void ndb_list_backups(Context&, Session&, const Request&);
void ndb_report_archiver(Context&, Session&, const Request&);
void ndb_get_protection(Context&, Session&, const Request&);
void ndb_note_protection(Context&, Session&, const Request&);
void ndb_expect_backups(Context&, Session&, const Request&);
view::Recovery recovery_of(const Context&);
void ndb_publish_objects(Context&, Session&, const Request&);
bool waits_for_backup(const Request& r);
void finish_backup(Context&, Waiting& w);
std::string backup_reply(const Request& r, const meta::CommandResult& o);

}  // namespace ndb::mgmt
