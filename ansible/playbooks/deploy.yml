# Installs the packages, and creates the cluster that the inventory describes. On a running cluster, it starts what is down.
- name: Deploy the cluster
  hosts: ndb
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.server
  post_tasks:
    - name: Find data nodes that the cluster expects on other hosts
      ndb.cluster.cluster_info:
        connectstring: "{{ ndb_connectstring }}"
        required: false
      register: ndb_now
      until: not misplaced # a node whose address is only spelled differently connects
      retries: 10
      delay: 1
      failed_when: false
      when: not ansible_check_mode
      run_once: true
      vars: &misplaced
        misplaced: >-
          {%- set found = [] -%}
          {%- for node in ndb_now.cluster.nodes | default([]) if node.type == 'data' and not node.connected -%}
          {%- for wish in ndb_data_nodes if wish.NodeId | int == node.id and wish.HostName != node.host -%}
          {%- set _ = found.append('node %d on %s, not on %s' % (node.id, node.host, wish.HostName)) -%}
          {%- endfor -%}
          {%- endfor -%}
          {{ found }}

    - name: Refuse to wait for them
      ansible.builtin.fail:
        msg: "the cluster expects {{ misplaced | join('; ') }}: to move a node, run the playbook add_nodes"
      when: misplaced | length > 0
      run_once: true
      vars: *misplaced

    - name: Wait until the data nodes serve
      ndb.cluster.node:
        connectstring: "{{ ndb_connectstring }}"
      run_once: true

- name: Deploy the SQL servers, one after the other
  hosts: "{{ 'sql_servers' if 'sql_servers' in groups else '!all' }}"
  become: true
  gather_facts: false
  serial: 1
  roles:
    - ndb.cluster.sql_server
