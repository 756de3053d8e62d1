- name: Issue and distribute the SQL server's certificate
  when: not ndb_insecure | bool and ndb_engine.stat.exists | default(true)
  vars:
    holder: "mariadb@{{ inventory_hostname }}"
  block:
    - name: Refuse to revoke the certificate that the server needs
      ansible.builtin.assert:
        that: holder not in ndb_revoked
        fail_msg: >-
          ndb_revoked names {{ holder }}, which this host uses. To replace the certificate, take it out of that list, run
          'ndb-cert revoke {{ holder }} --dir={{ ndb_ca_dir }}' on {{ ndb_ca_host }}, and then this playbook.
        quiet: true

    - name: Install the tools, whose timer renews it
      ansible.builtin.include_role:
        name: ndb.cluster.server
        tasks_from: install.yml
      vars:
        ndb_packages: [ndb-tools]
        ndb_package_files: "{{ hostvars[ndb_admin_host].ndb_package_files | default([]) | select('search', 'ndb-tools_[^/]*$') | list }}"
      when: ndb_renewers and 'ndb' not in group_names

    - name: Look for the certificate of an earlier run
      ansible.builtin.slurp:
        src: "{{ ndb_sql_tls_dir }}/NDB-Cluster-cert"
      register: ndb_sql_trusted
      failed_when: false

    - ansible.builtin.import_tasks: ../../server/tasks/left_out.yml

    - name: Issue and renew
      ndb.cluster.certificates:
        dir: "{{ ndb_ca_dir }}"
        connectstring: "{{ ndb_connectstring }}"
        client: {name: "{{ holder }}", role: "{{ ndb_sql_role }}", tables: "{{ ndb_sql_tables }}"}
        renew_within: "{{ ndb_renew_within_days }}"
        trusted: "{{ [ndb_sql_trusted.content | b64decode] if ndb_sql_trusted.content is defined else [] }}"
        left_out: "{{ ndb_left_out }}"
      delegate_to: "{{ ndb_ca_host }}"
      throttle: 1
      register: ndb_sql_issued

    - name: Read the files
      ansible.builtin.slurp:
        src: "{{ ndb_ca_dir }}/{{ item }}"
      delegate_to: "{{ ndb_ca_host }}"
      loop: "{{ ndb_sql_issued.files }}"
      register: ndb_sql_files
      no_log: true

    - name: Create their directory
      ansible.builtin.file:
        path: "{{ ndb_sql_tls_dir }}"
        owner: mysql
        state: directory
        mode: "0700"

    - name: Write the key and the certificates
      ndb.cluster.private_files:
        files: >-
          {%- set found = [] -%}
          {%- for file in ndb_sql_files.results -%}
          {%- set _ = found.append({'path': ndb_sql_tls_dir ~ '/' ~ file.item | basename, 'owner': 'mysql', 'content': file.content}) -%}
          {%- endfor -%}
          {{ found }}
      no_log: true
