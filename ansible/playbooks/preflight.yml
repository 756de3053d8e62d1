# Checks the hosts' names, ports, clocks and memory, and the destination of the backups. It lists all that is wrong, changes
# nothing, and needs none of the packages. deploy and add-nodes begin with it; --skip-tags=preflight overrules its verdict.
- name: Check the hosts
  hosts: "ndb{{ ':sql_servers' if 'sql_servers' in groups else '' }}"
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.settings
  vars:
    known: >-
      {%- set found = {} -%}
      {%- for name in ansible_play_hosts -%}
      {%- set own = hostvars[name] -%}
      {%- set _ = found.update({name: {'wish': own.ndb_wish, 'survey': own.ndb_survey, 'clock': own.ndb_clock | default({}),
                                       'opened': own.ndb_opened | default({}), 'visited': own.ndb_visited | default({}),
                                       'remote': own.ndb_remote | default({})}}) -%}
      {%- endfor -%}
      {{ found }}
    left_out: "{{ groups['ndb'] | difference(ansible_play_hosts_all) }}"
    directory: "{{ ndb_survey.backup_dir.path if ndb_survey.backup_dir else omit }}"
  tasks:
    - name: Read the inventory
      ansible.builtin.set_fact:
        ndb_wish:
          address: "{{ ndb_address }}"
          connectstring: "{{ ndb_connectstring }}"
          mgmd_ids: "{{ [ndb_mgmd_id] if ndb_mgmd_id is defined else [] }}"
          data_nodes: "{{ ndb_data_nodes | selectattr('NodeId', 'in', ndb_data_ids) | list }}"
          sql_ports: "{{ [ndb_sql_options.port | default(3306)] if 'sql_servers' in group_names else [] }}"
          parameters: "{{ ndb_parameters }}"
          user: "{{ ndb_user }}"
          spares: "{{ ndb_spares }}"
          data_dir: "{{ ndb_data_dir }}"
          shared_dir: "{{ ndb_backup_dir | default('') if ndb_data_ids or inventory_hostname == ndb_backup_host | default('') else '' }}"

    - name: Survey the hosts
      ndb.cluster.host_survey:
        names: "{{ (ndb_servers + ndb_data_nodes) | map(attribute='HostName') | unique | list }}"
        data_dir: "{{ ndb_data_dir }}"
        backup_dir: "{{ ndb_wish | ndb.cluster.destination or omit }}"
        is_shared: "{{ ndb_wish.shared_dir != '' }}"
        user: "{{ ndb_user }}"
      register: ndb_survey

    - name: Find out whether the cluster is new
      ansible.builtin.set_fact:
        ndb_is_new: >-
          {{ left_out | length == 0 and known.values() | map(attribute='survey') | rejectattr('is_bare') | list | length == 0 }}
        ndb_backup_user: "{{ known | ndb.cluster.backup_user(inventory_hostname) }}"

    - ansible.builtin.import_role:
        name: ndb.cluster.settings
        tasks_from: mark.yml

    - name: Try what the servers will do
      tags: preflight
      block:
        - name: Name this run
          ansible.builtin.set_fact:
            ndb_run: "{{ 1000000000 | random }}"
          run_once: true

        - name: Open the ports, and write to the backups' directory
          ndb.cluster.host_probe:
            step: open
            host: "{{ inventory_hostname }}"
            run: "{{ ndb_run }}"
            address: "{{ ndb_address }}"
            known_as: "{{ known | ndb.cluster.known_as(inventory_hostname) }}"
            servers: "{{ known | ndb.cluster.servers_of(inventory_hostname, ndb_is_new) }}"
            data_dir: "{{ ndb_data_dir }}"
            directory: "{{ directory }}"
            uid: "{{ ndb_backup_user.uid }}"
            adopts: "{{ ndb_backup_user.adopts }}"
          register: ndb_opened

        - name: Call the other hosts, and read their files
          ndb.cluster.host_probe:
            step: visit
            host: "{{ inventory_hostname }}"
            run: "{{ ndb_run }}"
            calls: "{{ known | ndb.cluster.calls_of(inventory_hostname) }}"
            writers: "{{ known | ndb.cluster.writers }}"
            directory: "{{ directory }}"
            uid: "{{ ndb_backup_user.uid }}"
            adopts: "{{ ndb_backup_user.adopts }}"
          register: ndb_visited
      always:
        - name: Close the ports, and remove the files
          ndb.cluster.host_probe:
            step: close
            host: "{{ inventory_hostname }}"

    - name: Read the clocks
      tags: preflight
      ndb.cluster.host_clock:
      register: ndb_clock

    - name: Try the remote
      tags: preflight
      ndb.cluster.remote_probe:
        remote: "{{ ndb_backup_remote }}"
        config: "{{ ndb_rclone_config | default(omit) }}"
        writes: "{{ ndb_backup_keep | int > 0 }}"  # only pruning may delete
      register: ndb_remote
      when: ndb_backup_remote is defined and inventory_hostname == ndb_backup_host

    # With run_once, the failure ends the playbook on every host.
    - name: Refuse hosts that are not ready
      tags: preflight
      ansible.builtin.fail:
        msg: "{{ findings }}"
      when: findings | length > 0
      run_once: true
      vars:
        findings: "{{ known | ndb.cluster.findings(cluster) }}"
        managers: "{{ groups['ndb'] | map('extract', hostvars) | selectattr('ndb_mgmd_id', 'defined')
                   | map(attribute='inventory_hostname') | list }}"
        cluster:
          servers: "{{ ndb_servers }}"
          data_nodes: "{{ ndb_data_nodes }}"
          renewing_without_server: "{{ ndb_renewers | difference(managers) }}"
          replicas: "{{ ndb_replicas }}"
          is_new: "{{ ndb_is_new }}"
          absent: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) }}"
          is_whole: "{{ groups['ndb'] | difference(ansible_play_hosts) | length == 0 }}"
          clock_tolerance: "{{ ndb_clock_tolerance }}"
          backup_dir: "{{ ndb_backup_dir | default('') }}"
