# Makes a backup unless a recent one exists, verifies it, and removes old ones.
- name: Back up the cluster
  hosts: ndb
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.settings
  tasks:
    - name: Make sure that a recent backup exists
      ndb.cluster.backup:
        connectstring: "{{ ndb_connectstring }}"
        max_age: "{{ ndb_backup_max_age }}"
        keep: "{{ ndb_backup_keep | default(omit) }}"
        to: "{{ ndb_backup_dir | default(omit) }}"
        passphrase: "{{ ndb_backup_passphrase | default(omit) }}"
      run_once: true
      delegate_to: "{{ ndb_admin_host }}"
