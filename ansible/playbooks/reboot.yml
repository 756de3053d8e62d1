# Reboots one host after the other, and fails no request: each leaves the proxies and the cluster first, and the next one goes
# only when it is back in both. With --skip-tags=reboot, only its servers restart.
- name: Start what an interrupted run has stopped
  hosts: &all "ndb{{ ':sql_servers' if 'sql_servers' in groups else '' }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - ndb.cluster.settings
  vars: &vars
    ndb_units: >-
      {{ (['ndb-mgmd'] if ndb_mgmd_id is defined else []) + ndb_data_ids | map('regex_replace', '^', 'ndb-node@') | list
         + (['mariadb'] if 'sql_servers' in group_names else []) }}
    ndb_own_proxies: "{{ groups['proxies'] | default([]) if 'sql_servers' in group_names else [] }}"
  tasks:
    - &return
      name: Return to the cluster and the proxies
      block:
        - name: Start the servers
          ansible.builtin.systemd:
            name: "{{ item }}"
            state: started
          loop: "{{ ndb_units }}"

        - name: Wait until every row has all its copies
          ndb.cluster.cluster_info:
            connectstring: "{{ ndb_connectstring }}"
            healthy: true
          register: ndb_now
          until: ndb_now is succeeded
          retries: "{{ 1 if ansible_check_mode else ndb_restart_timeout | int // 2 }}"
          delay: 2
          run_once: true
          delegate_to: "{{ ndb_admin_host }}"

        - name: Wait until the SQL server has reached the cluster
          ansible.builtin.import_role:
            name: ndb.cluster.sql_server
            tasks_from: wait.yml
          when: "'sql_servers' in group_names"

        - name: Put it into the proxies
          ndb.cluster.proxy:
            socket: "{{ ndb_proxy_socket }}"
            server: "{{ ndb_proxy_server }}"
            state: ready
          delegate_to: "{{ item }}"
          loop: "{{ ndb_own_proxies }}"

    - name: Refuse a host that has all members of a node group
      ansible.builtin.assert:
        that: ndb_now.groups | selectattr('members', 'subset', ndb_data_ids) | list | length == 0
        fail_msg: This host holds the only copies of some rows; give their node group a member on another host.
        quiet: true

    - name: Refuse a host without which the metadata log has no majority
      ansible.builtin.assert:
        that: 2 * (voters | intersect(ndb_data_ids + [ndb_mgmd_id | default(0)]) | length) < voters | length
        fail_msg: The other hosts have no majority in the metadata log; run a management server on a third host.
        quiet: true
      vars:
        voters: "{{ ndb_now.cluster.nodes | selectattr('vote') | map(attribute='id') | list }}"

- name: Reboot the hosts, one after the other
  hosts: *all
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles:
    - ndb.cluster.settings
  vars: *vars
  tasks:
    - name: Drain the SQL server in the proxies
      ndb.cluster.proxy:
        socket: "{{ ndb_proxy_socket }}"
        server: "{{ ndb_proxy_server }}"
        state: drained
        timeout: "{{ ndb_drain_timeout }}"
      delegate_to: "{{ item }}"
      loop: "{{ ndb_own_proxies }}"

    # Unlike systemd, the cluster refuses if it needs the node, or still needs its vote.
    - name: Take the data nodes out of the cluster
      ndb.cluster.node:
        connectstring: "{{ ndb_connectstring }}"
        ids: "{{ ndb_data_ids }}"
        state: down
      register: ndb_stopped
      until: ndb_stopped is succeeded
      retries: 15
      delay: 2
      when: ndb_data_ids | length > 0

    - name: Stop the servers
      ansible.builtin.systemd:
        name: "{{ item }}"
        state: stopped
      loop: "{{ ndb_units | reverse | list }}"

    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: "{{ ndb_restart_timeout }}"
      tags: reboot

    - *return
