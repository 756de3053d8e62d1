# The programs and MariaDB with its engine; docs/CONTAINERS.md says how to use the image.
ARG BASE=debian:bookworm-slim

# It takes the packages of scripts/package, because Debian's image lacks the compiler for them.
FROM $BASE AS packages
COPY . /source
RUN cd /source && { ls build/packages/mariadb-plugin-ndb_*.deb || { echo 'run scripts/package first' >&2 && false; }; } && \
    mkdir /packages && \
    cp build/packages/ndb-server_*.deb build/packages/ndb-tools_*.deb build/packages/mariadb-plugin-ndb_*.deb /packages

FROM $BASE
COPY --from=packages /packages /packages
# The user's number is fixed, because volumes outlast images.
RUN groupadd --system --gid 999 ndb && useradd --system --uid 999 --gid ndb --home-dir /var/lib/ndb ndb && \
    version=$(dpkg-deb --field /packages/mariadb-plugin-ndb_*.deb Depends | grep -oP 'core \(= \K[^)]+') && \
    apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends /packages/*.deb \
      mariadb-server-core="$version" mariadb-client="$version" mariadb-client-core="$version" tini tzdata xz-utils zstd && \
    rm -rf /packages /var/lib/apt/lists/* && \
    install -d -m 1777 /run/mysqld && install -d /docker-entrypoint-initdb.d
COPY container/container.cnf /etc/mysql/mariadb.conf.d/ndb_container.cnf
COPY container/ndb-container container/*.bash /usr/local/bin/

ENV LANG=C.UTF-8 NDB_SANDBOX=/var/lib/ndb/sandbox
USER ndb
WORKDIR /var/lib/ndb
VOLUME /var/lib/ndb
EXPOSE 3306
HEALTHCHECK --interval=5s --timeout=20s --start-period=5m CMD ["ndb-container", "health"]
ENTRYPOINT ["tini", "--", "ndb-container"]
CMD ["sandbox"]
