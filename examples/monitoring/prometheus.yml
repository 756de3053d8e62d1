# The part of Prometheus's configuration for a cluster. All management servers: each answers for the whole cluster.
rule_files:
  - ndb.rules.yml
scrape_configs:
  - job_name: ndb
    scrape_interval: 10s
    static_configs:
      - targets: ['mgmt1:9142']
    # For a cluster with certificates, after 'ndb-cert client prometheus --role=monitor':
    # scheme: https
    # tls_config: {ca_file: NDB-Cluster-cert, cert_file: ndb-api-cert, key_file: ndb-api-private-key}
