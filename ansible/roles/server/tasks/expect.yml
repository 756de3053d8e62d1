- name: Tell the cluster which backups to expect
  ansible.builtin.command:
    argv: "{{ ['ndb-mgm', 'backup', 'expect', '--format=json', '--connectstring=' ~ ndb_connectstring]
              + (['--max-age=' ~ ndb_backup_expected_age] if ndb_backup_expected_age else [])
              + (['--to=' ~ ndb_backup_dir] if ndb_backup_dir is defined else [])
              + (['--keep=' ~ ndb_backup_keep] if ndb_backup_keep | int else [])
              + (['--remote=' ~ ndb_backup_remote, '--archive=' ~ ndb_backup_remote] if ndb_backup_remote is defined else []) }}"
  register: ndb_expectation
  changed_when: ndb_expectation.rc == 0 and (ndb_expectation.stdout | from_json).changed
  when: ndb_backup_expected_age or ndb_nightly_backup | bool
