- name: Update the lists of packages
  ansible.builtin.apt:
    update_cache: true
  changed_when: false
  when: not ansible_check_mode

- name: Install the engine, and the version of MariaDB that it was built for
  vars:
    file: "/var/cache/apt/archives/{{ ndb_sql_package_file | basename }}"
    keeps: "{{ ndb_package_state == 'present' and not ndb_sql_package_file and 'ok installed' in ndb_sql_present.stdout }}"
  block:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ ndb_sql_package_file }}"
        dest: "{{ file }}"
        mode: "0644"
      when: ndb_sql_package_file | length > 0
      register: ndb_sql_copied

    - name: Look for an installed engine
      ansible.builtin.command: dpkg-query --status mariadb-plugin-ndb
      register: ndb_sql_present
      check_mode: false
      changed_when: false
      failed_when: false

    - name: Install the packages
      when: not (ansible_check_mode and ndb_sql_copied is changed)
      block:
        - name: Read which server the engine needs
          ansible.builtin.command:
            argv: >-
              {{ ['dpkg-deb', '--field', file] if ndb_sql_package_file else
                 ['dpkg-query', '--status', 'mariadb-plugin-ndb'] if keeps | bool else
                 ['apt-cache', 'show', '--no-all-versions', 'mariadb-plugin-ndb'] }}
          register: ndb_sql_control
          check_mode: false
          changed_when: false

        # By itself, apt considers only the newest server and client, and a newer client breaks the server. It downgrades neither.
        - name: Install both
          ansible.builtin.command:
            argv: "{{ command + (['--simulate'] if ansible_check_mode else []) + server + engine }}"
          vars:
            command: [apt-get, install, --yes, -o, DPkg::Lock::Timeout=120, -o, "Dpkg::Options::=--force-confold"]
            version: "{{ ndb_sql_control.stdout | regex_findall('mariadb-server-core [(]= ([^)]+)') | first }}"
            server: "{{ ['mariadb-server', 'mariadb-server-core', 'mariadb-client', 'mariadb-client-core']
                     | map('regex_replace', '$', '=' ~ version) | list }}"
            engine: "{{ [file] if ndb_sql_package_file else [] if keeps | bool else ['mariadb-plugin-ndb'] }}"
          environment:
            DEBIAN_FRONTEND: noninteractive
          check_mode: false
          register: ndb_sql_installed
          changed_when: "'0 upgraded, 0 newly installed' not in ndb_sql_installed.stdout"

# In check mode, it may be missing: then nothing can be written or started.
- name: Look for the engine
  ansible.builtin.stat:
    path: /usr/lib/mysql/plugin/ha_ndb.so
  register: ndb_engine
  when: ansible_check_mode
