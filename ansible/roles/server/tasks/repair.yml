- name: Let spares replace failed data nodes
  ansible.builtin.systemd:
    name: ndb-repair.timer
    enabled: true
    state: started
  when: ndb_spare_ids | length > 0 and ndb_mgmd_id is defined and ndb_program.stat.exists | default(true)
