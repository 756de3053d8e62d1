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
