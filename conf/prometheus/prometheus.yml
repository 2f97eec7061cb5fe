# Scrapes the three nodes of `make run`, and loads the alerts:
#
#   prometheus --config.file=conf/prometheus/prometheus.yml
#
# Give each cluster a job of its own, with a name that begins with "kindred".
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: kindred
    static_configs:
      - targets: ["127.0.0.1:7301", "127.0.0.1:7302", "127.0.0.1:7303"]
    # If the default user has a password: ACL SETUSER prometheus on >PASSWORD +info
    # basic_auth:
    #   username: prometheus
    #   password_file: /etc/prometheus/kindred-password
