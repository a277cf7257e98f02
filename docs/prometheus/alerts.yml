# Alerts for a Keva cluster. Each alert asks somebody to act. The comment above it explains the threshold. The Prometheus
# job that scrapes the nodes must have the name keva. The labels job, namespace and service tell clusters apart, so that a
# healthy cluster hides no fault of another one. A single cluster needs neither namespace nor service.
groups:
  - name: keva
    rules:
      # One node down is no emergency while a majority runs. But the cluster now survives one failure less.
      - alert: KevaNodeDown
        expr: up{job="keva"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: "Check whether its process runs, and read the end of its log. Then start it again: it catches up by itself."

      # The other critical alerts need the metrics of a running node. A minute allows for the restart of a cluster with one node.
      - alert: KevaClusterDown
        expr: max by (job, namespace, service) (up{job="keva"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node of the cluster answers Prometheus"
          action: "Start the nodes with their directories. If they run, Prometheus' page of targets names the error, such as an expired token."

      # Without targets, no other alert can fire. Kubernetes removes a target with its pod, so a new pod gets two minutes.
      - alert: KevaNoTargets
        expr: absent(up{job="keva"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus knows no node of the cluster"
          action: "Check that the nodes or their pods exist, and that the job keva finds them. If you have removed the cluster, remove its alerts."

      # Without a leader, all writes wait. An election takes a second or two, so after a minute something is wrong.
      - alert: KevaNoLeader
        expr: max by (job, namespace, service) (keva_server_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node knows a leader: the cluster accepts no writes"
          action: "Start the nodes that are down. If a majority runs, check whether the nodes reach each other on keva_port."

      # The node has proof that its data does not fit the cluster's. Neither waiting nor a restart helps.
      - alert: KevaNodeQuarantined
        expr: keva_server_quarantined == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} neither votes nor serves: {{ $labels.reason }}"
          action: "Keep its directory, which may have the only copy of some writes. Replace the node as keva cluster status says."

      # Other nodes know a leader, but this one does not. It is cut off, and its clients get errors.
      - alert: KevaNodeWithoutLeader
        expr: keva_server_has_leader == 0 and on (job, namespace, service) max by (job, namespace, service) (keva_server_has_leader) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} knows no leader, but other nodes do"
          action: "Either its network to the other nodes is broken, or it was removed from the cluster. GET /health/ready has the reason."

      # Users notice nothing, but two nodes now depend on a third. After a short failure, the nodes return to the link within seconds.
      - alert: KevaLinkBroken
        expr: keva_network_peer_relayed == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $labels.peer }} only through a third node"
          action: "Check the firewall, the routes and the MTU between the two machines. keva cluster status names the relay."

      # From now on, every restart stops all writes. Clusters of one or two nodes never survive a failure, so they are excluded.
      - alert: KevaNoSpareVoter
        expr: >-
          max by (job, namespace, service) (keva_server_failures_tolerated) <= 0
          and max by (job, namespace, service) (sum by (job, namespace, service, instance) (keva_server_members{role=~"leader|voter"})) >= 3
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The next failure stops all writes, or those of a space"
          action: "Restart no node that runs. Start the node that is down, or add a new one."

      # An election in a space takes a second or two. Every node judges all spaces, so one node with a wrong view raises no alert.
      - alert: KevaSpaceDoesNotServe
        expr: >-
          min by (job, namespace, service) (sum by (job, namespace, service, instance) (keva_server_spaces{health=~"no_quorum|restoring|unknown"})) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} spaces accept no writes"
          action: "Run keva cluster status. Start the missing nodes with their directories, and keep the data of every node."

      # After ten minutes, the cluster replaces the replicas of a failed node. A space that still lacks one has found no other node.
      - alert: KevaSpaceLacksReplica
        expr: min by (job, namespace, service) (keva_server_spaces{health="lacks_replica"}) > 0
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} spaces lack a replica"
          action: "Start the node that is down, or add a node that has room. keva space list names the spaces."

      # During each election, clients wait. One change an hour may be maintenance. More than three mean that leaders keep failing.
      # A space or part gets twice as many, because its leadership moves back after each restart.
      - alert: KevaLeaderChangesOften
        expr: increase(keva_server_leader_changes_seen_total[1h]) > 3 or increase(keva_space_leader_changes_seen_total[1h]) > 6
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} changes of the leader within an hour{{ with $labels.space }} in {{ . }}{{ end }}"
          action: "Look for slow disks (keva_disk_journal_fsync_duration_seconds), paused processes (keva_process_pauses_total), and lost packets. If you find nothing, raise raft.election-timeout."

      # Users get errors. Nodes that join or stop also return errors, but that is normal, so these reasons are excluded.
      - alert: KevaWritesFail
        expr: >-
          sum by (job, namespace, service, instance, reason) (rate(keva_server_proposals_failed_total{reason!~"joining|stopping|not_leader"}[5m])) > 0.1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} answers writes with {{ $labels.reason }}"
          action: "busy: the load is too high for the cluster. disk_full: free space. store_full: delete keys, or add memory. no_leader, outcome_unknown: see the alerts about the leader."

      # Every write waits for the journal. A local SSD needs 1 ms. If one write in a hundred takes 100 ms, users notice. If writes
      # take as long as the election timeout (500 ms), leaders lose their leadership.
      - alert: KevaSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (job, namespace, service, instance, le) (rate(keva_disk_journal_fsync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One in a hundred writes to the journal of {{ $labels.instance }} takes {{ $value | humanizeDuration }}"
          action: "Look for another program that uses the disk, a failing device or a throttled volume. If only this disk is slow, move the leaders away: keva cluster step-down NODE."

      # The node has compared itself with its peers, so load on the whole cluster does not raise this alert.
      - alert: KevaNodeUnfit
        expr: keva_server_handicap{reason=~"links_stall|stuck|slow_disk"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is unfit to lead: {{ $labels.reason }}"
          action: "The leaders move to healthy nodes by themselves. keva cluster status names the cause, and the nodes that must keep running."

      # A node with a full disk has only its reserve left. Four hours are enough time to act.
      - alert: KevaDiskFillsUp
        expr: predict_linear(keva_disk_free_bytes[1h], 4 * 3600) < 0 and keva_disk_free_bytes < 0.3 * keva_disk_size_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within four hours"
          action: "Free space, or enlarge the disk. If the journal grows (keva_disk_journal_bytes), find out why checkpoints fail."

      - alert: KevaDiskFull
        expr: keva_disk_journal_stalled == 1
        labels: { severity: critical }
        annotations:
          summary: "The journal of {{ $labels.instance }} cannot write: its disk is full or read-only"
          action: "Free space. Then the node continues by itself. No acknowledged write is lost."

      # The node warns at 80 % of its limit, or later if it may evict keys. That leaves time to add memory.
      - alert: KevaStoreFillsUp
        expr: keva_warning_active{code="store_almost_full"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The data of {{ $labels.instance }} is close to its limit"
          action: "Delete keys, or give the nodes more memory. Let a cache make room by itself with store.evict-prefixes."

      # The node warns at 80 % of a quota, or later if the prefix evicts its keys.
      - alert: KevaQuotaFillsUp
        expr: keva_warning_active{code="quota_almost_full"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A prefix on {{ $labels.instance }} is close to its quota, or has reached it"
          action: "keva top names the prefix. Delete keys, or raise store.quotas."

      # The node warns at 80 % of its connections, watches, bytes of requests or idempotency records.
      - alert: KevaSharedLimit
        expr: keva_warning_active{code="shared_limit"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clients of {{ $labels.instance }} are close to a limit that they share"
          action: "keva top names the token that holds most. At the limit, that token is refused, and the others use a reserve."

      # One full voter is enough to stop the writes that add data.
      - alert: KevaStoreFull
        expr: keva_warning_active{code="store_full"} == 1
        labels: { severity: critical }
        annotations:
          summary: "The data of {{ $labels.instance }} has reached its limit"
          action: "Delete keys, or restart the nodes one by one with more memory. Then writes resume by themselves."

      # The journal keeps all entries that the checkpoint lacks. The node writes the checkpoint at least every five minutes
      # (journal.checkpoint-interval). A large store lets its checkpoint lag by millions of entries, but a lag that has not
      # fallen below a million in ten minutes means that the writes of the checkpoint fail or take too long.
      - alert: KevaCheckpointBehind
        expr: keva_disk_checkpoint_lag_entries > 1e6 or keva_space_checkpoint_lag_entries > 1e6 or increase(keva_disk_checkpoint_failures_total[15m]) > 3
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not write its checkpoint in time{{ with $labels.space }} in {{ . }}{{ end }}"
          action: "Read the reason in its log. Until this is repaired, the journal grows, and a restart takes longer."

      # After a change of leader, a follower that lags more than 20000 entries behind (raft.retained-log-entries) may need a snapshot.
      - alert: KevaPeerLags
        expr: keva_network_peer_lag_entries > 20000 or keva_space_peer_lag_entries > 20000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanize }} entries behind its leader{{ with $labels.space }} in {{ . }}{{ end }}"
          action: "Its disk or its network is too slow for the load. Until it has caught up, it does not help to form a majority."

      # Readers at this node wait until it has applied the committed entries.
      - alert: KevaApplyBehind
        expr: keva_server_proposals_committed_total - keva_server_proposals_applied_total > 20000 or keva_space_apply_lag_entries > 20000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize }} committed entries to apply{{ with $labels.space }} in {{ . }}{{ end }}"
          action: "Its processor is overloaded: check the load of the machine, and keva_actor_mailbox_depth."

      # Many snapshots mean that followers fall behind again before they have caught up.
      - alert: KevaSnapshotsRepeat
        expr: increase(keva_snapshot_sends_total[1h]) > 6
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} sent {{ $value | humanize }} snapshots within an hour"
          action: "Raise raft.retained-log-entries and raft.retained-log-bytes, or find out why the receivers are slow."

      # Other limits keep mailboxes short. So a mailbox of this length means that an actor cannot keep up.
      - alert: KevaMailboxGrows
        expr: keva_actor_mailbox_depth > 10000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} messages wait for the actor {{ $labels.actor }} of {{ $labels.instance }}"
          action: "The node is overloaded: move clients to other nodes, and check its processor and its disk."

      # A read waits for one round of heartbeats. If one read in a hundred waits for 100 ms, the leader or the network is
      # overloaded.
      - alert: KevaSlowReads
        expr: >-
          histogram_quantile(0.99, sum by (job, namespace, service, instance, le) (rate(keva_server_read_index_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One in a hundred reads of {{ $labels.instance }} waits {{ $value | humanizeDuration }} for the leader"
          action: "Check the round trips between the nodes, and the load of the leader. Reads with ?consistency=stale do not wait."

      # A node retries within five minutes, so two retries have failed. This alert also covers a node that has no backup yet.
      - alert: KevaBackupFailing
        expr: keva_warning_active{code="backup_failing"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The scheduled backups of {{ $labels.instance }} fail"
          action: "keva cluster status says why. Most often, the backup directory is full or missing."

      # Each backup has the whole cluster, so one recent backup on any node is enough. A node without a complete backup has no age.
      - alert: KevaBackupOld
        expr: >-
          max by (job, namespace, service) (keva_backup_interval_seconds)
          unless (min by (job, namespace, service) (keva_backup_age_seconds) <= 2 * max by (job, namespace, service) (keva_backup_interval_seconds))
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has no complete backup from the last two intervals of {{ $value | humanizeDuration }}"
          action: "Take a backup with keva backup. Then read the warnings of keva cluster status."

      # Each node saves the changes of the whole cluster, so one node is enough. A restart interrupts a node's changes until its next backup.
      - alert: KevaChangesStopped
        expr: >-
          max by (job, namespace, service) (keva_warning_active{code="changes_stopped"}) == 1
          unless on (job, namespace, service) (min by (job, namespace, service) (keva_backup_changes_age_seconds) < 60)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No node saves the cluster's changes, so a restore cannot reach the last minutes"
          action: "keva cluster status says why. Most often, a Raft group does not serve, or the backup directory is full."

      # The cluster keeps each follower's last report, also through restarts. A node that is cut off misses reports, so all must agree.
      - alert: KevaCopyStopped
        expr: >-
          min by (job, namespace, service) (
            keva_warning_active{code="copy_stopped"} and on (job, namespace, service, instance) keva_backup_interval_seconds
          ) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A copy of the backups on another machine is too old, or its upload fails"
          action: "keva cluster status names the follower. Read its log. If it is gone for good, run keva backup retire NAME."

      # Each node reports all queues, so the rules for queues take the maximum over the nodes.
      - alert: KevaDeadLetters
        expr: max by (job, namespace, service, queue) (keva_queue_dead_jobs) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The queue {{ $labels.queue }} has {{ $value }} dead letters"
          action: "The dashboard and keva queue show list their errors. Mend the cause, then retry or delete them."

      # A worker claims a ready job within a second, unless it is busy with another job.
      - alert: KevaJobsNotTaken
        expr: >-
          max by (job, namespace, service, queue) (keva_queue_ready_jobs) > 0
          and max by (job, namespace, service, queue) (keva_queue_running_jobs) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "No worker takes the {{ $value }} jobs of the queue {{ $labels.queue }}"
          action: "Start a worker. If one runs, read its log: its token may lack a right."

      # Workers run, but the backlog has not shrunk for an hour.
      - alert: KevaJobsPileUp
        expr: >-
          max by (job, namespace, service, queue) (keva_queue_ready_jobs)
          >= max by (job, namespace, service, queue) (keva_queue_ready_jobs offset 30m) > 100
          and max by (job, namespace, service, queue) (keva_queue_running_jobs) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} jobs wait in the queue {{ $labels.queue }}, and the workers do not catch up"
          action: "Add workers, raise their Concurrency, or look for a handler that hangs."

      # A node never waits for the reader of its log.
      - alert: KevaLogLinesDropped
        expr: increase(keva_log_dropped_lines_total[10m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has dropped {{ $value | humanize }} log lines"
          action: "Check the program that reads the node's standard error. The node serves as usual, and needs no restart."

      # Warnings of the node itself that no other alert covers, such as a clock that jumped.
      - alert: KevaWarning
        expr: keva_warning_active == 1
        for: 10m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} warns: {{ $labels.code }}"
          action: "GET /v1/warnings on this node says what is wrong, and what to do."
