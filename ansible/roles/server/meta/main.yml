galaxy_info:
  author: The ndb-tools maintainers
  description: Installs, configures and starts the cluster's servers on a host.
  license: BSD-3-Clause
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies:
  - role: ndb.cluster.settings
