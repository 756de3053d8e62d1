# Installs the newest packages and restarts the servers that run an old program, one after the other, while the cluster
# serves: first the management servers, then the data nodes, the archivers, and the SQL servers.
- name: Upgrade the packages
  hosts: ndb
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.settings
  tasks:
    - name: Install the packages
      ansible.builtin.import_role:
        name: ndb.cluster.server
        tasks_from: install.yml
      vars:
        ndb_package_state: latest

    - name: Find servers that run an old program
      ndb.cluster.server_info:
        directory: "{{ ndb_data_dir }}"
      register: ndb_programs

- name: Restart the management servers
  hosts: ndb
  become: true
  gather_facts: false
  serial: 1
  roles:
    - ndb.cluster.settings
  tasks:
    - name: Restart an old management server
      when: ndb_mgmd_id is defined and ndb_mgmd_id in ndb_programs.outdated
      block:
        - name: Begin with a healthy cluster
          ndb.cluster.cluster_info:
            connectstring: "{{ ndb_connectstring }}"
            healthy: true
          register: ndb_now
          until: ndb_now is succeeded
          retries: 30
          delay: 1

        - name: Restart the management server
          ansible.builtin.systemd:
            name: ndb-mgmd
            state: restarted

- name: Restart the data nodes
  hosts: ndb
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.settings
  tasks:
    - name: Begin with a healthy cluster
      ndb.cluster.cluster_info:
        connectstring: "{{ ndb_connectstring }}"
        healthy: true
      register: ndb_now
      until: ndb_now is succeeded
      retries: 30
      delay: 1
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"

    - name: Restart old data nodes one after the other
      ndb.cluster.rolling_restart:
        timeout: "{{ ndb_restart_timeout }}"
        connectstring: "{{ ndb_connectstring }}"
        nodes: "{{ outdated | intersect(ndb_data_nodes | map(attribute='NodeId')) }}"
      vars:
        outdated: "{{ groups['ndb'] | map('extract', hostvars, ['ndb_programs', 'outdated']) | select('defined') | flatten }}"
      register: ndb_restarted
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"

    # Data nodes refuse an archiver that does not know the feature level.
    - name: Restart old archivers
      ndb.cluster.archiver:
        required: "{{ ndb_raise_feature_level | bool }}"
      any_errors_fatal: true

    - name: Turn on the features of the new release
      ndb.cluster.feature_level:
        connectstring: "{{ ndb_connectstring }}"
      # In check mode, old servers were not restarted, and would refuse.
      when: ndb_raise_feature_level | bool and not (ansible_check_mode and ndb_restarted is changed)
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"

- name: Upgrade the SQL servers, one after the other
  hosts: "{{ 'sql_servers' if 'sql_servers' in groups else '!all' }}"
  become: true
  gather_facts: false
  serial: 1
  roles:
    - role: ndb.cluster.sql_server
      ndb_package_state: latest
