# Shrinks a running cluster: takes the given nodes out of their node groups, stops them, and takes them out of the
# configuration. If they make up a whole group, it first moves the rows away and drops the group. Without ndb_remove, it
# takes the members that groups have beyond ndb_replicas. Then remove the nodes from the inventory, else add-nodes adds
# them again.
#
#   ansible-playbook -i hosts.yml ndb.cluster.remove_nodes -e '{"ndb_remove": [3, 4]}'
- name: Shrink the cluster
  hosts: ndb
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.settings
  tasks:
    - name: Move the rows away
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"
      block:
        - name: Refuse anything but node ids
          ansible.builtin.assert:
            that: ndb_remove | string is not search('[A-Za-z.-]')
            fail_msg: ndb_remove takes node ids, such as [3, 4].
            quiet: true

        - name: Refuse to take a management server
          ansible.builtin.assert:
            that: ndb_servers | map(attribute='NodeId') | intersect(ndb_remove_ids) | length == 0
            fail_msg: ndb_remove names a management server; this playbook removes data nodes.
            quiet: true

        - name: Take the nodes out of their groups, and drain the groups that go
          ndb.cluster.converge:
            connectstring: "{{ ndb_connectstring }}"
            replicas: "{{ hostvars[inventory_hostname].ndb_replicas | default(omit) }}"  # not the role's default
            data_nodes: "{{ ndb_data_nodes }}"
            leaving: "{{ ndb_remove_ids }}"
            shrink: true
          register: ndb_members

        - name: Collect the nodes that go
          ansible.builtin.set_fact:
            ndb_going: "{{ ndb_remove_ids | union(ndb_members.removed) }}"

        - name: Stop the nodes
          ndb.cluster.node:
            connectstring: "{{ ndb_connectstring }}"
            ids: "{{ ndb_going }}"
            state: down
          when: ndb_going | length > 0

    - name: Do not start them again
      ansible.builtin.systemd:
        name: "ndb-node@{{ item }}"
        enabled: false
        state: stopped
      loop: "{{ ndb_data_ids | intersect(ndb_going) }}"

    - name: Take them out of the configuration
      ndb.cluster.config:
        connectstring: "{{ ndb_connectstring }}"
        remove_nodes: "{{ ndb_going }}"
        message: removed from the inventory
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"
