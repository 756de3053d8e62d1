# Installs the packages, and creates the cluster that the inventory describes. On a running cluster, it starts what is down.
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

- name: Deploy the SQL servers, one after the other
  hosts: "{{ 'sql_servers' if 'sql_servers' in groups else '!all' }}"
  become: true
  gather_facts: false
  serial: 1
  roles:
    - ndb.cluster.sql_server
