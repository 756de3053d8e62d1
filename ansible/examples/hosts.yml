# Three hosts, of which any one may fail. Nodes 1 and 2 hold the same rows, and node 3 steps in for either.
ndb:
  hosts:
    h1: {ndb_mgmd_id: 49, ndb_data_ids: [1]}
    h2: {ndb_mgmd_id: 50, ndb_data_ids: [2]}
    h3: {ndb_mgmd_id: 51, ndb_data_ids: [3]}
  vars:
    ndb_spares: [3]
    ndb_renewing_hosts: [h1]  # its management server gets the authority's key, and renews all certificates
    ndb_port_base: 2200
    ndb_parameters:
      DataMemory: 64M
      FragmentLogFileSize: 4M
      NoOfFragmentLogFiles: 4
    ndb_package_files: "{{ query('fileglob', inventory_dir ~ '/../../build/packages/ndb-*.deb') }}"
