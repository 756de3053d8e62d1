# Checks the hosts, installs the packages, and creates the cluster that the inventory describes, with certificates that renew
# themselves, nightly backups, and repair if there is a spare. On a running cluster, it starts what is down.
- name: Check the hosts
  ansible.builtin.import_playbook: preflight.yml

- name: Deploy the cluster
  hosts: ndb
  become: true
  gather_facts: false
  roles:
    - ndb.cluster.server
  post_tasks:
    - name: Wait until the data nodes serve
      ndb.cluster.node:
        connectstring: "{{ ndb_connectstring }}"
      run_once: true

    - name: Prove that new certificates can renew themselves
      ansible.builtin.command:
        argv: [ndb-cert, refresh, --now, "--connectstring={{ ndb_connectstring }}", "{{ ndb_operator_tls_dir }}"]
      when: ndb_renewers and ndb_written is changed

    - name: Say that they cannot
      ansible.builtin.debug:
        msg: "No server has the authority's key to renew certificates with: set ndb_renewing_hosts to [{{ ndb_admin_host }}]."
      run_once: true
      when: ndb_renewing_hosts is not defined and not ndb_insecure | bool

    - ansible.builtin.import_role:
        name: ndb.cluster.server
        tasks_from: repair.yml

    - ansible.builtin.import_role:
        name: ndb.cluster.server
        tasks_from: nightly.yml

- name: Deploy the SQL servers, one after the other
  hosts: "{{ 'sql_servers' if 'sql_servers' in groups else '!all' }}"
  become: true
  gather_facts: false
  serial: 1
  roles:
    - ndb.cluster.sql_server
