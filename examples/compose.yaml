# A cluster with TLS: a management server, two data nodes, two more that wait, and two SQL servers on ports 3306 and 3307.
# ndb-container(7) says how to start it, and how to grow it by one edit of cluster.ini.
x-image: &image
  image: ndb
  environment: &environment
    NDB_CONNECTSTRING: mgm
    NDB_TLS_SEARCH_PATH: /var/lib/ndb/tls:/var/lib/ndb/monitor

x-server: &server
  <<: *image
  restart: unless-stopped
  stop_grace_period: 5m
  depends_on:
    certificates: {condition: service_completed_successfully}

x-sql: &sql
  <<: *server
  environment:
    <<: *environment
    MARIADB_ROOT_PASSWORD: ${MARIADB_ROOT_PASSWORD:?choose a password}

services:
  # Each service gets only its own key, and one for its health check. The authority stays in the volume of the tools;
  # ndb-container(7) says how to give its key to the management server, so that the certificates renew themselves.
  certificates:
    <<: *image
    volumes: [tools:/var/lib/ndb, mgm:/to/49, node1:/to/1, node2:/to/2, node3:/to/3, node4:/to/4, sql1:/to/sql1, sql2:/to/sql2]
    user: root
    command:
      - bash
      - -ec
      - |
        give() { mkdir -p "$$2" && cp "ndb-ca/$$1"/* "$$2" && chown -R ndb: "$$2" && chown ndb: "$$2/.."; }
        ndb-cert init
        ndb-cert renew || [ $$? = 3 ]
        ndb-cert client admin --role=operator
        ndb-cert client health --role=monitor
        give admin tls
        for id in $$(ls /to); do
          case $$id in
            sql*) ndb-cert client $$id --role=operator; give $$id /to/$$id/tls ;;
            *) ndb-cert node $$id --any-host; give node-$$id /to/$$id/tls; give health /to/$$id/monitor ;;
          esac
        done

  mgm:
    <<: *server
    command: [management, /etc/ndb/cluster.ini]
    volumes: [mgm:/var/lib/ndb, "./cluster.ini:/etc/ndb/cluster.ini:ro,z"]

  node1: {<<: *server, command: [node, "1"], volumes: ["node1:/var/lib/ndb"]}
  node2: {<<: *server, command: [node, "2"], volumes: ["node2:/var/lib/ndb"]}
  node3: {<<: *server, command: [node, "3"], volumes: ["node3:/var/lib/ndb"]}
  node4: {<<: *server, command: [node, "4"], volumes: ["node4:/var/lib/ndb"]}

  sql1:
    <<: *sql
    command: [sql, --server-id=1]
    volumes: [sql1:/var/lib/ndb]
    ports: ["127.0.0.1:3306:3306"]
    depends_on:
      node1: {condition: service_healthy}
      node2: {condition: service_healthy}
  sql2:
    <<: *sql
    command: [sql, --server-id=2]
    volumes: [sql2:/var/lib/ndb]
    ports: ["127.0.0.1:3307:3306"]
    depends_on:
      sql1: {condition: service_healthy}

  tools:
    <<: *image
    profiles: [tools]
    command: [ndb-mgm, show]
    volumes: [tools:/var/lib/ndb, "./cluster.ini:/etc/ndb/cluster.ini:ro,z"]

volumes: {tools: {}, mgm: {}, node1: {}, node2: {}, node3: {}, node4: {}, sql1: {}, sql2: {}}
