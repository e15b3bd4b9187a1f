# Prometheus rules; see docs/operate/monitoring.md. Test them with: promtool test rules alerts_test.yml
groups:
  - name: lockstep
    rules:
      # Only a master reports its group's state. A group that was seen within a day and has
      # no master is unwritable. The minimum ignores a replaced master that still runs.
      - record: lockstep:group_state
        expr: >-
          min by (broker_cluster, broker_group) (lockstep_group_state)
          or 4 * max by (broker_cluster, broker_group) (max_over_time(lockstep_broker_info[1d]))

      - record: lockstep:consumer_lag_messages
        expr: >-
          sum by (broker_cluster, consumer_group, topic)
          (min by (broker_cluster, broker_group, consumer_group, topic) (lockstep_consumer_lag_messages))

      - record: lockstep:consumer_dead_letter_timestamp_seconds
        expr: >-
          max by (broker_cluster, consumer_group)
          (timestamp(lockstep_consumer_dead_letter_age_seconds) - lockstep_consumer_dead_letter_age_seconds)

      # Lockstep's targets: the job of prometheus.yml, the chart's pods, and whatever has had its series within a day.
      - record: lockstep:up
        expr: >-
          up{job="lockstep"} or up{app_kubernetes_io_name="lockstep"}
          or (up and on (job, instance) last_over_time(lockstep_sessions[1d]))

      - alert: LockstepGroupUnwritable
        expr: lockstep:group_state == 4
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.broker_group }} takes no sends."
          runbook_url: docs/runbook.md#a-group-has-no-master-or-takes-no-sends

      - alert: LockstepNoSafeSuccessor
        # A replica that is stopped or catching up pages nobody while sends go on. LockstepGroupDegraded warns of it.
        expr: >-
          lockstep:group_state == 3
          unless on (broker_cluster, broker_group) lockstep_group_state_info{cause=~"replica_(down|lag|link)"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.broker_group }} could not replace its master safely."
          runbook_url: docs/runbook.md#a-slaves-host-dies

      - alert: LockstepGroupDegraded
        expr: lockstep:group_state == 2 or lockstep:group_state == 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.broker_group }} has lost redundancy."
          runbook_url: docs/runbook.md#a-slaves-host-dies

      - alert: LockstepGroupSlow
        expr: lockstep:group_state == 1 or changes(lockstep:group_state[5m]) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.broker_group }} is slow or keeps changing its state."
          runbook_url: docs/runbook.md#a-slave-lags

      - alert: LockstepControllerWithoutLeader
        expr: lockstep_controller_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Controller {{ $labels.instance }} knows no leader."
          runbook_url: docs/runbook.md#the-controllers-lose-their-quorum

      - alert: LockstepControllerElections
        expr: changes(lockstep_controller_term[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "Controller {{ $labels.instance }} sees frequent leader changes."
          runbook_url: docs/runbook.md#the-controller-leader-dies

      - alert: LockstepMasterCutOff
        expr: max by (broker_cluster, broker_group) (lockstep_group_state_info{cause="controllers"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.broker_group }} has a master that hears no controller."
          runbook_url: docs/runbook.md#the-master-is-cut-off-from-the-controllers

      - alert: LockstepUncleanElection
        expr: >-
          max by (broker_cluster, broker_group) (lockstep_controller_group_unclean) == 1
          unless max by (broker_cluster, broker_group) (lockstep_controller_group_master_epoch)
          == max by (broker_cluster, broker_group) (lockstep_controller_group_master_epoch offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.broker_group }} elected a master that may lack acknowledged messages."
          runbook_url: docs/runbook.md#the-masters-disk-is-destroyed

      - alert: LockstepNodeDown
        expr: lockstep:up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook_url: docs/runbook.md#first-steps

      - alert: LockstepSendsFailing
        expr: >-
          sum by (broker_cluster, broker_group) (rate(lockstep_broker_sends_total{status!~"SEND_OK|REJECTED"}[2m]))
          / sum by (broker_cluster, broker_group) (rate(lockstep_broker_sends_total[2m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.broker_group }} fails over 5% of its sends."
          runbook_url: docs/runbook.md#sends-fail-or-are-slow

      - alert: LockstepSendLatency
        expr: histogram_quantile(0.99, sum by (broker_cluster, broker_group, le) (rate(lockstep_broker_send_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.broker_group }} takes over 500 ms for 1% of its sends."
          runbook_url: docs/runbook.md#sends-fail-or-are-slow

      - alert: LockstepDiskFilling
        expr: lockstep_broker_disk_used_ratio > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is over 85% full."
          runbook_url: docs/runbook.md#a-disk-is-filling

      - alert: LockstepStoreDamaged
        expr: lockstep_broker_store_damaged == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot read part of its log."
          runbook_url: docs/runbook.md#a-disk-is-full-slow-or-damaged

      - alert: LockstepRetentionPinned
        expr: lockstep_broker_retention_pinned == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Pending messages keep {{ $labels.instance }} from deleting old segments."
          runbook_url: docs/runbook.md#a-disk-is-filling

      - alert: LockstepTransactionsDiscarded
        expr: increase(lockstep_broker_transactions_discarded_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gave up on undecided transactions."
          runbook_url: docs/runbook.md#transactions-are-discarded

      - alert: LockstepConsumerLag
        expr: lockstep:consumer_lag_messages > 10000 and delta(lockstep:consumer_lag_messages[10m]) >= 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.consumer_group }} is not catching up on {{ $labels.topic }}."
          consumers: >-
            {{ if printf "lockstep_consumer_connected{broker_cluster=%q,consumer_group=%q,topic=%q}"
            $labels.broker_cluster $labels.consumer_group $labels.topic | query }}connected{{ else }}none reported{{ end }}
          runbook_url: docs/runbook.md#consumers-lag

      - alert: LockstepUnreadMessagesExpired
        # Groups without consumers have no such series.
        expr: min by (broker_cluster, consumer_group, topic) (lockstep_consumer_connected_expiry_age_seconds) < 3600
        labels: {severity: warning}
        annotations:
          summary: "Messages of {{ $labels.topic }} expired before the connected group {{ $labels.consumer_group }} read them."
          runbook_url: docs/runbook.md#messages-expire-unread

      - alert: LockstepDeadLetters
        # increase(lockstep_consumer_dead_letters_total[30m]) would miss the letters before a group's first sample.
        # The range remembers the last letter of a broker that has stopped or restarted since, and so lost its series.
        expr: time() - max_over_time(lockstep:consumer_dead_letter_timestamp_seconds[30m]) < 1800
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.consumer_group }} has failed messages until they became dead letters."
          runbook_url: docs/runbook.md#dead-letters-pile-up

      - alert: LockstepTableNearlyFull
        # An abandoned group can stay at its own limit and harm nobody. A connected one causes LockstepHiddenRefusals.
        expr: lockstep_table_used_ratio{key!="maxInFlightPerGroup"} >= 0.8
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit of {{ $labels.table }}."
          runbook_url: docs/runbook.md#a-table-is-nearly-full

      - alert: LockstepHiddenRefusals
        expr: increase(lockstep_broker_reported_refusals_total[5m]) > 0 or increase(lockstep_proxy_reported_refusals_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing requests, and clients do not tell their applications."
          runbook_url: docs/runbook.md#clients-are-refused-without-an-error

      - alert: LockstepCertificateExpires
        # A short-lived certificate counts only near the end of its life. Releases up to 0.8.0 lack the second series.
        expr: >-
          lockstep_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          unless lockstep_tls_certificate_notice_timestamp_seconds > time()
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 14 days."
          runbook_url: docs/runbook.md#a-certificate-expires-or-a-reload-fails

      - alert: LockstepSecurityReloadFails
        expr: lockstep_security_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its new certificates or accounts."
          runbook_url: docs/runbook.md#a-certificate-expires-or-a-reload-fails
