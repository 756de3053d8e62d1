# The programs and MariaDB with its engine; man/ndb-container.7 says how to use the image.
ARG BASE=debian:bookworm-slim
ARG MICROMAMBA=mambaorg/micromamba:2

FROM $MICROMAMBA AS micromamba

# Debian lacks GCC 16 and CMake 4.4, so they come from conda-forge. The libraries are Debian's.
FROM $BASE AS packages
WORKDIR /source
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY debian/control debian/
COPY scripts/toolchain scripts/
RUN export DEBIAN_FRONTEND=noninteractive && apt-get update && apt-get install --yes --no-install-recommends ca-certificates && \
    apt-get build-dep --yes --no-install-recommends --build-profiles=pkg.ndb-tools.toolchain ./ && scripts/toolchain
COPY . .
RUN scripts/mariadb && CMAKE_BUILD_PARALLEL_LEVEL=$(nproc) debian/rules build-arch
RUN mkdir build/packages /packages && DEB_RULES_REQUIRES_ROOT=no debian/rules binary-arch && \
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
