# Makes a backup unless a recent one exists, verifies it, and removes old ones. With ndb_backup_remote, backups and the
# archive go to object storage. Without that or a shared directory, two hosts keep a copy of the newest backup.
- name: Back up the cluster
  hosts: ndb
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.settings
  tasks:
    - ansible.builtin.import_role:
        name: ndb.cluster.settings
        tasks_from: mark.yml

    - name: Prepare the host that uploads
      ansible.builtin.include_role:
        name: ndb.cluster.server
        tasks_from: "{{ item }}"
      loop: [certificates.yml, archiver.yml]
      when: ndb_backup_remote is defined

    - name: Make sure that a recent backup exists
      ndb.cluster.backup:
        connectstring: "{{ ndb_connectstring }}"
        max_age: "{{ 0 if hostvars[ndb_backup_host].ndb_archiver_unit | default({}) is changed else ndb_backup_max_age }}"
        keep: "{{ ndb_backup_keep | int or omit }}"
        to: "{{ ndb_backup_dir | default(omit) }}"
        remote: "{{ ndb_backup_remote | default(omit) }}"
        spool: "{{ ndb_archive_dir if ndb_backup_remote is defined else omit }}"
        passphrase: "{{ ndb_backup_passphrase | default(omit) }}"
      environment:
        RCLONE_CONFIG: /etc/ndb/rclone.conf
      run_once: true
      delegate_to: "{{ ndb_backup_host }}"
      register: ndb_backup

    - name: Tell the cluster what to expect
      ansible.builtin.import_role:
        name: ndb.cluster.server
        tasks_from: expect.yml
      run_once: true
      delegate_to: "{{ ndb_backup_host }}"

    - name: Keep a whole copy of it
      ansible.builtin.command:
        argv: [ndb-mgm, backup, fetch, "{{ ndb_backup.backup }}", "--to={{ copy }}", "--connectstring={{ ndb_connectstring }}"]
        creates: "{{ omit if ndb_backup is changed else copy }}"
      vars:
        copy: "{{ ndb_data_dir }}/last-backup.tar"
      when: ndb_backup_remote is not defined and ndb_backup_dir is not defined and inventory_hostname in ndb_backup_copy_hosts
