- ansible.builtin.import_role:
    name: ndb.cluster.settings
    tasks_from: mark.yml

# It comes first, so that the next run finishes an interrupted one in the same way.
- name: Mark the host
  when: ndb_has_mark
  block:
    - name: Make a directory for the mark
      ansible.builtin.file:
        path: "{{ ndb_mark_file | dirname }}"
        state: directory
        mode: "0755"

    - name: Write the mark
      ansible.builtin.copy:
        content: "The playbook ndb.cluster.deploy has created this cluster with nightly backups as its default.\n"
        dest: "{{ ndb_mark_file }}"
        mode: "0644"

# The package would choose a uid for each host by itself.
- name: Open the backups' directory to the servers, as the preflight has planned
  when: ndb_survey.backup_dir | default(none) is not none
  block:
    - name: Create their group
      ansible.builtin.group:
        name: "{{ ndb_user }}"
        system: true
      when: ndb_survey.uid is none

    - name: Create their user
      ansible.builtin.user:
        name: "{{ ndb_user }}"
        group: "{{ ndb_user }}"
        uid: "{{ ndb_backup_user.uid }}"
        system: true
        home: /var/lib/ndb
        create_home: false
        shell: /usr/sbin/nologin
      when: ndb_survey.uid is none

    - name: Let it own the empty directory
      ansible.builtin.file:
        path: "{{ ndb_backup_dir }}"
        owner: "{{ ndb_backup_user.uid }}"
      when: ndb_backup_user.adopts
