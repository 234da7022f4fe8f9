# Alerts for Synod clusters, for `rule_files` of Prometheus. They assume one job for each cluster, under any name,
# and a scrape interval of at most one minute.
# `runbook` names a page that `synod runbook NAME` prints.
groups:
  - name: synod
    rules:
      # A target that has been a node. The rule reads its own result, so that it lasts through an outage of any length.
      - record: instance:synod_node:seen
        expr: |
          group by (job, instance) (last_over_time(synod_node_info[1d]) or last_over_time(instance:synod_node:seen[1d]))
            and on (job, instance) up

      # The rate in the last minute. If that minute has only one sample, the rate between the last two samples.
      - record: instance:synod_client_calls:rate1m
        expr: rate(synod_client_calls_total[1m]) or irate(synod_client_calls_total[3m])
      - record: instance:synod_client_refused_handshakes:rate1m
        expr: rate(synod_client_refused_handshakes_total[1m]) or irate(synod_client_refused_handshakes_total[3m])
      - record: instance:synod_client_handshake_alerts:rate1m
        expr: rate(synod_client_handshake_alerts_total[1m]) or irate(synod_client_handshake_alerts_total[3m])

      - alert: SynodNodeDown
        expr: up == 0 and on (job, instance) instance:synod_node:seen
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer Prometheus.'
          runbook: disk-or-host-dead

      - alert: SynodClusterUnreachable
        expr: max by (job) (up) == 0 and on (job) instance:synod_node:seen
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No node of {{ $labels.job }} answers Prometheus.'
          runbook: clients-not-served

      - alert: SynodNoQuorum
        expr: max by (job) (synod_quorum_connected) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'No node of {{ $labels.job }} is connected with a quorum, so writes have stopped.'
          runbook: no-quorum

      - alert: SynodClientPortBroken
        expr: max by (job, peer) (synod_peer_client_port_up) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The client port of member {{ $labels.peer }} of {{ $labels.job }} no longer answers any node that probes it.'
          runbook: clients-not-served

      # A refused handshake counts as a failed call. etcdctl dials every endpoint and drops the slower handshakes,
      # so an aborted handshake counts only if the client sent a TLS alert, or if no call succeeds.
      - record: job:synod_client_refused_handshakes:rate1m
        expr: |
          sum by (job) (instance:synod_client_refused_handshakes:rate1m)
            unless sum by (job) (rate(synod_client_calls_total{outcome="ok"}[3m])) > 0
          or sum by (job) (
            instance:synod_client_refused_handshakes:rate1m{reason!="aborted"}
            or instance:synod_client_handshake_alerts:rate1m
          )

      - record: job:synod_client_failures:ratio_rate1m
        expr: |
          (
            sum by (job) (instance:synod_client_calls:rate1m{outcome!~"ok|rejected|cancelled|limited"})
            + job:synod_client_refused_handshakes:rate1m
          ) / (
            sum by (job) (instance:synod_client_calls:rate1m{outcome!="cancelled", outcome!="limited"})
            + job:synod_client_refused_handshakes:rate1m
          )

      - alert: SynodClientsNotServed
        expr: job:synod_client_failures:ratio_rate1m > 0.9
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the calls to {{ $labels.job }} fail. `synod clients --by errors` says whose.'
          runbook: clients-not-served

      - alert: SynodCallsFail
        expr: sum by (job, outcome) (rate(synod_client_calls_total{outcome!~"ok|rejected|cancelled|limited"}[3m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Calls to {{ $labels.job }} keep failing as {{ $labels.outcome }}. `synod clients --by errors` says whose.'
          runbook: clients-not-served

      - alert: SynodHandshakesRefused
        expr: |
          sum by (job, reason) (rate(synod_client_refused_handshakes_total{reason!="aborted"}[5m])) > 0
          or sum by (job, reason) (rate(synod_client_refused_handshakes_total{reason="aborted"}[5m])) > 0
            unless on (job) (
              sum by (job) (rate(synod_client_calls_total{outcome="ok"}[5m])) > 0
              unless sum by (job) (rate(synod_client_handshake_alerts_total[5m])) > 0
            )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} keeps refusing connections as {{ $labels.reason }}. `synod clients --by errors` says whose.'
          runbook: clients-not-served

      - alert: SynodCertificatesExpire
        expr: min by (job) (synod_certificates_expiry_timestamp_seconds) - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.job }} expires in less than 30 days.'
          runbook: certificates-expired

      - alert: SynodCertificatesExpire
        expr: min by (job) (synod_certificates_expiry_timestamp_seconds) - time() < 7 * 86400
        labels: { severity: critical }
        annotations:
          summary: 'A certificate of {{ $labels.job }} expires in less than 7 days, or has expired.'
          runbook: certificates-expired

      - alert: SynodQuotaNearlyReached
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8 and on (job, instance) synod_node_info
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota.'
          runbook: quota-reached

      - alert: SynodPutsRefused
        expr: sum by (job) (instance:synod_client_calls:rate1m{outcome="noSpace"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} refuses puts because of its quota, a full disk or an alarm.'
          runbook: quota-reached

      - alert: SynodDiskFull
        expr: synod_disk_full == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no room for its log, and does not vote.'
          runbook: disk-full

      - alert: SynodLogDamaged
        expr: synod_faulty_slots > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} has lost slots that its peers have not repaired.'
          runbook: disk-or-host-dead

      - alert: SynodHostBad
        expr: synod_host_findings{level="bad"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The host of {{ $labels.instance }} has a problem: {{ $labels.part }}. `synod host health` says more.'
          runbook: disk-or-host-dead

      - alert: SynodStandbyBehind
        expr: min by (job) (synod_standby_lag_seconds) > 10 or max by (job) (synod_standby_stopped) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The standby {{ $labels.job }} does not follow its source. `synod status` says why.'
          runbook: site-lost
