- name: Configure and start the SQL server
  when: ndb_engine.stat.exists | default(true)
  block:
    # MariaDB reads the files in the order of their names, so this one overrides the package's ndb.cnf.
    - name: Tell the server where the cluster is
      ansible.builtin.template:
        src: ndb_inventory.cnf.j2
        dest: /etc/mysql/mariadb.conf.d/ndb_inventory.cnf
        mode: "0644"
      register: ndb_sql_configured

    # Unlike a handler, this also finds what an interrupted run has left. It fails if the server does not run.
    - name: Find files that have changed since the server's start
      ansible.builtin.command: >-
        find /usr/sbin/mariadbd /usr/lib/mysql/plugin/ha_ndb.so /etc/mysql/mariadb.conf.d/ndb.cnf
        /etc/mysql/mariadb.conf.d/ndb_inventory.cnf -cnewer /run/mysqld/mysqld.pid
      register: ndb_sql_newer
      check_mode: false
      changed_when: false
      failed_when: false

    - name: Start or restart the server
      ansible.builtin.systemd:
        name: mariadb
        enabled: true
        state: "{{ 'restarted' if ndb_sql_configured is changed or ndb_sql_newer.rc != 0 or ndb_sql_newer.stdout else 'started' }}"

    - name: Wait for the server
      ansible.builtin.import_tasks: wait.yml
