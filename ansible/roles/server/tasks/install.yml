- name: Install packages from repositories
  ansible.builtin.apt:
    name: "{{ ndb_packages }}"
    state: "{{ ndb_package_state }}"
    update_cache: true
  register: ndb_installed
  when: not ndb_package_files

- name: Install packages from files
  when: ndb_package_files | length > 0
  block:
    - name: Copy the packages
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: /var/cache/apt/archives/
        mode: "0644"
      loop: "{{ ndb_package_files }}"
      loop_control:
        label: "{{ item | basename }}"
      register: ndb_copied

    # All files in one command, because the packages depend on each other's exact version.
    - name: Install the packages
      ansible.builtin.command:
        argv: "{{ command + (['--simulate'] if ansible_check_mode else []) + files }}"
      vars:
        command: [apt-get, install, --yes, -o, DPkg::Lock::Timeout=120, -o, "Dpkg::Options::=--force-confold"]
        files: "{{ ndb_package_files | map('basename') | map('regex_replace', '^', '/var/cache/apt/archives/') | list }}"
      environment:
        DEBIAN_FRONTEND: noninteractive
      check_mode: false
      register: ndb_installed
      changed_when: "'0 upgraded, 0 newly installed' not in ndb_installed.stdout"
      when: not (ansible_check_mode and ndb_copied is changed)

# In check mode, they may be missing: then nothing can be asked or started.
- name: Look for the programs
  ansible.builtin.stat:
    path: /usr/bin/ndb-node
  register: ndb_program
  when: ansible_check_mode
