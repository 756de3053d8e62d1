galaxy_info:
  author: The ndb-tools maintainers
  description: Installs MariaDB with the storage engine NDB on a host, and connects it to the cluster.
  license: BSD-3-Clause
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies:
  - role: ndb.cluster.settings
