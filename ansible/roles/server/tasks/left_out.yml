# Sets ndb_left_out: the certificates in use on the reachable hosts that --limit leaves out.
- name: Read the certificates of the hosts outside the limit
  ansible.builtin.slurp:
    src: "{{ item.path }}"
  delegate_to: "{{ item.host }}"
  loop: "{{ holders }}"
  when: inventory_hostname == ansible_play_batch | first
  register: ndb_outside
  failed_when: false
  ignore_unreachable: true
  vars:
    inside: "{{ query('inventory_hostnames', ansible_limit | default('all')) }}"
    holders: >-
      {%- set found = [] -%}
      {%- for host in groups['ndb'] | difference(inside + ansible_play_hosts_all) -%}
      {%- set own = hostvars[host] -%}
      {%- set _ = found.append({'host': host, 'name': 'root@' ~ host,
                                'path': own.ndb_operator_tls_dir | default(ndb_operator_tls_dir) ~ '/ndb-api-cert'}) -%}
      {%- for id in own.ndb_data_ids | default([]) + ([own.ndb_mgmd_id] if own.ndb_mgmd_id is defined else []) -%}
      {%- set _ = found.append({'host': host, 'name': 'node-' ~ id,
                                'path': own.ndb_tls_dir | default(ndb_tls_dir) ~ '/node-' ~ id ~ '/ndb-node-cert'}) -%}
      {%- endfor -%}
      {%- endfor -%}
      {%- for host in groups['sql_servers'] | default([]) | difference(inside + ansible_play_hosts_all) -%}
      {%- set _ = found.append({'host': host, 'name': 'mariadb@' ~ host,
                                'path': hostvars[host].ndb_sql_tls_dir | default(ndb_sql_tls_dir) ~ '/ndb-api-cert'}) -%}
      {%- endfor -%}
      {{ found }}

- name: Collect them
  ansible.builtin.set_fact:
    ndb_left_out: >-
      {%- set found = [] -%}
      {%- for read in ansible_play_batch | map('extract', hostvars, ['ndb_outside', 'results']) | select('defined') | flatten -%}
      {%- set _ = found.append({'host': read.item.host, 'name': read.item.name, 'content': read.content}) if read.content is defined -%}
      {%- endfor -%}
      {{ found }}
