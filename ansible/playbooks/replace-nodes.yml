# Moves the replicas of the given nodes to the inventory's new data nodes, and then removes the given ones. No node group has
# fewer replicas at any moment. Keep the old host in the inventory until the end.
#
#   ansible-playbook -i hosts.yml ndb.cluster.replace_nodes -e '{"ndb_remove": [2]}'
- name: Fill the new nodes
  ansible.builtin.import_playbook: add-nodes.yml

- name: Remove the old nodes
  ansible.builtin.import_playbook: remove-nodes.yml
