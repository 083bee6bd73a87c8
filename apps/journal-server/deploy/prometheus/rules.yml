# Alerts about pact-journal. They expect a scrape job called pact-journal. docs/operations/runbooks.md lists them.
groups:
  - name: pact-journal-consensus
    rules:
      - alert: PactJournalDown
        expr: 'up{job="pact-journal"} == 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped'
          description: 'The server does not answer on its metrics port.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactjournaldown'
      - alert: PactNoLeader
        expr: 'max by (job) (pact_alarms_raised{code="noLeader"}) > 0 unless on (job) max by (job) (pact_raft_leader) == 1'
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'no member leads'
          description: 'Nothing can be committed. Compute nodes still boot.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-member-is-cut-off'
      - alert: PactLeaderChangesOften
        expr: 'max by (job) (increase(pact_raft_leader_changes_total[15m])) > 8'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'the leader changes often'
          description: 'Commits stop for a moment at each change.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactleaderchangesoften'
      - alert: PactFollowerLost
        expr: 'pact_alarms_raised{code="memberSilent"} > 0'
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: 'a member does not respond to the leader'
          description: 'The alarm memberSilent on {{ $labels.instance }} names it. One more loss may cost the majority.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-member-is-dead'
      - alert: PactFollowerLags
        expr: 'pact_raft_replication_lag_seconds > 30'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'member {{ $labels.follower }} is {{ $value | humanizeDuration }} behind'
          description: 'Its disk or network is too slow for what is written, or it is loading a snapshot.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactfollowerlags'
      - alert: PactAppendSlow
        expr: 'histogram_quantile(0.99, sum by (job, instance, le) (rate(pact_raft_append_duration_seconds_bucket[5m]))) > 0.1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} needs {{ $value | humanizeDuration }} to make an append durable'
          description: 'The disk of the data directory is slow (99th percentile).'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactappendslow'
      - alert: PactProposalsSlow
        expr: 'histogram_quantile(0.99, sum by (job, le) (rate(pact_raft_proposal_duration_seconds_bucket[5m]))) > 1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'commits take {{ $value | humanizeDuration }}'
          description: 'From proposal to application (99th percentile).'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactproposalsslow'
      - alert: PactSnapshotOverdue
        expr: 'pact_raft_log_entries > 500000 and time() - pact_raft_snapshot_timestamp_seconds > 3600'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has taken no snapshot for long'
          description: 'The log grows, and a restart reads all of it.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactsnapshotoverdue'
  - name: pact-journal-members
    rules:
      - alert: PactDataLost
        expr: 'pact_alarms_raised{code=~"dataLost|membersLostData"} > 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'a member has lost its data and does not get it back'
          description: '{{ $labels.instance }} raises the alarm {{ $labels.code }}.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-member-was-reinstalled'
      - alert: PactWrongJournal
        expr: 'pact_alarms_raised{code=~"otherJournal|historiesDiffer"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'members have different journals'
          description: '{{ $labels.instance }} raises the alarm {{ $labels.code }}.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-member-has-another-journal'
      - alert: PactEarlierJournal
        expr: 'max by (job) (pact_alarms_raised{code="earlierJournal"}) > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'a node has the configuration of an earlier journal'
          description: 'The cluster has probably lost its data, and refuses commits.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#nodes-have-another-journal'
      - alert: PactForeignNodes
        expr: 'max by (job) (pact_alarms_raised{code="foreignNodes"}) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'nodes have the configuration of another journal'
          description: 'They keep it, and get no changes.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#nodes-have-another-journal'
      - alert: PactReplicaDiffers
        expr: 'pact_alarms_raised{code=~"digestMismatch|replicaDiffers"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'a replica differs from the others'
          description: '{{ $labels.instance }} raises the alarm {{ $labels.code }}.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-replica-differs'
      - alert: PactHistoryDamaged
        expr: 'pact_alarms_raised{code="historyDamaged"} > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'a file of the history is damaged, or had to be replaced'
          description: '{{ $labels.instance }} raises the alarm {{ $labels.code }}.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#the-history-is-damaged'
      - alert: PactRaftCallersRefused
        expr: 'pact_alarms_raised{code="peerRefused"} > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} and another member refuse each other'
          description: 'Their versions, clusters or certificates do not fit.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactraftcallersrefused'
      - alert: PactClusterNotStarted
        expr: 'pact_alarms_raised{code=~"waitingForMembers|memberListsDiffer"} > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'a new cluster does not start'
          description: '{{ $labels.instance }} raises the alarm {{ $labels.code }}.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactclusternotstarted'
      - alert: PactNotAMember
        expr: 'pact_alarms_raised{code=~"notAMember|removed"} > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} runs and is not a member'
          description: 'It raises the alarm {{ $labels.code }}.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactnotamember'
      - alert: PactMixedVersions
        expr: 'count by (job) (count by (job, version) (pact_build_info)) > 1'
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'members run different versions'
          description: 'An upgrade was begun and not finished.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactmixedversions'
  - name: pact-journal-capacity
    rules:
      - alert: PactOverloaded
        expr: 'sum by (job) (rate(pact_raft_failed_proposals_total{reason="overloaded"}[5m])) > 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'writes are refused as overload'
          description: 'Clients write faster than the cluster commits.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactoverloaded'
      - alert: PactProposalQueueFull
        expr: 'pact_raft_queue_bytes{queue="proposals"} > on (job, instance) group_left () 0.8 * pact_raft_pending_proposals_limit_bytes'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'the queue of proposals of {{ $labels.instance }} is nearly full'
          description: 'Beyond raft.max_pending_size, writes are refused.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactproposalqueuefull'
      - alert: PactEventLoopBlocked
        expr: 'nodejs_eventloop_lag_p99_seconds > 0.25'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the event loop of {{ $labels.instance }} is blocked for {{ $value | humanizeDuration }}'
          description: 'Heartbeats are late, and elections follow.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pacteventloopblocked'
      - alert: PactDiskFillsUp
        expr: 'pact_alarms_raised{code="diskLow"} > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has little disk space left'
          description: 'If the disks of most members are full, nothing can be committed.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-disk-is-full'
      - alert: PactDiskFull
        expr: 'pact_alarms_raised{code="diskFull"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'the disks of too many members are full'
          description: 'Nothing can be committed. Compute nodes still boot.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-disk-is-full'
      - alert: PactOutOfFileDescriptors
        expr: 'pact_alarms_raised{code="tooManyFiles"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} has no file descriptor left'
          description: 'It stores nothing. If most members are like that, nothing can be committed.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactoutoffiledescriptors'
      - alert: PactMemoryLow
        expr: 'pact_alarms_raised{code="memoryLow"} > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'a member has little memory left'
          description: '{{ $labels.instance }} will soon refuse commits that add data.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactmemorylow'
      - alert: PactNoRoomForNodes
        expr: 'pact_alarms_raised{code="noRoomForNodes"} > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'the members could not take over the nodes of one member'
          description: 'If a member fails, some nodes get no changes.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactnoroomfornodes'
      - alert: PactMemoryFull
        expr: 'pact_alarms_raised{code="memoryFull"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'the cluster refuses commits that add data'
          description: '{{ $labels.instance }} has too little memory.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactmemoryfull'
      - alert: PactQuotaNearlyUsed
        expr: 'max by (job) (pact_alarms_raised{code="quotaNearlyUsed"}) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'a quota is nearly used up'
          description: 'Changes beyond it are refused.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactquotanearlyused'
  - name: pact-journal-boots
    rules:
      - alert: PactBootsRefused
        expr: 'sum by (job, instance) (rate(pact_journal_boots_refused_total[5m])) > 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has too many boots at once'
          description: 'Compute nodes are told to try again later.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactbootsrefused'
      - alert: PactBootsFail
        expr: 'sum by (job) (rate(pact_journal_boot_streams_total{code=~"INTERNAL|FAILED_PRECONDITION"}[5m])) > 0.05 * sum by (job) (rate(pact_journal_boot_streams_total{code=~"OK|INTERNAL|FAILED_PRECONDITION"}[5m]))'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value | humanize }} boots a second fail'
          description: 'These compute nodes do not start.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactbootsfail'
      - alert: PactOverlayTooLarge
        expr: 'max by (job) (pact_alarms_raised{code="overlayTooLarge"}) > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'a boot overlay is too large'
          description: 'The compute nodes of that virtual cluster cannot boot.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactoverlaytoolarge'
      - alert: PactSecretKeyMissing
        expr: 'pact_alarms_raised{code="secretKeyMissing"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'a member lacks the key for secret files'
          description: '{{ $labels.instance }} cannot boot compute nodes with secret files.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactsecretkeymissing'
      - alert: PactOverlaysStale
        expr: 'min by (job) (pact_journal_overlays_stale) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} boot overlays are older than their configuration'
          description: 'Boots still get the right configuration, and take longer.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactoverlaysstale'
      - alert: PactOverlayFailures
        expr: 'sum by (job, instance, stage) (increase(pact_journal_overlay_failures_total[10m])) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot {{ $labels.stage }} boot overlays'
          description: 'Boots may fail.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactoverlayfailures'
      - alert: PactSubscribersCutOff
        expr: 'sum by (job, instance) (rate(pact_journal_subscribers_cut_off_total[10m])) > 0.1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cuts off subscribers that fall behind'
          description: 'They resume by themselves.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactsubscriberscutoff'
  - name: pact-journal-operations
    rules:
      - alert: PactBackupFails
        expr: 'pact_alarms_raised{code="backupFailing"} > 0'
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} cannot export the backup'
          description: 'What is committed now is not in the backup.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactbackupfails'
      - alert: PactBackupLags
        expr: 'pact_alarms_raised{code="backupLagging"} > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'the backup lags behind'
          description: 'Nothing fails, but the store is too slow.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactbackuplags'
      - alert: PactBackupNotPruned
        expr: 'pact_alarms_raised{code="backupNotPruned"} > 0'
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'old restore points cannot be deleted'
          description: 'The export works, but the backup grows.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactbackupnotpruned'
      - alert: PactBackupDamaged
        expr: 'pact_alarms_raised{code="backupDamaged"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the backup store has lost or damaged data'
          description: 'The alarm says whether the members have repaired it.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactbackupdamaged'
      - alert: PactTracesFail
        expr: 'pact_alarms_raised{code="tracesFailing"} > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot send traces'
          description: 'The member drops new spans when its buffer is full.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pacttracesfail'
      - alert: PactProviderUnavailable
        expr: 'pact_alarms_raised{code="providerUnavailable"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot read the keys of the OpenID provider'
          description: 'Logins can fail. Tokens work for one day without the provider.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#without-the-openid-provider'
      - alert: PactCertificateExpired
        expr: 'pact_alarms_raised{code="certificateExpired"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'a certificate of {{ $labels.instance }} has expired'
          description: 'Clients and other members refuse it.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-certificate-has-expired'
      - alert: PactCertificateEnds
        expr: 'pact_alarms_raised{code="certificateEnds"} > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'a certificate of {{ $labels.instance }} expires soon'
          description: 'Renew it before clients and other members refuse it.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-certificate-has-expired'
      - alert: PactClockWrong
        expr: 'pact_alarms_raised{code=~"clockJumped|clockDiffers"} > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the clock of {{ $labels.instance }} is wrong'
          description: 'The journal does not follow it. If two clocks differ and no majority decides, no TTL ends.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#a-clock-is-wrong'
      - alert: PactJournalAhead
        expr: 'max by (job) (pact_alarms_raised{code="journalAhead"}) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the time of the journal is ahead of the clocks'
          description: 'Either the clocks are behind, or one was ahead earlier. New entries get a wrong time.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactjournalahead'
      - alert: PactEmergencyStale
        expr: 'max by (job) (pact_alarms_raised{code="staleEmergency"}) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} emergencies have outlived their window'
          description: 'They never end by themselves.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactemergencystale'
      - alert: PactUndoUnconfirmed
        expr: 'max by (job) (pact_alarms_raised{code="undoUnconfirmed"}) > 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} rollouts are not reverted on all of their nodes'
          description: 'These nodes can still have the change, or its damage.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactundounconfirmed'
      - alert: PactDrainedAfterChange
        expr: 'max by (job) (pact_alarms_raised{code="drainedAfterChange"}) > 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Slurm has drained or lost many nodes since a change'
          description: '"pact-journal status" names the change and the command that reverts it.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactdrainedafterchange'
      - alert: PactCallsFail
        expr: 'sum by (job, instance, method) (increase(pact_grpc_requests_total{code="INTERNAL", method!~".*/StreamBootConfig"}[10m])) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.method }} fails on {{ $labels.instance }}'
          description: 'This is a defect of the program.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactcallsfail'
      - alert: PactAuthFailures
        expr: 'sum by (job, instance, reason) (increase(pact_auth_failures_total[10m])) > 50'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} refuses many callers: {{ $labels.reason }}'
          description: 'Credentials have expired, or an intruder tries some.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactauthfailures'
      - alert: PactLokiLags
        expr: 'max by (job) (pact_loki_lag_seconds) > 600 or max by (job) (pact_alarms_raised{code="lokiFailing"}) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Loki is behind the journal'
          description: 'Nothing is lost: the journal keeps the entries and sends them later.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactlokilags'
      - alert: PactLokiRefuses
        expr: 'sum by (job) (increase(pact_loki_skipped_entries_total[1h])) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'journal entries are left out of Loki'
          description: 'The journal has them.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactlokirefuses'
  # Only the leader has these metrics. max_over_time bridges a change of the leader, and delays the end of an alert by its range.
  - name: pact-journal-changes
    rules:
      - alert: PactChangeReverted
        expr: 'max by (job) (max_over_time(pact_changes_troubled{trouble="reverted"}[5m])) > 0'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} changes have ended without taking effect'
          description: 'The nodes have the previous values, including any access that the change removes.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactchangereverted'
      - alert: PactChangePaused
        expr: 'max by (job) (max_over_time(pact_changes_troubled{trouble="paused"}[5m])) > 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} rollouts are paused'
          description: 'They continue only when a person resumes them.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactchangepaused'
      - alert: PactChangeStuck
        expr: 'max by (job) (max_over_time(pact_changes_troubled{trouble="stuck"}[5m])) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} rollouts make no progress'
          description: 'Running jobs do not explain the wait.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactchangestuck'
      # The median also bridges a change of the leader. Unlike the maximum, it does not join the short failures of several canaries.
      - alert: PactNodesFailed
        expr: 'max by (job, condition) (quantile_over_time(0.5, pact_nodes{condition=~"failed|set-aside"}[5m])) > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} compute nodes have the condition {{ $labels.condition }}'
          description: 'They cannot apply an item, or have failed their check in a rollout.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactnodesfailed'
      - alert: PactNodesSilent
        expr: 'max by (job) (quantile_over_time(0.5, pact_nodes{condition="silent"}[5m])) > 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} compute nodes are silent'
          description: 'They have run before, and get no changes now.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactnodessilent'
      - alert: PactSecurityUpdatesOverdue
        expr: 'max by (job) (max_over_time(pact_security_unpatched_seconds[30m])) > 35 * 86400'
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: 'a compute node has had no update for {{ $value | humanizeDuration }}'
          description: 'It lacks a security update, or cannot check for one.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactsecurityupdatesoverdue'
      - alert: PactOverviewUnknown
        expr: 'max by (job) (max_over_time(pact_overview_complete[5m])) == 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the leader cannot check changes and compute nodes'
          description: 'The alerts about them can be missing.'
          runbook_url: 'https://github.com/pact-journal/pact-journal/blob/main/docs/operations/runbooks.md#pactoverviewunknown'
