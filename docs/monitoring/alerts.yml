# Alert rules for Prometheus. `severity: critical` means that clients get no answers or that data is at risk.
groups:
  - name: swarmkeeper
    rules:
      - alert: SwarmkeeperNoMaster
        expr: max by (job) (swarmkeeper_has_master) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The cluster has no master, so clients get no answers
          description: Run `swarmkeeper status --tracker HOST:PORT` on any instance. Usually too few voting instances are alive.

      # A dead cluster has no metrics, so the alert above stays silent. Metrics of the past month tell which targets are instances.
      - alert: SwarmkeeperUnreachable
        expr: max by (job) (up and on (job, instance) present_over_time(swarmkeeper_build_info[30d])) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Prometheus cannot reach any instance of the cluster
          description: If the instances are running, check the network, and whether --viewer and --allow-host let Prometheus in.

      - alert: SwarmkeeperInstanceDead
        expr: max by (job, name, id) (swarmkeeper_member_alive) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The instance {{ $labels.name }} is dead
          description: Start it again, or replace it by starting another instance with an empty data folder.

      - alert: SwarmkeeperInstanceProblem
        expr: max by (job, name, problem) (swarmkeeper_member_problem) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The instance {{ $labels.name }} reports the problem {{ $labels.problem }}"
          description: "`swarmkeeper status` explains it and says what to do."

      # The next two alerts concern only `--commit all`. A dead voter has an alert of its own.
      - alert: SwarmkeeperVoterLeftOut
        expr: max by (job, name, id) (swarmkeeper_member_left_out * swarmkeeper_member_alive) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Changes do not wait for the voter {{ $labels.name }}
          description: Its disk may lack acknowledged changes. `swarmkeeper status` says what to check.

      - alert: SwarmkeeperVoterUnsteady
        expr: max by (job, name, id) (swarmkeeper_member_unsteady) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The voter {{ $labels.name }} keeps failing
          description: It is too slow, stalls or crashes, so the master keeps leaving it out. `swarmkeeper status` says what to check.

      - alert: SwarmkeeperDataDiffers
        expr: increase(swarmkeeper_member_diverged_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: Two instances have different data
          description: "`swarmkeeper status` names the instance, and says how to give it a new copy."

      - alert: SwarmkeeperWaitsForInstances
        expr: max by (job) (swarmkeeper_instances_awaited) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster is not formed, because {{ $value }} more instances must start
          description: Start them with the same cluster name, the same --expect and the same key.

      - alert: SwarmkeeperInstanceLags
        expr: max by (job, name) (swarmkeeper_member_lag_entries) > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The instance {{ $labels.name }} is {{ $value }} changes behind the master
          description: Check its disk, its CPU and its network. It cannot replace the master now.

      - alert: SwarmkeeperFrequentElections
        expr: max by (job) (changes(swarmkeeper_term[1h])) > 5
        labels: { severity: warning }
        annotations:
          summary: The master changed {{ $value }} times within an hour
          description: "`swarmkeeper status --why` explains the last change."

      - alert: SwarmkeeperDropsAnnounces
        expr: sum by (job) (rate(swarmkeeper_announces_dropped_total[5m]) + rate(swarmkeeper_refused_while_full_total[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The tracker drops announces
          description: The disks are too slow for the load, or the tables are full. See docs/operating/limits.md.

      # The kernel also counts damaged datagrams, and a few of those are normal.
      - alert: SwarmkeeperKernelDropsRequests
        expr: rate(swarmkeeper_udp_dropped_by_kernel_total[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The kernel of {{ $labels.instance }} drops {{ $value | humanize }} UDP requests per second
          description: Allow a large receive buffer with `sysctl -w net.core.rmem_max=8388608`, and restart the instance. If its serve threads are busy, raise --serve-threads or --interval.

      - alert: SwarmkeeperRefusesHttps
        expr: rate(swarmkeeper_https_refused_total[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Instance {{ $labels.instance }} refuses {{ $value | humanize }} HTTPS connections per second
          description: It gets more handshakes than it can handle. See docs/operating/https.md.

      - alert: SwarmkeeperCertificateExpired
        expr: swarmkeeper_certificate_expiry_timestamp_seconds < time()
        labels: { severity: critical }
        annotations:
          summary: The certificate of {{ $labels.instance }} has expired, so clients cannot use HTTPS
          description: Renew it, and check that the new chain reaches the file of --tls-cert.

      # The instance judges `expiring` by the lifetime of its certificate, so this also suits one that lasts only days.
      - alert: SwarmkeeperCertificateProblem
        expr: swarmkeeper_certificate_problem{problem!="expired"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }} has the problem {{ $labels.problem }}
          description: "`swarmkeeper status --tracker {{ $labels.instance }}` explains it and says what to do."

      # At least 20 handshakes, and a quarter of all. Scanners cause some failures at every server.
      - alert: SwarmkeeperHandshakesFail
        expr: increase(swarmkeeper_https_handshakes_failed_total[10m]) >= clamp_min(increase(swarmkeeper_https_handshakes_completed_total[10m]) / 3, 20)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Many TLS handshakes fail at {{ $labels.instance }}
          description: Clients may be refusing its certificate. See docs/operating/https.md.

      - alert: SwarmkeeperSlowAnswers
        expr: histogram_quantile(0.99, sum by (job, le) (rate(swarmkeeper_answer_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The 99th percentile of announce latency is {{ $value | humanizeDuration }}
          description: Compare swarmkeeper_commit_seconds and swarmkeeper_disk_sync_seconds to see whether disks are the reason.

      - alert: SwarmkeeperSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(swarmkeeper_disk_sync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} is slow
          description: The 99th percentile of sync latency is {{ $value | humanizeDuration }}. Changes wait for the disks of a majority.

      - alert: SwarmkeeperBusyThread
        expr: rate(swarmkeeper_serve_cpu_seconds_total[5m]) > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} answers as many requests as one core can"
          description: The next peak will make clients wait. Raise --serve-threads or --interval, or use a machine with faster cores.

      - alert: SwarmkeeperFewDescriptors
        expr: process_open_fds / process_max_fds > 0.8 and on (job, instance) swarmkeeper_build_info
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptor limit"
          description: Raise the limit (`ulimit -n`, or LimitNOFILE in a systemd unit).

      - alert: SwarmkeeperUnseededTorrents
        expr: min by (job) (swarmkeeper_unseeded_torrents) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Published torrents without a seeder: {{ $value }}"
          description: Nobody can download them. `swarmkeeper status` names them. Seed them again, or retire them.

      - alert: SwarmkeeperDifferentReleases
        expr: count by (job) (count by (job, version) (swarmkeeper_build_info)) > 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: The instances have run different releases for a day
          description: Finish the upgrade. Until then the cluster works like its oldest instance.
