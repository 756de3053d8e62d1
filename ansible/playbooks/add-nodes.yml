# Grows a running cluster by the data nodes that the inventory has and the cluster does not: configures and starts them, adds
# them to the node groups that have fewer than ndb_replicas members, makes node groups of the others across zones and hosts, and
# spreads all tables. It also replaces a lost host: give the ids of its nodes to another host in the inventory.
- name: Check the hosts
  ansible.builtin.import_playbook: preflight.yml

- name: Grow the cluster
  hosts: ndb
  become: true
  gather_facts: false
  pre_tasks:
    - name: Configure the data nodes of the inventory
      ndb.cluster.config:
        connectstring: "{{ ndb_connectstring }}"
        data_nodes: "{{ ndb_data_nodes }}"
        message: data nodes of the inventory
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"
  roles:
    - ndb.cluster.server
  post_tasks:
    - name: Spread the rows
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"
      block:
        - name: Wait until the data nodes serve
          ndb.cluster.node:
            connectstring: "{{ ndb_connectstring }}"
            ids: "{{ ndb_data_nodes | map(attribute='NodeId') | list }}"

        - name: Fill the node groups, form new ones, and spread all tables
          ndb.cluster.converge:
            connectstring: "{{ ndb_connectstring }}"
            replicas: "{{ hostvars[inventory_hostname].ndb_replicas | default(omit) }}"  # not the role's default
            data_nodes: "{{ ndb_data_nodes }}"
            leaving: "{{ ndb_remove_ids }}"

    - ansible.builtin.import_role:
        name: ndb.cluster.server
        tasks_from: repair.yml
