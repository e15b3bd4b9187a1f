# List the admin port of every node: adminPort, by default listenPort + 1000.
# Under another job name than "lockstep", the rules know a node only once it has answered.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: lockstep
    # With security on (docs/operate/security.md):
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    # basic_auth: {username: prometheus, password_file: secret.txt}
    static_configs:
      - targets: ["127.0.0.1:11911"]
