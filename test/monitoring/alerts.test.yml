# Tests of docs/monitoring/alerts.yml for `promtool test rules`. monitoring.test.ts runs them.
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - name: an instance that is cut off does not mean that there is no master
    interval: 30s
    input_series:
      - { series: 'swarmkeeper_has_master{job="films", instance="a"}', values: "0x20" }
      - { series: 'swarmkeeper_has_master{job="films", instance="b"}', values: "1x6 0x14" }
    alert_rule_test:
      - { eval_time: 3m, alertname: SwarmkeeperNoMaster, exp_alerts: [] }
      - eval_time: 5m
        alertname: SwarmkeeperNoMaster
        exp_alerts:
          - exp_labels: { severity: critical, job: films }
            exp_annotations:
              summary: The cluster has no master, so clients get no answers
              description: Run `swarmkeeper status --tracker HOST:PORT` on any instance. Usually too few voting instances are alive.

  - name: a cluster whose last instance has died is noticed, and other jobs do not matter
    interval: 30s
    input_series:
      - { series: 'swarmkeeper_build_info{job="films", instance="a", version="0.2.0"}', values: "1x4 _x36" }
      - { series: 'swarmkeeper_build_info{job="films", instance="b", version="0.2.0"}', values: "1x14 _x26" }
      - { series: 'up{job="films", instance="a"}', values: "1x4 0x36" }
      - { series: 'up{job="films", instance="b"}', values: "1x14 0x26" }
      - { series: 'up{job="node", instance="a"}', values: "0x40" }
    alert_rule_test:
      - { eval_time: 5m, alertname: SwarmkeeperUnreachable, exp_alerts: [] }
      - eval_time: 20m
        alertname: SwarmkeeperUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, job: films }
            exp_annotations:
              summary: Prometheus cannot reach any instance of the cluster
              description: If the instances are running, check the network, and whether --viewer and --allow-host let Prometheus in.

  - name: an instance is dead if none of the others sees it
    interval: 30s
    input_series:
      - { series: 'swarmkeeper_member_alive{job="films", instance="a", id="1", name="vm-1"}', values: "1x20" }
      - { series: 'swarmkeeper_member_alive{job="films", instance="a", id="2", name="vm-2"}', values: "0x20" }
      - { series: 'swarmkeeper_member_alive{job="films", instance="b", id="2", name="vm-2"}', values: "1x4 _x16" }
    alert_rule_test:
      - { eval_time: 2m, alertname: SwarmkeeperInstanceDead, exp_alerts: [] }
      - eval_time: 10m
        alertname: SwarmkeeperInstanceDead
        exp_alerts:
          - exp_labels: { severity: warning, job: films, id: "2", name: vm-2 }
            exp_annotations:
              summary: The instance vm-2 is dead
              description: Start it again, or replace it by starting another instance with an empty data folder.

  - name: a voter that stays left out or keeps failing is named, but not one that restarts or is dead
    interval: 30s
    input_series:
      - { series: 'swarmkeeper_member_left_out{job="films", instance="a", id="1", name="slow"}', values: "1x20" }
      - { series: 'swarmkeeper_member_alive{job="films", instance="a", id="1", name="slow"}', values: "1x20" }
      - {
          series: 'swarmkeeper_member_left_out{job="films", instance="a", id="2", name="stalling"}',
          values: "0 1 0 1 0 1 0 1 0 1 0",
        }
      - { series: 'swarmkeeper_member_alive{job="films", instance="a", id="2", name="stalling"}', values: "1x20" }
      - {
          series: 'swarmkeeper_member_unsteady{job="films", instance="a", id="2", name="stalling"}',
          values: "0x2 1x17",
        }
      - {
          series: 'swarmkeeper_member_left_out{job="films", instance="a", id="3", name="restarted"}',
          values: "0x8 1 1 0x9",
        }
      - { series: 'swarmkeeper_member_alive{job="films", instance="a", id="3", name="restarted"}', values: "1x20" }
      - { series: 'swarmkeeper_member_unsteady{job="films", instance="a", id="3", name="restarted"}', values: "0x20" }
      - { series: 'swarmkeeper_member_left_out{job="films", instance="a", id="4", name="dead"}', values: "1x20" }
      - { series: 'swarmkeeper_member_alive{job="films", instance="a", id="4", name="dead"}', values: "0x20" }
    alert_rule_test:
      - eval_time: 5m
        alertname: SwarmkeeperVoterLeftOut
        exp_alerts:
          - exp_labels: { severity: warning, job: films, id: "1", name: slow }
            exp_annotations:
              summary: Changes do not wait for the voter slow
              description: Its disk may lack acknowledged changes. `swarmkeeper status` says what to check.
      - eval_time: 5m
        alertname: SwarmkeeperVoterUnsteady
        exp_alerts:
          - exp_labels: { severity: warning, job: films, id: "2", name: stalling }
            exp_annotations:
              summary: The voter stalling keeps failing
              description: It is too slow, stalls or crashes, so the master keeps leaving it out. `swarmkeeper status` says what to check.

  - name: a slow disk is named
    interval: 1m
    input_series:
      - { series: 'swarmkeeper_disk_sync_seconds_bucket{job="films", instance="a", le="0.262144"}', values: "0+60x30" }
      - { series: 'swarmkeeper_disk_sync_seconds_bucket{job="films", instance="a", le="+Inf"}', values: "0+60x30" }
      - { series: 'swarmkeeper_disk_sync_seconds_bucket{job="films", instance="b", le="0.262144"}', values: "0+30x30" }
      - { series: 'swarmkeeper_disk_sync_seconds_bucket{job="films", instance="b", le="0.524288"}', values: "0+60x30" }
      - { series: 'swarmkeeper_disk_sync_seconds_bucket{job="films", instance="b", le="+Inf"}', values: "0+60x30" }
    promql_expr_test:
      - expr: count(ALERTS{alertname="SwarmkeeperSlowDisk", instance="b", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: "{}", value: 1 }]

  - name: an instance whose kernel keeps dropping requests is named, but not for one burst or a few damaged datagrams
    interval: 1m
    input_series:
      - { series: 'swarmkeeper_udp_dropped_by_kernel_total{job="films", instance="a"}', values: "0+3000x20" }
      - { series: 'swarmkeeper_udp_dropped_by_kernel_total{job="films", instance="b"}', values: "0x7 50000x12" }
      - { series: 'swarmkeeper_udp_dropped_by_kernel_total{job="films", instance="c"}', values: "0+5x20" }
    alert_rule_test:
      - eval_time: 11m
        alertname: SwarmkeeperKernelDropsRequests
        exp_alerts:
          - exp_labels: { severity: warning, job: films, instance: a }
            exp_annotations:
              summary: The kernel of a drops 50 UDP requests per second
              description: Allow a large receive buffer with `sysctl -w net.core.rmem_max=8388608`, and restart the instance. If its serve threads are busy, raise --serve-threads or --interval.

  - name: an instance that keeps refusing HTTPS connections is named, but not for one burst
    interval: 1m
    input_series:
      - { series: 'swarmkeeper_https_refused_total{job="films", instance="a"}', values: "0+3000x20" }
      - { series: 'swarmkeeper_https_refused_total{job="films", instance="b"}', values: "0x7 50000x12" }
    alert_rule_test:
      - eval_time: 11m
        alertname: SwarmkeeperRefusesHttps
        exp_alerts:
          - exp_labels: { severity: warning, job: films, instance: a }
            exp_annotations:
              summary: Instance a refuses 50 HTTPS connections per second
              description: It gets more handshakes than it can handle. See docs/operating/https.md.

  - name: an expired or overdue certificate is named, but not a short-lived one or a reload that fails briefly
    interval: 1m
    input_series:
      - { series: 'swarmkeeper_certificate_expiry_timestamp_seconds{instance="a"}', values: "300x20" }
      - { series: 'swarmkeeper_certificate_problem{instance="a", problem="expired"}', values: "0x4 1x15" }
      - { series: 'swarmkeeper_certificate_expiry_timestamp_seconds{instance="b"}', values: "36000x20" }
      - { series: 'swarmkeeper_certificate_problem{instance="b", problem="reload-failed"}', values: "0x9 1 1 0x8" }
      - { series: 'swarmkeeper_certificate_problem{instance="c", problem="expiring"}', values: "1x20" }
    alert_rule_test:
      - eval_time: 11m
        alertname: SwarmkeeperCertificateExpired
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: The certificate of a has expired, so clients cannot use HTTPS
              description: Renew it, and check that the new chain reaches the file of --tls-cert.
      - eval_time: 11m
        alertname: SwarmkeeperCertificateProblem
        exp_alerts:
          - exp_labels: { severity: warning, instance: c, problem: expiring }
            exp_annotations:
              summary: The certificate of c has the problem expiring
              description: "`swarmkeeper status --tracker c` explains it and says what to do."

  - name: failing handshakes are named, but not a small share of them or a few at an idle instance
    interval: 1m
    input_series:
      - { series: 'swarmkeeper_https_handshakes_failed_total{instance="a"}', values: "0+50x30" }
      - { series: 'swarmkeeper_https_handshakes_completed_total{instance="a"}', values: "0+50x30" }
      - { series: 'swarmkeeper_https_handshakes_failed_total{instance="b"}', values: "0+50x30" }
      - { series: 'swarmkeeper_https_handshakes_completed_total{instance="b"}', values: "0+5000x30" }
      - { series: 'swarmkeeper_https_handshakes_failed_total{instance="c"}', values: "0+1x30" }
      - { series: 'swarmkeeper_https_handshakes_completed_total{instance="c"}', values: "0x30" }
    alert_rule_test:
      - eval_time: 25m
        alertname: SwarmkeeperHandshakesFail
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: Many TLS handshakes fail at a
              description: Clients may be refusing its certificate. See docs/operating/https.md.

  - name: torrents without a seeder are named, but not while a new release waits for its first one
    interval: 1m
    input_series:
      - { series: 'swarmkeeper_unseeded_torrents{job="tracker", instance="a"}', values: "1x5 0x5 2x30" }
      - { series: 'swarmkeeper_unseeded_torrents{job="tracker", instance="b"}', values: "1x5 0x5 2x30" }
    alert_rule_test:
      - eval_time: 16m
        alertname: SwarmkeeperUnseededTorrents
      - eval_time: 30m
        alertname: SwarmkeeperUnseededTorrents
        exp_alerts:
          - exp_labels: { severity: warning, job: tracker }
            exp_annotations:
              summary: "Published torrents without a seeder: 2"
              description: Nobody can download them. `swarmkeeper status` names them. Seed them again, or retire them.
