# Issues the certificates that are missing, renews those that expire soon, revokes those in ndb_revoked, and distributes
# the files. No server restarts.
- name: Keep the certificates valid
  hosts: ndb
  become: true
  gather_facts: false
  tasks:
    - ansible.builtin.import_role:
        name: ndb.cluster.server
        tasks_from: certificates

- name: Keep the certificates of the SQL servers valid
  hosts: "{{ 'sql_servers' if 'sql_servers' in groups else '!all' }}"
  become: true
  gather_facts: false
  tasks:
    - ansible.builtin.import_role:
        name: ndb.cluster.sql_server
        tasks_from: certificates
