# Sets ndb_has_mark. A new cluster gets nightly backups by default. An older one must ask for them, because they prune its
# backups. Any host's mark counts, so a host that is set up anew follows the others.
- name: Look for the mark of deploy
  ansible.builtin.stat:
    path: "{{ ndb_mark_file }}"
    get_checksum: false
    get_mime: false
    get_attributes: false
  delegate_to: "{{ item }}"
  loop: "{{ groups['ndb'] }}"
  when: ndb_has_mark is not defined and inventory_hostname == ansible_play_batch | first
  register: ndb_marks
  ignore_unreachable: true

- name: Note it
  ansible.builtin.set_fact:
    ndb_has_mark: "{{ ndb_is_new | default(false) or marks | selectattr('stat', 'defined') | selectattr('stat.exists') | list | length > 0 }}"
  vars:
    marks: "{{ hostvars[ansible_play_batch | first].ndb_marks.results }}"
  when: ndb_has_mark is not defined
