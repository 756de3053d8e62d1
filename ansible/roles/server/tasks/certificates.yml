- ansible.builtin.import_role:
    name: ndb.cluster.settings
    tasks_from: mark.yml

- name: Issue and distribute certificates
  when: not ndb_insecure | bool and ndb_program.stat.exists | default(true)
  vars:
    ids: "{{ ndb_data_ids + ([ndb_mgmd_id] if ndb_mgmd_id is defined else []) }}"
    operator: "root@{{ inventory_hostname }}"
    archives: "{{ ndb_backup_remote is defined and inventory_hostname == ndb_backup_host }}"
    archiver: {name: "archiver@{{ inventory_hostname }}", role: reader, tables: ["*", mysql.ndb_accounts]}
    backs_up: "{{ ndb_nightly_backup | bool and inventory_hostname == ndb_backup_host }}"
    backup: {name: "backup@{{ inventory_hostname }}", role: operator}
    key: NDB-Cluster-private-key
    key_copy: "{{ ndb_tls_dir }}/node-{{ ndb_mgmd_id }}/{{ key }}"
    renews: "{{ inventory_hostname in ndb_renewers and ndb_mgmd_id is defined }}"
    gets_key: "{{ renews and ndb_issued.files | length > 0 }}"  # in check mode, the authority may not exist
    has_key: "{{ inventory_hostname == ndb_ca_host }}"  # then it need not pass through the control machine
    places: >-
      {%- set found = {operator: [ndb_operator_tls_dir, 'root']} -%}
      {%- set _ = found.update({archiver.name: [ndb_archiver_tls_dir, ndb_user]} if archives else {}) -%}
      {%- set _ = found.update({backup.name: [ndb_backup_tls_dir, ndb_user]} if backs_up else {}) -%}
      {%- for id in ids -%}
      {%- set _ = found.update({'node-' ~ id: [ndb_tls_dir ~ '/node-' ~ id, ndb_user]}) -%}
      {%- endfor -%}
      {{ found }}
    files: >-
      {%- set found = [] -%}
      {%- for file in ndb_files.results -%}
      {%- set place = places[file.item | dirname or 'node-' ~ ndb_mgmd_id] -%}
      {%- set _ = found.append({'path': place[0] ~ '/' ~ file.item | basename, 'owner': place[1], 'content': file.content}) -%}
      {%- endfor -%}
      {{ found + ([{'path': key_copy, 'owner': ndb_user, 'source': ndb_ca_dir ~ '/' ~ key}] if gets_key and has_key else []) }}
  block:
    - name: Refuse to revoke a certificate that a host needs
      ansible.builtin.assert:
        that: places | intersect(ndb_revoked) | length == 0
        fail_msg: >-
          ndb_revoked names {{ places | intersect(ndb_revoked) | join(', ') }}, which this host uses. To replace a certificate,
          take it out of that list, run 'ndb-cert revoke NAME --dir={{ ndb_ca_dir }}' on {{ ndb_ca_host }}, and then this playbook.
        quiet: true
      any_errors_fatal: true

    - name: Look for the certificates of an earlier run
      ansible.builtin.slurp:
        src: "{{ ndb_operator_tls_dir }}/NDB-Cluster-cert"
      register: ndb_trusted
      failed_when: false

    # With run_once, a host that cannot be reached would end the play.
    - name: Look for the revocations that the hosts know
      ansible.builtin.slurp:
        src: "{{ ndb_operator_tls_dir }}/ndb-revoked"
      delegate_to: "{{ item }}"
      loop: "{{ groups['ndb'] }}"
      when: inventory_hostname == ansible_play_hosts | first
      register: ndb_lists
      failed_when: false
      ignore_unreachable: true

    - name: Look for certificates on the hosts that this run leaves out
      ansible.builtin.slurp:
        src: "{{ ndb_operator_tls_dir }}/NDB-Cluster-cert"
      delegate_to: "{{ item }}"
      loop: "{{ groups['ndb'] | difference(ansible_play_hosts_all) }}"
      when: inventory_hostname == ansible_play_hosts | first
      register: ndb_trusted_elsewhere
      failed_when: false
      ignore_unreachable: true

    - ansible.builtin.import_tasks: left_out.yml

    - name: Issue, renew and revoke
      ndb.cluster.certificates:
        dir: "{{ ndb_ca_dir }}"
        connectstring: "{{ ndb_connectstring }}"
        nodes: "{{ ids }}"
        host: "{{ ndb_address }}"
        operator: "{{ operator }}"
        clients: "{{ ([archiver] if archives else []) + ([backup] if backs_up else []) }}"
        renew_within: "{{ ndb_renew_within_days }}"
        trusted: >-
          {{ (groups['ndb'] | map('extract', hostvars, 'ndb_trusted') | select('defined') | list + elsewhere)
             | selectattr('content', 'defined') | map(attribute='content') | unique | map('b64decode') | list }}
        lists: >-
          {{ lists | selectattr('content', 'defined') | map(attribute='content') | unique | map('b64decode') | list }}
        revoked: "{{ ndb_revoked }}"
        left_out: "{{ ndb_left_out }}"
      vars:
        lists: "{{ groups['ndb'] | map('extract', hostvars, ['ndb_lists', 'results']) | select('defined') | flatten }}"
        elsewhere: "{{ groups['ndb'] | map('extract', hostvars, ['ndb_trusted_elsewhere', 'results']) | select('defined') | flatten }}"
      delegate_to: "{{ ndb_ca_host }}"
      throttle: 1
      register: ndb_issued

    - name: Read the files
      ansible.builtin.slurp:
        src: "{{ ndb_ca_dir }}/{{ item }}"
      delegate_to: "{{ ndb_ca_host }}"
      loop: "{{ ndb_issued.files + ([key] if gets_key and not has_key else []) }}"
      register: ndb_files
      no_log: true

    - name: Create their directories
      ansible.builtin.file:
        path: "{{ item[0] }}"
        owner: "{{ item[1] }}"
        state: directory
        mode: "0700"
      loop: "{{ places.values() | list }}"

    - name: Write keys and certificates
      ndb.cluster.private_files:
        files: "{{ files | rejectattr('path', 'search', '/ndb-revoked$') | list }}"
      register: ndb_written
      no_log: true

    - name: Take the authority's key from a server that is not to renew
      ansible.builtin.file:
        path: "{{ key_copy }}"
        state: absent
      when: ndb_mgmd_id is defined and ndb_renewing_hosts is defined and not renews

    - name: Name the directories that the renewal would not find
      ansible.builtin.lineinfile:
        path: "{{ ndb_environment_file }}"
        regexp: "^#?NDB_CERT_DIRECTORIES="
        line: "NDB_CERT_DIRECTORIES={{ unusual | join(':') }}"
        create: true
        mode: "0644"
      vars:
        unusual: "{{ places.values() | map('first') | reject('match', '(/etc/ndb/(tls/[^/]*|[^/]*-tls)|~/ndb-tls)$')
                  | map('regex_replace', '^~(?=/)', '/root') | list }}"
      when: ndb_renewers and unusual

    # A server whose certificate is replaced must use the new one before its peers refuse the old one.
    - name: Let the servers read them, which they do twice a second
      ansible.builtin.wait_for:
        timeout: 1
      when: ndb_written is changed

    - name: Write the lists of revoked certificates
      ndb.cluster.private_files:
        files: "{{ files | selectattr('path', 'search', '/ndb-revoked$') | list }}"
      no_log: true

- name: Say whether the servers may run without certificates
  ansible.builtin.lineinfile:
    path: "{{ ndb_environment_file }}"
    regexp: "^#?NDB_INSECURE="
    line: "{{ '' if ndb_insecure | bool else '#' }}NDB_INSECURE=1"
    create: true
    mode: "0644"
