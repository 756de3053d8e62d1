# Every module against a cluster of two data nodes: check mode tells the truth and changes nothing, a second call changes
# nothing. tests/cli/ansible.bats runs it.
- hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - ndb.cluster.cluster_info: {healthy: true}
      register: before
    - ndb.cluster.config: &set {parameters: {TransactionInactiveTimeout: 40000}}
      check_mode: true
      register: wish
    - ndb.cluster.config: *set
      register: first
    - ndb.cluster.config: *set
      register: second
    - ansible.builtin.assert:
        that:
          - before.healthy and before.groups[0].members == [1, 2] and before.free == []
          - wish is changed and first is changed and second is not changed
          - wish.generation == 1 and first.previous == 1 and first.generation == 2
          - "'TransactionInactiveTimeout=40000' in wish.diff.after"

    - ndb.cluster.config: {generation: 1}
      register: back
    - ndb.cluster.config: &add {data_nodes: [{NodeId: 3, HostName: 127.0.0.1}, {NodeId: 1, HostName: 127.0.0.1}]}
      register: added
    - ndb.cluster.config: *add
      register: added_again
    - ndb.cluster.config: {data_nodes: [{NodeId: 2, HostName: 127.0.0.2}]}
      register: moved
      failed_when: moved is not failed or 'is running' not in moved.msg
    - ndb.cluster.nodegroup: {nodes: [3, 4]}
      check_mode: true
      register: group
    - ndb.cluster.nodegroup: {group: 0, state: absent}
      check_mode: true
      register: drop
    - ndb.cluster.config: &remove {remove_nodes: [3]}
      check_mode: true
      register: remove
    - ndb.cluster.config: *remove
      register: removed
    - ndb.cluster.config: *remove
      register: removed_again
    - ansible.builtin.assert:
        that:
          - back is changed and back.generation == 3
          - added is changed and added_again is not changed and '[ndbd] node 3' in added.diff.after
          - group is changed and drop is changed and remove is changed
          - removed is changed and removed_again is not changed

    - ndb.cluster.backup: &backup {passphrase: secret, keep: 1, remote: "{{ lookup('env', 'DIR') }}/bucket"}
      check_mode: true
      register: backup_wish
    - ndb.cluster.backup: *backup
      register: saved
    - ndb.cluster.backup: *backup
      register: saved_again
    - ansible.builtin.command: "ndb-mgm backup list 1 --remote={{ lookup('env', 'DIR') }}/bucket"
    - ndb.cluster.feature_level:
      check_mode: true
      register: level
    - ansible.builtin.assert:
        that:
          - backup_wish is changed and saved is changed and saved_again is not changed
          - saved.backup == 1 and saved_again.backup == 1 and level is not changed

    - ndb.cluster.private_files: &files
        files: [{path: "{{ lookup('env', 'DIR') }}/key", owner: "{{ lookup('pipe', 'id -un') }}", content: "{{ 'k' | b64encode }}"}]
      check_mode: true
      register: files_wish
    - ndb.cluster.private_files: *files
      register: written
    - ndb.cluster.private_files: *files
      register: written_again
    - ansible.builtin.assert:
        that:
          - files_wish is changed and written is changed and written_again is not changed
          - lookup('file', lookup('env', 'DIR') ~ '/key') == 'k'

    - ndb.cluster.replicas: {count: 2, data_nodes: &both [{NodeId: 1, HostName: a}, {NodeId: 2, HostName: b}], leaving: [2], remove: true}
      register: too_few
      failed_when: too_few is not failed or 'would have 1 of 2 replicas' not in too_few.msg
    - ndb.cluster.replicas: &fewer {count: 1, data_nodes: *both, remove: true}
      check_mode: true
      register: fewer_wish
    - ndb.cluster.replicas: *fewer
      register: fewer
    - ndb.cluster.replicas: *fewer
      register: fewer_again
    - ndb.cluster.replicas: &more {count: 2, data_nodes: *both}
      register: more
    - ndb.cluster.replicas: *more
      register: more_again
    - ansible.builtin.assert:
        that:
          - fewer_wish is changed and fewer is changed and fewer.removed == [2] and fewer_again is not changed
          - more is changed and more.added == [2] and more_again is not changed

    - ndb.cluster.nodegroup: {group: 7, state: absent}
      register: dropped
    - ndb.cluster.reorg:
      register: spread
    - ndb.cluster.rolling_restart:
      register: restarted
    - ndb.cluster.node:
      register: awaited
    - ndb.cluster.node: &stop {ids: [2], state: down}
      check_mode: true
      register: stop_wish
    - ndb.cluster.node: *stop
      register: stopped
    - ndb.cluster.node: *stop
      register: stopped_again
    - ndb.cluster.cluster_info:
      register: after
    - ansible.builtin.assert:
        that:
          - dropped is not changed and spread is not changed and restarted is not changed and awaited is not changed
          - stop_wish is changed and stopped is changed and stopped_again is not changed
          - after.missing == [2] and not after.healthy
