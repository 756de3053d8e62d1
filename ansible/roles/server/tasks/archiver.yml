- name: Run the archiver
  when: inventory_hostname == ndb_backup_host
  block:
    - name: Install rclone
      ansible.builtin.apt:
        name: rclone

    - name: Tell it the store and its keys
      ansible.builtin.copy:
        content: "{{ ndb_rclone_config }}"
        dest: /etc/ndb/rclone.conf
        group: "{{ ndb_user }}"
        mode: "0640"
      no_log: true
      when: ndb_rclone_config is defined

    - name: Make a directory for the settings of the unit
      ansible.builtin.file:
        path: /etc/systemd/system/ndb-archiver.service.d
        state: directory
        mode: "0755"

    - name: Write the archiver's settings
      ansible.builtin.template:
        src: "{{ item | basename }}.j2"
        dest: "{{ item }}"
        mode: "{{ '0600' if item.endswith('.env') else '0644' }}"
      loop: [/etc/ndb/archiver.env, /etc/systemd/system/ndb-archiver.service.d/directories.conf]
      diff: false
      register: ndb_archiver_settings

    - name: Start the archiver
      ansible.builtin.systemd:
        name: ndb-archiver
        enabled: true
        state: "{{ 'restarted' if ndb_archiver_settings is changed else 'started' }}"
        daemon_reload: "{{ ndb_archiver_settings is changed }}"
      register: ndb_archiver_unit

    # The archive continues only a backup that follows its start.
    - name: Wait for its first upload
      ansible.builtin.command:
        argv: [ndb-mgm, backup, archive, status, "--to={{ ndb_archive_dir }}", "--remote={{ ndb_backup_remote }}",
               "--connectstring={{ ndb_connectstring }}", --format=json]
      register: ndb_archive
      until: "'\"running\":true' in ndb_archive.stdout"
      retries: 30
      delay: 2
      changed_when: false
      failed_when: "'\"running\":true' not in ndb_archive.stdout"
      when: ndb_archiver_unit is changed and not ansible_check_mode
