galaxy_info:
  author: The ndb-tools maintainers
  description: The variables of this collection, with their defaults.
  license: BSD-3-Clause
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: []
