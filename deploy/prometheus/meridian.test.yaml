rule_files: [meridian.rules.yaml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - series: up{job="meridian",node="eu-west-2"}
        values: 1x4 0x20
      - series: meridian_raft_has_leader{cluster="eu-west",node="eu-west-1"}
        values: 1x8 0x16
      - series: meridian_raft_has_leader{cluster="apac",node="apac-1"}
        values: 1x24
      - series: meridian_partition_state{region="apac",state="isolated"}
        values: 0x4 1x20
      - series: meridian_backend_connected{region="us-west",backend="etcd://10.0.0.8:2379"}
        values: 1x4 0x20
      - series: meridian_certificate_expiry_timestamp_seconds{node="eu-west-1"}
        values: 864000x24
      - series: meridian_events_total{kind="violation",region="apac",node="apac-1"}
        values: 0x10 1x14
      - series: meridian_alarm{kind="disk-stalled",node="apac-2"}
        values: 0x4 1x20
      - series: meridian_mirror_stale{region="apac",origin="eu-west",node="apac-1"}
        values: 0x4 1x20
      - series: meridian_problem{kind="behind",node="apac-3"}
        values: 0x4 1x20
      - series: meridian_problem{kind="clock",node="apac-1"}
        values: 1x24
      - series: meridian_alarm{kind="disk-slow",node="apac-3"}
        values: 1x24
      - series: meridian_alarm{kind="site-slow",node="apac-3"}
        values: 1x24
      - series: meridian_alarm{kind="dns-failing",node="apac-3"}
        values: 1x24
      - series: meridian_alarm{kind="disk-low",node="apac-3"}
        values: 1x24
      - series: meridian_disk_sync_duration_seconds_bucket{le="0.512",node="apac-3"}
        values: 0+90x24
      - series: meridian_disk_sync_duration_seconds_bucket{le="+Inf",node="apac-3"}
        values: 0+100x24
      - series: meridian_disk_sync_duration_seconds_bucket{le="0.256",node="apac-1"}
        values: 0+100x24
      - series: meridian_disk_sync_duration_seconds_bucket{le="+Inf",node="apac-1"}
        values: 0+100x24
    alert_rule_test:
      - eval_time: 6m
        alertname: MeridianDiskSlow
        exp_alerts:
          - exp_labels: { kind: disk-slow, node: apac-3, severity: warning }
            exp_annotations:
              summary: apac-3 has a slow disk
              description: Stop other work on the disk, or move to a faster one.
              runbook_url: docs/operating/when-things-go-wrong.md#the-disk-of-a-member-is-slow
      - eval_time: 6m
        alertname: MeridianSiteSlow
        exp_alerts:
          - exp_labels: { kind: site-slow, node: apac-3, severity: warning }
            exp_annotations:
              summary: apac-3 has slow links, and avoids the lead
              description: Check the links of its site for lost or delayed packets.
              runbook_url: docs/operating/when-things-go-wrong.md#a-site-has-slow-links
      - eval_time: 6m
        alertname: MeridianSyncsSlow
        exp_alerts:
          - exp_labels: { node: apac-3, severity: warning }
            exp_annotations:
              summary: apac-3 takes over 0.5 s for one sync in a hundred
              description: Its disk pauses, or it lacks processor time.
              runbook_url: docs/operating/when-things-go-wrong.md#the-disk-of-a-member-is-slow
      - eval_time: 6m
        alertname: MeridianDnsFailing
        exp_alerts:
          - exp_labels: { kind: dns-failing, node: apac-3, severity: warning }
            exp_annotations:
              summary: apac-3 cannot resolve the names of other nodes
              description: It dials their last known addresses; `meridian status` has the cause.
              runbook_url: docs/operating/when-things-go-wrong.md#names-do-not-resolve
      - eval_time: 6m
        alertname: MeridianRunningFull
        exp_alerts:
          - exp_labels: { kind: disk-low, node: apac-3, severity: warning }
            exp_annotations:
              summary: apac-3 is running full (disk-low)
              description: Delete data, or give the node more disk space or memory.
              runbook_url: docs/operating/when-things-go-wrong.md#disk-or-memory-runs-low
      - eval_time: 4m
        alertname: MeridianCopiesOld
        exp_alerts:
          - exp_labels: { region: apac, origin: eu-west, severity: warning }
            exp_annotations:
              summary: apac is behind eu-west
              description: Its mirror is older than ten seconds, missing, or resyncing.
              runbook_url: docs/operating/when-things-go-wrong.md#a-mirror-is-old
      - eval_time: 4m
        alertname: MeridianNodeBehind
        exp_alerts:
          - exp_labels: { kind: behind, node: apac-3, severity: warning }
            exp_annotations:
              summary: apac-3 does not keep up with its cluster (behind)
              description: Look at its network and its disk; `meridian status` says how far behind it is.
              runbook_url: docs/operating/when-things-go-wrong.md#a-member-or-an-edge-is-behind
      - eval_time: 6m
        alertname: MeridianClockApart
        exp_alerts:
          - exp_labels: { kind: clock, node: apac-1, severity: warning }
            exp_annotations:
              summary: The clock of apac-1 is wrong
              description: The node uses its cluster's time instead. Check its time source.
              runbook_url: docs/operating/clocks.md#clocks
      - eval_time: 2m
        alertname: MeridianDiskStalled
        exp_alerts:
          - exp_labels: { kind: disk-stalled, node: apac-2, severity: critical }
            exp_annotations:
              summary: apac-2 cannot write to its disk
              description: The disk is full or hangs. The node neither leads nor serves until it works again.
              runbook_url: docs/operating/when-things-go-wrong.md#the-disk-of-a-member-is-full-or-hangs
      - eval_time: 4m
        alertname: MeridianConsistencyBroken
        exp_alerts:
          - exp_labels: { region: apac, severity: critical }
            exp_annotations:
              summary: A consistency promise was broken in apac
              description: "`meridian events -o json` has what was expected, what came, and from which node."
              runbook_url: docs/operating/when-things-go-wrong.md#a-consistency-check-fails
      - eval_time: 4m
        alertname: MeridianBackendAway
        exp_alerts:
          - exp_labels: { region: us-west, backend: "etcd://10.0.0.8:2379", severity: warning }
            exp_annotations:
              summary: us-west cannot use etcd://10.0.0.8:2379
              description: "`meridian backends check` says why, and whether writes wait for it."
              runbook_url: docs/operating/when-things-go-wrong.md#a-backend-is-unreachable
      - eval_time: 90s
        alertname: MeridianNodeDown
        exp_alerts: []
      - eval_time: 3m
        alertname: MeridianNodeDown
        exp_alerts:
          - exp_labels: { job: meridian, node: eu-west-2, severity: warning }
            exp_annotations:
              summary: eu-west-2 is not responding
              description: A cluster goes on while a majority of its voters answers.
              runbook_url: docs/operating/when-things-go-wrong.md#one-member-is-down
      - eval_time: 4m
        alertname: MeridianNoLeader
        exp_alerts:
          - exp_labels: { cluster: eu-west, severity: critical }
            exp_annotations:
              summary: "eu-west has no leader: it cannot accept writes"
              description: Bring a majority of its voters back; `meridian status` names those that are down.
              runbook_url: docs/operating/when-things-go-wrong.md#a-majority-of-the-voters-is-down
      - eval_time: 4m
        alertname: MeridianRegionCutOff
        exp_alerts:
          - exp_labels: { region: apac, severity: critical }
            exp_annotations:
              summary: apac is cut off from the global tier
              description: Its own data goes on; strict operations fail there until the network is back.
              runbook_url: docs/operating/when-things-go-wrong.md#a-region-is-cut-off-or-lost
      - eval_time: 1m
        alertname: MeridianCertificateEnds
        exp_alerts:
          - exp_labels: { node: eu-west-1, severity: warning }
            exp_annotations:
              summary: The certificate of eu-west-1 ends within two weeks
              description: "`meridian certs renew` replaces it; the node takes the new one by itself."
              runbook_url: docs/operating/certificates.md#renewing
  - interval: 1m
    input_series:
      - series: 'meridian_alarm{node="apac-1", kind="connections-full"}'
        values: 0 1x9
      - series: 'meridian_log_lines_dropped_total{node="apac-1"}'
        values: 0 0 40x8
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianRunningFull
        exp_alerts: []
      - eval_time: 8m
        alertname: MeridianConnectionsRunOut
        exp_alerts:
          - exp_labels: { node: apac-1, kind: connections-full, severity: warning }
            exp_annotations:
              summary: apac-1 lacks headroom for connections (connections-full)
              description: Look for a client that leaks connections, or raise the limit of open files.
              runbook_url: docs/operating/when-things-go-wrong.md#a-node-runs-out-of-connections
      - eval_time: 8m
        alertname: MeridianLogLinesDropped
        exp_alerts:
          - exp_labels: { node: apac-1, severity: warning }
            exp_annotations:
              summary: apac-1 drops log lines
              description: The program that reads its log is stalled or too slow.
              runbook_url: docs/operating/sizing.md#the-log
  - interval: 1m
    input_series:
      - series: meridian_file_damages_total{node="apac-1"}
        values: 0x3 1x6
      - series: meridian_alarm{kind="files-damaged",node="apac-2"}
        values: 1x10
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianRunningFull
        exp_alerts: []
      - eval_time: 8m
        alertname: MeridianFilesDamaged
        exp_alerts:
          - exp_labels: { node: apac-1, severity: warning }
            exp_annotations:
              summary: apac-1 has found damage in its files
              description: Check its disk. Do not restart it while `meridian status` shows the alarm.
              runbook_url: docs/operating/when-things-go-wrong.md#files-are-damaged
          - exp_labels: { node: apac-2, kind: files-damaged, severity: warning }
            exp_annotations:
              summary: apac-2 has found damage in its files
              description: Check its disk. Do not restart it while `meridian status` shows the alarm.
              runbook_url: docs/operating/when-things-go-wrong.md#files-are-damaged
  - interval: 1m
    input_series:
      - series: meridian_alarm{kind="data-rebuilt",node="apac-1"}
        values: 1x10
      - series: meridian_alarm{kind="data-differs",node="apac-1"}
        values: 0x10
    alert_rule_test:
      - eval_time: 2m
        alertname: MeridianDataDiffers
        exp_alerts:
          - exp_labels: { node: apac-1, kind: data-rebuilt, severity: critical }
            exp_annotations:
              summary: The data of apac-1 has differed from another member's (data-rebuilt)
              description: Clients may have read wrong data. `meridian status` says whether it still differs.
              runbook_url: docs/operating/when-things-go-wrong.md#members-hold-different-data
  - interval: 1m
    input_series:
      - series: meridian_failover_ready{cluster="global"}
        values: 1x10
      - series: meridian_failover_ready{cluster="europe"}
        values: 0x10
      - series: meridian_problem{kind="cut-off",cluster="europe",node="europe-1"}
        values: 1x10
      - series: meridian_problem{kind="cut-off",cluster="apac",node="apac-1"}
        values: 1x10
      - series: meridian_partition_state{state="isolated",node="apac-1"}
        values: 1x10
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianFailoverNotReady
        exp_alerts:
          - exp_labels: { cluster: europe, severity: warning }
            exp_annotations:
              summary: Another region could not take over europe without loss
              description: Bring the secondary back before the primary is touched.
              runbook_url: docs/operating/when-things-go-wrong.md#failover-is-not-ready
      - eval_time: 8m
        alertname: MeridianGroupCutOff
        exp_alerts:
          - exp_labels: { cluster: europe, severity: warning }
            exp_annotations:
              summary: Group europe is cut off from the global tier
              description: It serves its zones, but misses changes to zones and access rules.
              runbook_url: docs/operating/when-things-go-wrong.md#a-group-is-cut-off
  # The region eu is lost. It held the leadership of the group jobs, and read a zone of global.
  - interval: 15s
    input_series:
      - { series: 'up{job="meridian",cluster="eu",node="eu-1"}', values: "0x8" }
      - { series: 'up{job="meridian",cluster="jobs",node="eu-jobs-1"}', values: "0x8" }
      - { series: 'up{job="meridian",cluster="jobs",node="us-jobs-1"}', values: 1x8 }
      - { series: 'meridian_raft_has_leader{cluster="jobs",node="us-jobs-1"}', values: 1x8 }
      - { series: 'meridian_problem{kind="behind",cluster="jobs",node="us-jobs-1"}', values: 1x8 }
      - { series: 'meridian_alarm{kind="reader-slow",cluster="global"}', values: 1x8 }
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing",node=""})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="MeridianClusterDown",cluster="eu"}', value: 1 }
          - { labels: '{alertname="MeridianNoLeader",cluster="jobs"}', value: 1 }
          - { labels: '{alertname="MeridianReaderSlow",cluster="global"}', value: 1 }
  - interval: 1m
    input_series:
      - series: 'meridian_store_limited{node="apac-1", store="payments", resource="watches"}'
        values: 0 1x9
      - series: 'meridian_store_limited{node="apac-1", store="kafka", resource="time"}'
        values: 0x7 1 0
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianStoreLimited
        exp_alerts:
          - exp_labels: { node: apac-1, store: payments, resource: watches, severity: warning }
            exp_annotations:
              summary: apac-1 limits the watches of store payments
              description: "`meridian status` names the largest caller. Look for a leak or a flood there."
              runbook_url: docs/operating/when-things-go-wrong.md#a-store-is-at-its-limit
  # The agent of eu dies and returns. A member of us lags, and so has an old report.
  - interval: 15s
    input_series:
      - series: meridian_backup_zones{state="old",cluster="eu",node="eu-1"}
        values: 0 0 2 2 0
      - series: meridian_backup_zones{state="old",cluster="us",node="us-1"}
        values: 0x4
      - series: meridian_backup_zones{state="old",cluster="us",node="us-2"}
        values: 2x4
    alert_rule_test:
      - eval_time: 30s
        alertname: MeridianBackupTooOld
        exp_alerts:
          - exp_labels: { cluster: eu, severity: warning }
            exp_annotations:
              summary: The backup of eu is too old
              description: "`meridian status` names the zones and the cause. Check the backup agent and its location."
              runbook_url: docs/operating/when-things-go-wrong.md#a-backup-is-too-old-or-missing
      - { eval_time: 1m, alertname: MeridianBackupTooOld, exp_alerts: [] }
  # Backups begin after two minutes. The agent of eu may not read a zone, and apac has no agent.
  - interval: 1m
    input_series:
      - { series: 'meridian_backups{cluster="eu",node="eu-1"}', values: 0 0 0 1 1 }
      - { series: 'meridian_backups{cluster="us",node="us-1"}', values: 0 0 0 1 1 }
      - { series: 'meridian_backups{cluster="apac",node="apac-1"}', values: "0x4" }
      - series: meridian_backup_zones{state="uncovered",cluster="eu",node="eu-1"}
        values: _ _ _ 1 1
      - series: meridian_backup_zones{state="uncovered",cluster="us",node="us-2"}
        values: _ _ _ 1 1
      - { series: 'meridian_problem{kind="behind",cluster="us",node="us-2"}', values: 1x4 }
    promql_expr_test:
      - expr: ALERTS{alertname="MeridianBackupMissing"}
        eval_time: 2m
        exp_samples: []
      - expr: count by (cluster) (ALERTS{alertname="MeridianBackupMissing",alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{cluster="eu"}', value: 1 }
          - { labels: '{cluster="apac"}', value: 1 }
  # Stores. eu-3 lags, and still judges data that has been deleted.
  - interval: 1m
    input_series:
      - { series: 'meridian_problem{kind="behind",node="eu-3"}', values: 1x2 }
      - { series: 'meridian_store_alarm{kind="full",store="emptied",node="eu-3"}', values: 1x2 }
      - { series: 'meridian_store_alarm{kind="full",store="emptied",node="eu-1"}', values: 0x2 }
      - { series: 'meridian_store_alarm{kind="full",store="shop",node="eu-1"}', values: 1x2 }
      - { series: 'meridian_store_alarm{kind="full",store="shop",node="eu-2"}', values: 1x2 }
      - { series: 'meridian_store_alarm{kind="torn",store="jobs",node="eu-1"}', values: 1x2 }
      - { series: 'meridian_store_door_up{store="shop",node="eu-1"}', values: 0x2 }
      - { series: 'meridian_store_door_up{store="shop",node="eu-2"}', values: 1x2 }
      - { series: 'meridian_store_door_up{store="kafka",node="eu-1"}', values: 0x2 }
    promql_expr_test:
      - expr: count by (alertname, store) (ALERTS{alertstate="firing",severity="critical"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="MeridianStoreFull",store="shop"}', value: 1 }
          - { labels: '{alertname="MeridianStoreTorn",store="jobs"}', value: 1 }
          - { labels: '{alertname="MeridianStoreDown",store="kafka"}', value: 1 }
  # eu-1 dies. It had the only door of `lone`, and was the home of `lost`. `moved` has left it.
  - interval: 1m
    input_series:
      - { series: 'up{job="meridian",node="eu-1"}', values: 1 0 0 }
      - { series: 'up{job="meridian",node="us-1"}', values: 1x2 }
      - { series: 'meridian_stores_table_version{node="us-1"}', values: 7x2 }
      - { series: 'meridian_store_alarm{kind="throttled",store="lone",node="us-1"}', values: "0x2" }
      - { series: 'meridian_store_door_up{store="lone",node="eu-1"}', values: 1 stale }
      - { series: 'meridian_store_size_bytes{store="lone",node="us-1"}', values: 1x2 }
      - { series: 'meridian_store_alarm{kind="throttled",store="lost",node="us-1"}', values: "0x2" }
      - { series: 'meridian_store_door_up{store="lost",node="us-1"}', values: 1x2 }
      - { series: 'meridian_store_size_bytes{store="lost",node="eu-1"}', values: 1 stale }
      - {
          series: 'meridian_store_alarm{kind="throttled",store="moved",node="us-1"}',
          values: "0x2",
        }
      - { series: 'meridian_store_door_up{store="moved",node="us-1"}', values: 1x2 }
      - { series: 'meridian_store_size_bytes{store="moved",node="eu-1"}', values: 1 stale }
      - { series: 'meridian_store_size_bytes{store="moved",node="us-1"}', values: _ 0 0 }
    promql_expr_test:
      - expr: count by (store) (ALERTS{alertname="MeridianStoreDown",alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{store="lone"}', value: 1 }
          - { labels: '{store="lost"}', value: 1 }
  # The home of `shop` has no leader. ap-1 is cut off, and still lists a deleted store.
  - interval: 1m
    input_series:
      - { series: 'meridian_ready{node="eu-1"}', values: "0x2" }
      - { series: 'meridian_stores_table_version{node="eu-1"}', values: 8x2 }
      - { series: 'meridian_stores_table_version{node="ap-1"}', values: 7x2 }
      - { series: 'meridian_store_alarm{kind="throttled",store="shop",node="eu-1"}', values: "0x2" }
      - { series: 'meridian_store_door_up{store="shop",node="eu-1"}', values: 1x2 }
      - {
          series: 'meridian_store_alarm{kind="throttled",store="deleted",node="ap-1"}',
          values: "0x2",
        }
      - { series: 'meridian_store_door_up{store="deleted",node="ap-1"}', values: 1x2 }
    promql_expr_test:
      - expr: count by (store) (ALERTS{alertname="MeridianStoreDown",alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{store="shop"}', value: 1 }
  # All nodes that Prometheus scrapes are well, and the home of `shop` is not among them.
  - interval: 1m
    input_series:
      - { series: 'up{job="meridian",node="us-1"}', values: 1x2 }
      - { series: 'meridian_ready{node="us-1"}', values: 1x2 }
      - { series: 'meridian_stores_table_version{node="us-1"}', values: 7x2 }
      - { series: 'meridian_store_alarm{kind="throttled",store="shop",node="us-1"}', values: "0x2" }
      - { series: 'meridian_store_door_up{store="shop",node="us-1"}', values: 1x2 }
    promql_expr_test:
      - expr: count by (store) (ALERTS{alertname="MeridianStoreDown",alertstate="firing"})
        eval_time: 2m
        exp_samples: []
  # In an upgrade, ap-1 restarts. eu-1 serves `shop`, but its release does not report on stores.
  - interval: 1m
    input_series:
      - { series: 'up{job="meridian",node="ap-1"}', values: "0x2" }
      - { series: 'up{job="meridian",node="eu-1"}', values: 1x2 }
      - { series: 'up{job="meridian",node="us-1"}', values: 1x2 }
      - { series: 'meridian_stores_table_version{node="us-1"}', values: 7x2 }
      - { series: 'meridian_store_alarm{kind="throttled",store="shop",node="us-1"}', values: "0x2" }
    promql_expr_test:
      - expr: count by (store) (ALERTS{alertname="MeridianStoreDown",alertstate="firing"})
        eval_time: 2m
        exp_samples: []
