- name: Start the management server
  ansible.builtin.systemd:
    name: ndb-mgmd
    enabled: true
    state: started
  when: ndb_mgmd_id is defined and ndb_program.stat.exists | default(true)

# The unit of a node that cannot run here would fail and restart for ever. In check mode, new nodes are not configured yet.
- name: Compare the data nodes with the cluster's configuration
  when: not ansible_check_mode
  block:
    - name: Refuse data nodes that cannot run on this host
      ndb.cluster.placement:
        connectstring: "{{ ndb_connectstring }}"
        ids: "{{ ndb_data_ids }}"
        address: "{{ ndb_address }}"
      register: ndb_placement
      any_errors_fatal: true

    - name: Disable the units of data nodes that have moved away
      ansible.builtin.systemd:
        name: "ndb-node@{{ item }}"
        enabled: false
        state: stopped
      loop: "{{ ndb_placement.moved }}"

- name: Start the data nodes
  ansible.builtin.systemd:
    name: "ndb-node@{{ item }}"
    enabled: true
    state: started
  loop: "{{ ndb_data_ids }}"
  when: ndb_program.stat.exists | default(true)

# In check mode, the units of packages that are not installed yet cannot be asked.
- name: Name the servers that would be started
  ansible.builtin.debug:
    msg: "{{ (['ndb-mgmd'] if ndb_mgmd_id is defined else []) + ndb_data_ids | map('regex_replace', '^', 'ndb-node@') | list }}"
  changed_when: true
  when: not ndb_program.stat.exists | default(true)
