#!/bin/bash
# A cluster with TLS on every link, encrypted files, and an application that may use one table.
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
{
  printf '[ndbd default]\nDataMemory=64M\nRequireTls=1\nEncryptedFileSystem=1\n[mysqld]\n'
  printf '[%s]\nNodeId=%s\nHostName=localhost\nDataDir=.\n' ndbd 1 ndbd 2 ndb_mgmd 49
  echo PortNumber=0
} >config.ini

run ndb-cert init
run ndb-cert node 1 2 49 --host=localhost
run ndb-cert client admin --role=operator
run ndb-cert client shop --role=application --write=orders
(umask 077 && head -c 24 /dev/urandom | base64 >password)
run ndb-mgmd -f config.ini --port-file=port --ndb-tls-search-path=ndb-ca --filesystem-password-file=password
NDB_CONNECTSTRING=localhost:$(cat port) && export NDB_CONNECTSTRING NDB_TLS_SEARCH_PATH=ndb-ca/admin
for id in 1 2; do run ndb-node --ndb-nodeid=$id --ndb-tls-search-path=ndb-ca --filesystem-password-file=password; done
run ndb-mgm wait --timeout=60
run ndb-sql -e 'CREATE TABLE orders (id INT PRIMARY KEY); CREATE TABLE salaries (id INT PRIMARY KEY)'

step "The application may write its table, and nothing else."
run ndb-sql --ndb-tls-search-path=ndb-ca/shop -e 'INSERT INTO orders VALUES (1)'
if run ndb-sql --ndb-tls-search-path=ndb-ca/shop -e 'SELECT * FROM salaries'; then exit 1; fi
if run ndb-mgm shutdown --ndb-tls-search-path=ndb-ca/shop; then exit 1; fi
run ndb-mgm audit
