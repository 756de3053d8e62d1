- name: Back up every night
  when: ndb_nightly_backup | bool and inventory_hostname == ndb_backup_host and ndb_program.stat.exists | default(true)
  block:
    - ansible.builtin.import_tasks: archiver.yml
      when: ndb_backup_remote is defined

    - name: Make a directory for the settings of the backup's unit
      ansible.builtin.file:
        path: /etc/systemd/system/ndb-backup.service.d
        state: directory
        mode: "0755"

    - name: Write the backup's settings
      ansible.builtin.template:
        src: "{{ item | basename }}.j2"
        dest: "{{ item }}"
        mode: "{{ '0600' if item.endswith('.env') else '0644' }}"
      loop: [/etc/ndb/backup.env, /etc/systemd/system/ndb-backup.service.d/directories.conf]
      diff: false
      register: ndb_backup_settings

    - ansible.builtin.import_tasks: expect.yml

    - name: Look at the timer, and at the unit's last run
      ansible.builtin.command: systemctl show --property=UnitFileState,Result ndb-backup.timer ndb-backup.service
      register: ndb_backup_units
      check_mode: false
      changed_when: false

    # The unit itself makes it, so a mistake shows now and not at night. The timer comes last, and so says that it has worked.
    - name: Make a backup with these settings
      when: >-
        ndb_backup_settings is changed or ndb_expectation is changed or ndb_archiver_unit | default({}) is changed
        or 'UnitFileState=enabled' not in ndb_backup_units.stdout or 'Result=exit-code' in ndb_backup_units.stdout
      block:
        - name: Run the backup's unit
          ansible.builtin.systemd:
            name: ndb-backup.service
            state: started
            daemon_reload: true
      rescue:
        - name: Read why it has failed
          ansible.builtin.command: journalctl --unit=ndb-backup.service --identifier=ndb-mgm --lines=1 --output=cat
          register: ndb_backup_log
          changed_when: false

        - name: Report it
          ansible.builtin.fail:
            msg: "The cluster serves, but its backup has failed: {{ ndb_backup_log.stdout or ansible_failed_result.msg }}"

    - name: Start the timer
      ansible.builtin.systemd:
        name: ndb-backup.timer
        enabled: true
        state: started

- name: End the nightly backups that an earlier run has set up here
  when: not (ndb_nightly_backup | bool and inventory_hostname == ndb_backup_host)
  block:
    - name: Look for their settings
      ansible.builtin.command: grep --quiet --no-messages ndb.cluster.deploy /etc/ndb/backup.env
      register: ndb_backup_earlier
      check_mode: false
      changed_when: false
      failed_when: false

    - name: Stop the timer
      ansible.builtin.systemd:
        name: ndb-backup.timer
        enabled: false
        state: stopped
      when: ndb_backup_earlier.rc == 0
