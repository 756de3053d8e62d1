namespace: ndb
name: cluster
version: 2.0.0
readme: README.md
authors:
  - The ndb-tools maintainers
description: Runs a replicated in-memory database cluster that grows and shrinks while it serves.
license_file: LICENSE
tags: [database, linux]
dependencies: {}
