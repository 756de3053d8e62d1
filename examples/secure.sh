#!/bin/bash
# A cluster with TLS on every link, encrypted files, and an application that may use one table.
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"

run ndb-cert init
run ndb-cert node 1 2 49 --host=localhost
run ndb-cert client admin --role=operator
run ndb-cert client shop --role=application --write=orders
(umask 077 && head -c 24 /dev/urandom | base64 >password)
run ndb-sandbox start --dir=cluster --set=RequireTls=1 --ndb-tls-search-path=ndb-ca:ndb-ca/admin \
  --set=EncryptedFileSystem=1 --filesystem-password-file=password
eval "$(ndb-sandbox env --dir=cluster)"
export NDB_TLS_SEARCH_PATH=ndb-ca/admin
run ndb-sql -e 'CREATE TABLE orders (id INT PRIMARY KEY); CREATE TABLE salaries (id INT PRIMARY KEY)'

step "The application may write its table, and nothing else."
run ndb-sql --ndb-tls-search-path=ndb-ca/shop -e 'INSERT INTO orders VALUES (1)'
if run ndb-sql --ndb-tls-search-path=ndb-ca/shop -e 'SELECT * FROM salaries'; then exit 1; fi
if run ndb-mgm shutdown --ndb-tls-search-path=ndb-ca/shop; then exit 1; fi
run ndb-mgm audit
