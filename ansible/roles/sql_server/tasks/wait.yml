- name: Wait until it has reached the cluster
  ansible.builtin.command: mariadb --batch -e "SHOW ENGINE NDB STATUS"
  register: ndb_sql_status
  until: "': connected' in ndb_sql_status.stdout"
  retries: 60
  delay: 1
  changed_when: false
  when: not ansible_check_mode
