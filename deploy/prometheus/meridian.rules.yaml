groups:
  - name: meridian-rates
    rules:
      - record: region:meridian_operations:rate1m
        expr: sum by (region, operation) (rate(meridian_operations_total[1m]))
      - record: region:meridian_operation_duration_seconds:p99
        expr: >-
          histogram_quantile(0.99,
          sum by (region, operation, le) (rate(meridian_operation_duration_seconds_bucket[5m])))
      - record: region:meridian_cost_dollars_per_million_operations:rate1h
        expr: >-
          1e6 * sum by (region) (rate(meridian_transfer_cost_dollars_total[1h]))
          / sum by (region) (rate(meridian_operations_total[1h]))
  - name: meridian-alerts
    rules:
      - alert: MeridianNodeDown
        expr: up{job="meridian"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} is not responding"
          description: A cluster goes on while a majority of its voters answers.
          runbook_url: docs/operating/when-things-go-wrong.md#one-member-is-down
      - alert: MeridianClusterDown
        expr: max by (cluster) (up{job="meridian",cluster!=""}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.cluster }} is responding"
          description: Its zones and stores may be down; `meridian status` has the repairs.
          runbook_url: docs/operating/when-things-go-wrong.md#a-majority-of-the-voters-is-down
      - alert: MeridianNoLeader
        # During a hold, followers go on naming a leader that is gone, and fall behind.
        expr: >-
          max by (cluster) (meridian_raft_has_leader) unless max by (cluster)
          (meridian_raft_has_leader == 1 unless on (cluster, node) meridian_problem{kind="behind"} == 1)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} has no leader: it cannot accept writes"
          description: Bring a majority of its voters back; `meridian status` names those that are down.
          runbook_url: docs/operating/when-things-go-wrong.md#a-majority-of-the-voters-is-down
      - alert: MeridianDiskStalled
        expr: meridian_alarm{kind="disk-stalled"} == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }} cannot write to its disk"
          description: The disk is full or hangs. The node neither leads nor serves until it works again.
          runbook_url: docs/operating/when-things-go-wrong.md#the-disk-of-a-member-is-full-or-hangs
      - alert: MeridianDiskSlow
        expr: meridian_alarm{kind="disk-slow"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} has a slow disk"
          description: Stop other work on the disk, or move to a faster one.
          runbook_url: docs/operating/when-things-go-wrong.md#the-disk-of-a-member-is-slow
      - alert: MeridianSiteSlow
        expr: meridian_alarm{kind="site-slow"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} has slow links, and avoids the lead"
          description: Check the links of its site for lost or delayed packets.
          runbook_url: docs/operating/when-things-go-wrong.md#a-site-has-slow-links
      - alert: MeridianSyncsSlow
        expr: histogram_quantile(0.99, rate(meridian_disk_sync_duration_seconds_bucket[5m])) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} takes over 0.5 s for one sync in a hundred"
          description: Its disk pauses, or it lacks processor time.
          runbook_url: docs/operating/when-things-go-wrong.md#the-disk-of-a-member-is-slow
      - alert: MeridianDnsFailing
        expr: meridian_alarm{kind="dns-failing"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} cannot resolve the names of other nodes"
          description: It dials their last known addresses; `meridian status` has the cause.
          runbook_url: docs/operating/when-things-go-wrong.md#names-do-not-resolve
      - alert: MeridianGrowthRefused
        expr: max by (cluster) (meridian_growth_refused) == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} takes no more data"
          description: "`meridian status` names the disk or memory that is full. Deletes still work."
          runbook_url: docs/operating/when-things-go-wrong.md#the-data-fills-the-disks
      - alert: MeridianRunningFull
        expr: meridian_alarm{kind=~"(disk|memory)-(low|full|exhausted)"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} is running full ({{ $labels.kind }})"
          description: Delete data, or give the node more disk space or memory.
          runbook_url: docs/operating/when-things-go-wrong.md#disk-or-memory-runs-low
      - alert: MeridianFilesDamaged
        expr: increase(meridian_file_damages_total[1h]) > 0 or on (node) meridian_alarm{kind=~"files-damaged|value-lost"} == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} has found damage in its files"
          description: Check its disk. Do not restart it while `meridian status` shows the alarm.
          runbook_url: docs/operating/when-things-go-wrong.md#files-are-damaged
      - alert: MeridianDataDiffers
        expr: meridian_alarm{kind=~"data-(differs|rebuilt)"} == 1
        labels: { severity: critical }
        annotations:
          summary: "The data of {{ $labels.node }} has differed from another member's ({{ $labels.kind }})"
          description: Clients may have read wrong data. `meridian status` says whether it still differs.
          runbook_url: docs/operating/when-things-go-wrong.md#members-hold-different-data
      - alert: MeridianConnectionsRunOut
        expr: meridian_alarm{kind=~"connections-.*"} == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} lacks headroom for connections ({{ $labels.kind }})"
          description: Look for a client that leaks connections, or raise the limit of open files.
          runbook_url: docs/operating/when-things-go-wrong.md#a-node-runs-out-of-connections
      - alert: MeridianLogLinesDropped
        expr: increase(meridian_log_lines_dropped_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} drops log lines"
          description: The program that reads its log is stalled or too slow.
          runbook_url: docs/operating/sizing.md#the-log
      - alert: MeridianElections
        expr: max by (cluster) (changes(meridian_raft_term[10m])) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} elects again and again"
          description: Look at the network between its voters, at slow disks and at busy machines.
          runbook_url: docs/operating/when-things-go-wrong.md#writes-are-slow-or-leaders-keep-changing
      - alert: MeridianRegionCutOff
        expr: max by (region) (meridian_partition_state{state="isolated"}) == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.region }} is cut off from the global tier"
          description: Its own data goes on; strict operations fail there until the network is back.
          runbook_url: docs/operating/when-things-go-wrong.md#a-region-is-cut-off-or-lost
      - alert: MeridianGroupCutOff
        expr: max by (cluster) (meridian_problem{kind="cut-off"} unless on (node) meridian_partition_state) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.cluster }} is cut off from the global tier"
          description: It serves its zones, but misses changes to zones and access rules.
          runbook_url: docs/operating/when-things-go-wrong.md#a-group-is-cut-off
      - alert: MeridianReaderSlow
        expr: max by (cluster) (meridian_alarm{kind="reader-slow"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} delays writes for a region with local strict reads"
          description: "`meridian status` names the region. Restore it, or take it out of `replicate`."
          runbook_url: docs/concepts/strict-reads.md#when-a-reading-region-is-lost
      - alert: MeridianCopiesOld
        expr: max by (region, origin) (meridian_mirror_stale) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.region }} is behind {{ $labels.origin }}"
          description: Its mirror is older than ten seconds, missing, or resyncing.
          runbook_url: docs/operating/when-things-go-wrong.md#a-mirror-is-old
      - alert: MeridianNodeBehind
        expr: meridian_problem{kind=~"behind|joining|no-leader"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} does not keep up with its cluster ({{ $labels.kind }})"
          description: Look at its network and its disk; `meridian status` says how far behind it is.
          runbook_url: docs/operating/when-things-go-wrong.md#a-member-or-an-edge-is-behind
      - alert: MeridianClockApart
        expr: meridian_problem{kind="clock"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.node }} is wrong"
          description: The node uses its cluster's time instead. Check its time source.
          runbook_url: docs/operating/clocks.md#clocks
      - alert: MeridianBackendAway
        expr: min by (region, backend) (meridian_backend_connected) == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.region }} cannot use {{ $labels.backend }}"
          description: "`meridian backends check` says why, and whether writes wait for it."
          runbook_url: docs/operating/when-things-go-wrong.md#a-backend-is-unreachable
      - alert: MeridianFailoverNotReady
        expr: max by (cluster) (meridian_failover_ready) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Another region could not take over {{ $labels.cluster }} without loss"
          description: Bring the secondary back before the primary is touched.
          runbook_url: docs/operating/when-things-go-wrong.md#failover-is-not-ready
      - alert: MeridianConsistencyBroken
        expr: sum by (region) (increase(meridian_events_total{kind="violation"}[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "A consistency promise was broken in {{ $labels.region }}"
          description: "`meridian events -o json` has what was expected, what came, and from which node."
          runbook_url: docs/operating/when-things-go-wrong.md#a-consistency-check-fails
      - alert: MeridianCertificateEnds
        expr: meridian_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.node }} ends within two weeks"
          description: "`meridian certs renew` replaces it; the node takes the new one by itself."
          runbook_url: docs/operating/certificates.md#renewing
      - alert: MeridianStoreFull
        # A member that lags judges old data, here and in the next three alerts.
        expr: >-
          max by (store) (meridian_store_alarm{kind="full"}
          unless on (node) meridian_problem{kind="behind"} == 1) == 1
        labels: { severity: critical }
        annotations:
          summary: "Store {{ $labels.store }} is full, and refuses new data"
          description: Delete keys, or raise the limit that `meridian status` names.
          runbook_url: docs/operating/when-things-go-wrong.md#a-store-reports-nospace
      - alert: MeridianStoreNearlyFull
        expr: >-
          max by (store) (meridian_store_alarm{kind="nearly-full"}
          unless on (node) meridian_problem{kind="behind"} == 1) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Store {{ $labels.store }} is near its quota"
          description: Delete keys, or raise its quota with `meridian store set`.
          runbook_url: docs/operating/when-things-go-wrong.md#a-store-is-nearly-full
      - alert: MeridianStoreUncompacted
        expr: >-
          max by (store) (meridian_store_alarm{kind="uncompacted"}
          unless on (node) meridian_problem{kind="behind"} == 1) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Store {{ $labels.store }} piles up old revisions"
          description: Turn on automatic compaction with `meridian store set`.
          runbook_url: docs/operating/when-things-go-wrong.md#a-store-is-never-compacted
      - alert: MeridianStoreTorn
        expr: >-
          max by (store) (meridian_store_alarm{kind="torn"}
          unless on (node) meridian_problem{kind="behind"} == 1) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Store {{ $labels.store }} has only part of a restore"
          description: Run `meridian store restore` again.
          runbook_url: docs/operating/when-things-go-wrong.md#a-store-has-only-part-of-a-restore
      - alert: MeridianStoreCertificateEnds
        expr: max without (kind) (meridian_store_alarm{kind="certificate-expiring"}) == 1
        labels: { severity: warning }
        annotations:
          summary: "The certificate of store {{ $labels.store }} on {{ $labels.node }} ends within two weeks"
          description: Replace its files in `doors.certificates`; the node reloads them.
          runbook_url: docs/operating/when-things-go-wrong.md#a-stores-certificate-expires
      - alert: MeridianStoreDown
        # A dead door or home has no series, so each store of the newest table must show a door, and
        # its size, which only a home with a leader reports. Their absence proves nothing while all
        # scraped nodes are well, or while a node's release does not report on stores.
        expr: >-
          max by (store) (meridian_store_door_up) == 0
          or (
          count by (store) (meridian_store_alarm and on (node)
          meridian_stores_table_version == scalar(max(meridian_stores_table_version)))
          unless on (store) (meridian_store_door_up and on (store) meridian_store_size_bytes)
          and on () (up{job="meridian"} == 0 or meridian_ready == 0)
          unless on () (up{job="meridian"} == 1 unless on (node) meridian_stores_table_version)
          )
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Store {{ $labels.store }} is down"
          description: No door serves, or its home is down or has no leader. `meridian status` has the cause.
          runbook_url: docs/operating/when-things-go-wrong.md#a-store-is-down
      - alert: MeridianDoorFailing
        expr: meridian_store_alarm{kind="door-down"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} cannot open or change the door of store {{ $labels.store }}"
          description: "`meridian store ls` has the cause."
          runbook_url: docs/operating/when-things-go-wrong.md#a-door-does-not-open
      - alert: MeridianStoreLimited
        expr: meridian_store_limited == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} limits the {{ $labels.resource }} of store {{ $labels.store }}"
          description: "`meridian status` names the largest caller. Look for a leak or a flood there."
          runbook_url: docs/operating/when-things-go-wrong.md#a-store-is-at-its-limit
      - alert: MeridianBackupTooOld
        # The limit follows from the agent's period, and is delay enough. A member that lags has an older report.
        expr: min by (cluster) (meridian_backup_zones{state="old"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "The backup of {{ $labels.cluster }} is too old"
          description: "`meridian status` names the zones and the cause. Check the backup agent and its location."
          runbook_url: docs/operating/when-things-go-wrong.md#a-backup-is-too-old-or-missing
      - alert: MeridianBackupMissing
        # A cluster to which no backup has reported cannot know that the platform has backups.
        expr: >-
          max by (cluster) (meridian_backup_zones{state="uncovered"}
          unless on (cluster, node) meridian_problem{kind="behind"} == 1) > 0
          or (max by (cluster) (meridian_backups) == 0 and on () max(meridian_backups) > 0)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} has zones that no backup covers"
          description: "`meridian status` names them. Run a backup agent that may read them."
          runbook_url: docs/operating/when-things-go-wrong.md#a-backup-is-too-old-or-missing
      - alert: MeridianUnprotected
        expr: meridian_unprotected == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Other machines reach {{ $labels.node }} without certificates"
          description: "Remove `plain: accept` from its configuration, once all clients use TLS."
          runbook_url: docs/operating/adding-tls.md#adding-tls
