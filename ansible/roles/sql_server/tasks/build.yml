# The result stays on the build host, so only the first SQL server waits for the compiler.
- name: Build the engine for the newest MariaDB
  when: ndb_sql_build_host | length > 0 and ndb_package_state == 'latest' and not ansible_check_mode
  block:
    - name: Update the build host's lists of packages
      ansible.builtin.apt:
        update_cache: true
      changed_when: false
      delegate_to: "{{ ndb_sql_build_host }}"

    - name: Build and test the package
      ansible.builtin.command: ndb-mariadb-build --repository=/var/lib/ndb-mariadb-build
      register: ndb_sql_built
      changed_when: "'== packaging' in ndb_sql_built.stderr"
      delegate_to: "{{ ndb_sql_build_host }}"

    - name: Fetch it
      ansible.builtin.fetch:
        src: "{{ ndb_sql_built.stdout }}"
        dest: ~/.cache/ndb-tools/
        flat: true
      register: ndb_sql_fetched
      changed_when: false
      delegate_to: "{{ ndb_sql_build_host }}"

    - name: Choose it for this server
      ansible.builtin.set_fact:
        ndb_sql_package_file: "{{ ndb_sql_fetched.dest }}"
