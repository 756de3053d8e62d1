# What a host runs: a management server, data nodes, or both. Set these for each host.
# ndb_mgmd_id: 145
ndb_data_ids: []
# ndb_zone: 1  # 1 to 16: hosts that may fail together, such as those of one rack or data centre

# Data nodes that hold no rows until they replace a failed one. With any, the management hosts run ndb-repair.timer.
ndb_spares: []

# A new data node listens on this port plus its id. Without it, the system chooses a port, which no firewall can know.
# ndb_port_base: 2200

# By how many seconds the hosts' clocks may differ.
ndb_clock_tolerance: 2

# The address of a host in the cluster's configuration: a name or number that all other hosts can reach.
ndb_address: "{{ inventory_hostname }}"

# Packages from the configured repositories, or .deb files on the control machine.
ndb_packages: [ndb-server, ndb-tools]
ndb_package_files: []
ndb_package_state: present

# The configuration. The playbook change-config changes the parameters of a running cluster to these.
ndb_replicas: 2  # add-nodes and remove-nodes follow it if the inventory sets it
ndb_parameters: {}
ndb_clients: 10  # how many programs can use the tables at the same time
ndb_data_dir: /var/lib/ndb

# Certificates. Each server gets one, and root on each host one of an operator. Back up the authority's directory.
ndb_insecure: false  # true: none; whoever reaches a server can read and change everything
ndb_ca_host: "{{ ndb_admin_host }}"  # needs the package ndb-tools
ndb_ca_dir: /etc/ndb/ca
# The management hosts whose server gets a copy of the authority's key, and then renews all certificates. Others lose their
# copy. Without this variable, the key stays where it is.
# ndb_renewing_hosts: [h1]
ndb_renew_within_days: 30  # by the playbooks themselves
ndb_revoked: []  # names of holders

# As the packages have them: the servers' user, their certificates, those of root's tools, and the units' variables.
ndb_user: ndb
ndb_tls_dir: /etc/ndb/tls
ndb_operator_tls_dir: ~/ndb-tls
ndb_environment_file: /etc/default/ndb-server
# deploy leaves this file on the hosts of a cluster that it has created; see roles/settings/tasks/mark.yml.
ndb_mark_file: /etc/ndb/deployed

# The hosts of the group sql_servers run MariaDB with the storage engine.
ndb_sql_package_file: ""  # mariadb-plugin-ndb on the control machine, if no repository has it
ndb_sql_build_host: ""  # has mariadb-plugin-ndb-source, and builds the engine for the playbook upgrade
ndb_sql_options: {}  # of the server, such as {default_storage_engine: NDBCLUSTER, default_tmp_storage_engine: InnoDB}
ndb_sql_role: application  # of its certificate; REORGANIZE PARTITION needs operator
ndb_sql_tables: ["*"]  # which an application may read, write and define, such as shop.*
ndb_sql_tls_dir: /etc/mysql/ndb-tls

# The hosts of the group proxies run HAProxy. The playbook reboot drains each SQL server there, for at most so many seconds.
ndb_drain_timeout: 1800
ndb_proxy_socket: /run/haproxy/admin.sock
ndb_proxy_server: "sql/{{ inventory_hostname }}"

# How long a data node or a host may take to restart, in seconds.
ndb_restart_timeout: 1800

# How long the cluster has to stay healthy after a change of its configuration.
ndb_watch_seconds: 10

# Whether upgrade ends by turning on the new features. Until then, the cluster can return to the previous release.
ndb_raise_feature_level: false

# Whether ndb_backup_host makes a backup every night. Clusters that release 1.4 or earlier has deployed must ask for it.
ndb_nightly_backup: "{{ ndb_has_mark }}"
# The playbook backup does nothing if a backup is younger than this, in seconds.
ndb_backup_max_age: 3600
# ndb-mgm check warns if the newest verified backup is older than this; empty: never.
ndb_backup_expected_age: "{{ '26h' if ndb_nightly_backup | bool else '' }}"
ndb_backup_keep: "{{ 7 if ndb_nightly_backup | bool else 0 }}"  # 0: all
# ndb_backup_dir: /mnt/backups  # mounted on ndb_backup_host, and on each host with a data node
# ndb_backup_passphrase: "{{ vault_ndb_backup_passphrase }}"
# With a remote, ndb_backup_host uploads the backups and runs the archiver.
# ndb_backup_remote: store:bucket/ndb
# ndb_rclone_config: "{{ vault_ndb_rclone_config }}"  # the text of /etc/ndb/rclone.conf
ndb_backup_host: "{{ ndb_admin_host }}"
ndb_archive_dir: "{{ ndb_backup_dir | default(ndb_data_dir) }}"
ndb_archiver_tls_dir: /etc/ndb/archiver-tls
ndb_backup_tls_dir: /etc/ndb/backup-tls
# With neither a remote nor ndb_backup_dir, these hosts keep the newest backup in ndb_data_dir/last-backup.tar.
ndb_backup_copy_hosts: "{{ groups['ndb'][:2] }}"

# The nodes that remove-nodes and replace-nodes remove.
ndb_remove: []

# Derived from the inventory; set the first one if the servers have other ports than 1186.
ndb_connectstring: "{{ ndb_servers | map(attribute='HostName') | join(',') }}"
ndb_servers: >-
  {%- set found = [] -%}
  {%- for host in groups['ndb'] if hostvars[host].ndb_mgmd_id is defined -%}
  {%- set _ = found.append({'NodeId': hostvars[host].ndb_mgmd_id, 'HostName': hostvars[host].ndb_address | default(host)}) -%}
  {%- set _ = found[-1].update({'LocationDomainId': hostvars[host].ndb_zone} if hostvars[host].ndb_zone is defined else {}) -%}
  {%- endfor -%}
  {{ found }}
ndb_data_nodes: >-
  {%- set found = [] -%}
  {%- for host in groups['ndb'] -%}
  {%- for id in hostvars[host].ndb_data_ids | default([]) -%}
  {%- set _ = found.append({'NodeId': id, 'HostName': hostvars[host].ndb_address | default(host)}) -%}
  {%- set _ = found[-1].update({'LocationDomainId': hostvars[host].ndb_zone} if hostvars[host].ndb_zone is defined else {}) -%}
  {%- set _ = found[-1].update({'ServerPort': hostvars[host].ndb_port_base | int + id | int} if hostvars[host].ndb_port_base is defined else {}) -%}
  {%- set _ = found[-1].update({'Spare': 1} if id in hostvars[host].ndb_spares | default([]) else {}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ found }}
ndb_spare_ids: "{{ ndb_data_nodes | selectattr('Spare', 'defined') | map(attribute='NodeId') | list }}"
# Also from "h1,h2", and for an SQL server outside the group ndb.
ndb_renewers: "{{ [ndb_renewing_hosts | default(hostvars[groups['ndb'][0]].ndb_renewing_hosts) | default([])] | flatten
  | join(',') | regex_findall('[^, ]+') }}"
ndb_remove_ids: "{{ ndb_remove | string | regex_findall('[0-9]+') | map('int') | list }}"  # also from "3,4"
# Where tasks run that concern the whole cluster.
ndb_admin_host: "{{ groups['ndb'] | map('extract', hostvars) | selectattr('ndb_mgmd_id', 'defined')
  | map(attribute='inventory_hostname') | first }}"
