- name: Tell the servers where the management servers are
  ansible.builtin.lineinfile:
    path: "{{ ndb_environment_file }}"
    regexp: "^#?NDB_CONNECTSTRING="
    line: "NDB_CONNECTSTRING={{ ndb_connectstring }}"
    create: true
    mode: "0644"

- name: Make directories for the settings of the units
  ansible.builtin.file:
    path: "/etc/systemd/system/{{ item }}.service.d"
    state: directory
    mode: "0755"
  loop: [ndb-mgmd, ndb-node@]

- name: Let the servers write in their directories
  ansible.builtin.template:
    src: directories.conf.j2
    dest: "/etc/systemd/system/{{ item }}.service.d/directories.conf"
    mode: "0644"
  loop: [ndb-mgmd, ndb-node@]
  register: ndb_unit_settings

- name: Have systemd read them
  ansible.builtin.systemd:
    daemon_reload: true
  when: ndb_unit_settings is changed

- name: Look for the metadata of a management server
  ansible.builtin.stat:
    path: "{{ ndb_data_dir }}/ndb_{{ ndb_mgmd_id }}_mgm/ndb_meta.sqlite"
  register: ndb_metadata
  when: ndb_mgmd_id is defined

# Read once, at the server's first start. If the cluster exists, the server gets the configuration in force.
- name: Write the first configuration
  when: ndb_mgmd_id is defined and not ndb_metadata.stat.exists
  block:
    - name: Read the configuration in force
      ansible.builtin.command: ndb-config --print-config-ini
      environment:
        NDB_CONNECTSTRING: "{{ ndb_connectstring }}"
      register: ndb_in_force
      check_mode: false
      changed_when: false
      failed_when: false # a new cluster has none

    - name: Write config.ini
      ansible.builtin.copy:
        content: "{{ ndb_in_force.stdout ~ '\n' if ndb_in_force.rc == 0 else lookup('template', 'config.ini.j2') }}"
        dest: /etc/ndb/config.ini
        mode: "0644"
