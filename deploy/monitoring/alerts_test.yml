# Each alert is silent for 20 minutes of normal input, and fires after its fault.
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: GroupUnwritable
    interval: 1m
    input_series:
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a"}', values: 0x20 4x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepGroupUnwritable}
      - eval_time: 45m
        alertname: LockstepGroupUnwritable
        exp_alerts:
          - exp_labels: {severity: critical, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a takes no sends.", runbook_url: "docs/runbook.md#a-group-has-no-master-or-takes-no-sends"}
  - name: NoSafeSuccessor
    interval: 1m
    input_series:
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a"}', values: 0x20 3x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepNoSafeSuccessor}
      - eval_time: 45m
        alertname: LockstepNoSafeSuccessor
        exp_alerts:
          - exp_labels: {severity: critical, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a could not replace its master safely.", runbook_url: "docs/runbook.md#a-slaves-host-dies"}
  - name: PlannedStop
    interval: 1m
    input_series:
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a"}', values: 0x20 3x40}
      - {series: 'lockstep_group_state_info{broker_cluster="c",broker_group="a",cause="replica_down"}', values: _x21 1x40}
    alert_rule_test:
      - {eval_time: 45m, alertname: LockstepNoSafeSuccessor}
      - eval_time: 45m
        alertname: LockstepGroupDegraded
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a has lost redundancy.", runbook_url: "docs/runbook.md#a-slaves-host-dies"}
  - name: GroupDegraded
    interval: 1m
    input_series:
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a"}', values: 0x20 2x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepGroupDegraded}
      - eval_time: 45m
        alertname: LockstepGroupDegraded
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a has lost redundancy.", runbook_url: "docs/runbook.md#a-slaves-host-dies"}
  - name: GroupSlow
    interval: 1m
    input_series:
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a"}', values: 0x20 1x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepGroupSlow}
      - eval_time: 45m
        alertname: LockstepGroupSlow
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a is slow or keeps changing its state.", runbook_url: "docs/runbook.md#a-slave-lags"}
  - name: ControllerWithoutLeader
    interval: 1m
    input_series:
      - {series: 'lockstep_controller_has_leader{instance="x"}', values: 1x20 0x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepControllerWithoutLeader}
      - eval_time: 45m
        alertname: LockstepControllerWithoutLeader
        exp_alerts:
          - exp_labels: {severity: critical, instance: x}
            exp_annotations: {summary: "Controller x knows no leader.", runbook_url: "docs/runbook.md#the-controllers-lose-their-quorum"}
  - name: ControllerElections
    interval: 1m
    input_series:
      - {series: 'lockstep_controller_term{instance="x"}', values: 1x10 2x9 3+1x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepControllerElections}
      - eval_time: 45m
        alertname: LockstepControllerElections
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "Controller x sees frequent leader changes.", runbook_url: "docs/runbook.md#the-controller-leader-dies"}
  - name: MasterCutOff
    interval: 1m
    input_series:
      - {series: 'lockstep_group_state_info{broker_cluster="c",broker_group="a",cause="controllers"}', values: _x21 1x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepMasterCutOff}
      - eval_time: 45m
        alertname: LockstepMasterCutOff
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a has a master that hears no controller.", runbook_url: "docs/runbook.md#the-master-is-cut-off-from-the-controllers"}
  - name: UncleanElection
    interval: 1m
    input_series:
      - {series: 'lockstep_controller_group_unclean{broker_cluster="c",broker_group="a"}', values: 0x20 1x90}
      - {series: 'lockstep_controller_group_master_epoch{broker_cluster="c",broker_group="a"}', values: 1x20 2x90}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepUncleanElection}
      - {eval_time: 90m, alertname: LockstepUncleanElection}
      - eval_time: 45m
        alertname: LockstepUncleanElection
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a elected a master that may lack acknowledged messages.", runbook_url: "docs/runbook.md#the-masters-disk-is-destroyed"}
  - name: NodeDown
    interval: 1m
    input_series:
      - {series: 'up{job="lockstep",instance="x"}', values: 1x20 0x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepNodeDown}
      - eval_time: 45m
        alertname: LockstepNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: lockstep, instance: x}
            exp_annotations: {summary: "x does not answer.", runbook_url: "docs/runbook.md#first-steps"}
  - name: SendsFailing
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_sends_total{broker_cluster="c",broker_group="a",status="SEND_OK"}', values: 0+100x60}
      - {series: 'lockstep_broker_sends_total{broker_cluster="c",broker_group="a",status="REJECTED"}', values: 0+50x60}
      - {series: 'lockstep_broker_sends_total{broker_cluster="c",broker_group="a",status="FLUSH_SLAVE_TIMEOUT"}', values: 0x20 0+20x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepSendsFailing}
      - eval_time: 45m
        alertname: LockstepSendsFailing
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a fails over 5% of its sends.", runbook_url: "docs/runbook.md#sends-fail-or-are-slow"}
  - name: SendLatency
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_send_duration_seconds_bucket{broker_cluster="c",broker_group="a",le="0.5"}', values: 0+100x20 2090+90x39}
      - {series: 'lockstep_broker_send_duration_seconds_bucket{broker_cluster="c",broker_group="a",le="1"}', values: 0+100x60}
      - {series: 'lockstep_broker_send_duration_seconds_bucket{broker_cluster="c",broker_group="a",le="+Inf"}', values: 0+100x60}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepSendLatency}
      - eval_time: 45m
        alertname: LockstepSendLatency
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a takes over 500 ms for 1% of its sends.", runbook_url: "docs/runbook.md#sends-fail-or-are-slow"}
  - name: DiskFilling
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_disk_used_ratio{instance="x"}', values: 0.8x20 0.9x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepDiskFilling}
      - eval_time: 45m
        alertname: LockstepDiskFilling
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "The disk of x is over 85% full.", runbook_url: "docs/runbook.md#a-disk-is-filling"}
  - name: StoreDamaged
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_store_damaged{instance="x"}', values: 0x20 1x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepStoreDamaged}
      - eval_time: 45m
        alertname: LockstepStoreDamaged
        exp_alerts:
          - exp_labels: {severity: critical, instance: x}
            exp_annotations: {summary: "x cannot read part of its log.", runbook_url: "docs/runbook.md#a-disk-is-full-slow-or-damaged"}
  - name: RetentionPinned
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_retention_pinned{instance="x"}', values: 0x20 1x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepRetentionPinned}
      - eval_time: 45m
        alertname: LockstepRetentionPinned
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "Pending messages keep x from deleting old segments.", runbook_url: "docs/runbook.md#a-disk-is-filling"}
  - name: TransactionsDiscarded
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_transactions_discarded_total{instance="x"}', values: 0x20 1x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepTransactionsDiscarded}
      - eval_time: 45m
        alertname: LockstepTransactionsDiscarded
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "x gave up on undecided transactions.", runbook_url: "docs/runbook.md#transactions-are-discarded"}
  - name: ConsumerLag
    interval: 1m
    input_series:
      - {series: 'lockstep_consumer_lag_messages{broker_cluster="c",broker_group="a",consumer_group="g",topic="t"}', values: 90000-1000x20 80000+1000x40}
      - {series: 'lockstep_consumer_connected{broker_cluster="c",broker_group="a",consumer_group="g",topic="t"}', values: 1x60}
      - {series: 'lockstep_consumer_lag_messages{broker_cluster="c",broker_group="a",consumer_group="old",topic="t"}', values: 0x20 80000x40}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepConsumerLag}
      - eval_time: 45m
        alertname: LockstepConsumerLag
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, consumer_group: g, topic: t}
            exp_annotations: {summary: "g is not catching up on t.", consumers: connected, runbook_url: "docs/runbook.md#consumers-lag"}
          - exp_labels: {severity: warning, broker_cluster: c, consumer_group: old, topic: t}
            exp_annotations: {summary: "old is not catching up on t.", consumers: none reported, runbook_url: "docs/runbook.md#consumers-lag"}
  - name: a short failover is silent, and losing every broker is not
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_info{broker_cluster="c",broker_group="a"}', values: 1x20 stale}
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a",instance="x"}', values: 0x9 stale}
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a",instance="y"}', values: _x11 2x9 stale}
    alert_rule_test:
      - {eval_time: 10m, alertname: LockstepGroupUnwritable}
      - {eval_time: 11m, alertname: LockstepGroupUnwritable}
      - {eval_time: 20m, alertname: LockstepGroupUnwritable}
      - eval_time: 45m
        alertname: LockstepGroupUnwritable
        exp_alerts:
          - exp_labels: {severity: critical, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a takes no sends.", runbook_url: "docs/runbook.md#a-group-has-no-master-or-takes-no-sends"}
  - name: a replaced master is ignored while its successor serves
    interval: 1m
    input_series:
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a",instance="x"}', values: 4x60}
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a",instance="y"}', values: 2x20 stale}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepGroupUnwritable}
      - eval_time: 45m
        alertname: LockstepGroupUnwritable
        exp_alerts:
          - exp_labels: {severity: critical, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a takes no sends.", runbook_url: "docs/runbook.md#a-group-has-no-master-or-takes-no-sends"}
  - name: a flapping state
    interval: 15s
    input_series:
      - {series: 'lockstep_group_state{broker_cluster="c",broker_group="a"}', values: 0x120 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2 2x2 4x2}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepGroupSlow}
      - eval_time: 45m
        alertname: LockstepGroupSlow
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, broker_group: a}
            exp_annotations: {summary: "Group a is slow or keeps changing its state.", runbook_url: "docs/runbook.md#a-slave-lags"}
  - name: certificates
    interval: 1m
    input_series:
      - {series: 'lockstep_tls_certificate_expiry_timestamp_seconds{instance="x"}', values: 86400x30}
      - {series: 'lockstep_tls_certificate_expiry_timestamp_seconds{instance="y"}', values: 8640000x30}
      - {series: 'lockstep_security_reload_failed{instance="x"}', values: 1x30}
      - {series: 'lockstep_security_reload_failed{instance="y"}', values: 1 0x29}
    alert_rule_test:
      - eval_time: 20m
        alertname: LockstepCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "The certificate of x expires within 14 days.", runbook_url: "docs/runbook.md#a-certificate-expires-or-a-reload-fails"}
      - eval_time: 20m
        alertname: LockstepSecurityReloadFails
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "x cannot use its new certificates or accounts.", runbook_url: "docs/runbook.md#a-certificate-expires-or-a-reload-fails"}
  - name: a short-lived certificate warns only from its notice time on
    interval: 1m
    input_series:
      - {series: 'lockstep_tls_certificate_expiry_timestamp_seconds{instance="x"}', values: 3600x60}
      - {series: 'lockstep_tls_certificate_notice_timestamp_seconds{instance="x"}', values: 1800x60}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepCertificateExpires}
      - eval_time: 45m
        alertname: LockstepCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "The certificate of x expires within 14 days.", runbook_url: "docs/runbook.md#a-certificate-expires-or-a-reload-fails"}
  - name: UnreadMessagesExpired names the connected group for an hour, and no abandoned one
    interval: 1m
    input_series:
      - {series: 'lockstep_consumer_expired_messages_total{broker_cluster="c",consumer_group="old",topic="t"}', values: 0+100x90}
      - {series: 'lockstep_broker_unread_expired_total{instance="x"}', values: 0+100x90}
      - {series: 'lockstep_consumer_connected_expiry_age_seconds{broker_cluster="c",broker_group="a",consumer_group="g",topic="t"}', values: _x21 0+60x70}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepUnreadMessagesExpired}
      - eval_time: 45m
        alertname: LockstepUnreadMessagesExpired
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, consumer_group: g, topic: t}
            exp_annotations: {summary: "Messages of t expired before the connected group g read them.", runbook_url: "docs/runbook.md#messages-expire-unread"}
      - {eval_time: 85m, alertname: LockstepUnreadMessagesExpired}
  - name: DeadLetters fires for a single burst, and neither for old letters nor for a master that returns
    interval: 1m
    input_series:
      - {series: 'lockstep_consumer_dead_letters_total{broker_cluster="c",consumer_group="g",instance="x"}', values: _x10 200x80}
      - {series: 'lockstep_consumer_dead_letter_age_seconds{broker_cluster="c",consumer_group="g",instance="x"}', values: _x10 5+60x80}
      - {series: 'lockstep_consumer_dead_letters_total{broker_cluster="c",consumer_group="old",instance="y"}', values: _x15 70x75}
      - {series: 'lockstep_consumer_dead_letter_age_seconds{broker_cluster="c",consumer_group="old",instance="y"}', values: _x15 9000+60x75}
    alert_rule_test:
      - {eval_time: 5m, alertname: LockstepDeadLetters}
      - eval_time: 20m
        alertname: LockstepDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, consumer_group: g}
            exp_annotations: {summary: "g has failed messages until they became dead letters.", runbook_url: "docs/runbook.md#dead-letters-pile-up"}
      - {eval_time: 45m, alertname: LockstepDeadLetters}
  - name: DeadLetters lasts 30 minutes from the last letter, also if the broker that stored it restarts
    interval: 1m
    input_series:
      - {series: 'lockstep_consumer_dead_letter_age_seconds{broker_cluster="c",consumer_group="g",instance="x"}', values: _x10 5+60x2 stale}
      - {series: 'lockstep_consumer_dead_letter_age_seconds{broker_cluster="c",consumer_group="old",instance="x"}', values: 1800+60x12 stale}
    alert_rule_test:
      - {eval_time: 5m, alertname: LockstepDeadLetters}
      - eval_time: 39m
        alertname: LockstepDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, broker_cluster: c, consumer_group: g}
            exp_annotations: {summary: "g has failed messages until they became dead letters.", runbook_url: "docs/runbook.md#dead-letters-pile-up"}
      - {eval_time: 40m, alertname: LockstepDeadLetters}
  - name: NodeDown knows Lockstep's pods under any job name, and no others
    interval: 1m
    input_series:
      - {series: 'up{job="kubernetes-pods",instance="never",app_kubernetes_io_name="lockstep"}', values: 0x60}
      - {series: 'up{job="kubernetes-pods",instance="foreign",app_kubernetes_io_name="shop"}', values: 0x60}
      - {series: 'up{job="mq/monitor",instance="was"}', values: 1x20 0x40}
      - {series: 'lockstep_sessions{job="mq/monitor",instance="was"}', values: 3x20 stale}
    alert_rule_test:
      - eval_time: 45m
        alertname: LockstepNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: kubernetes-pods, instance: never, app_kubernetes_io_name: lockstep}
            exp_annotations: {summary: "never does not answer.", runbook_url: "docs/runbook.md#first-steps"}
          - exp_labels: {severity: warning, job: mq/monitor, instance: was}
            exp_annotations: {summary: "was does not answer.", runbook_url: "docs/runbook.md#first-steps"}
  - name: a replaced master's lag is not added, whatever labels its pod has
    interval: 1m
    input_series:
      - {series: 'lockstep_consumer_lag_messages{broker_cluster="c",broker_group="a",consumer_group="g",topic="t",instance="x",pod="a-0"}', values: 900x20}
      - {series: 'lockstep_consumer_lag_messages{broker_cluster="c",broker_group="a",consumer_group="g",topic="t",instance="y",pod="a-1"}', values: 7x20}
    promql_expr_test:
      - expr: lockstep:consumer_lag_messages
        eval_time: 15m
        exp_samples:
          - {labels: 'lockstep:consumer_lag_messages{broker_cluster="c",consumer_group="g",topic="t"}', value: 7}
  - name: TableNearlyFull ignores a peak, and one group's own limit
    interval: 1m
    input_series:
      - {series: 'lockstep_table_used_ratio{instance="x",key="maxTopics",table="topics"}', values: 0.79x20 0.8x40}
      - {series: 'lockstep_table_used_ratio{instance="x",key="maxHeldPulls",table="waiting pulls"}', values: 0x15 1x8 0x40}
      - {series: 'lockstep_table_used_ratio{instance="x",key="maxInFlightPerGroup",table="messages in flight for one group"}', values: 1x60}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepTableNearlyFull}
      - eval_time: 45m
        alertname: LockstepTableNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: x, key: maxTopics, table: topics}
            exp_annotations: {summary: "x is at 80% of its limit of topics.", runbook_url: "docs/runbook.md#a-table-is-nearly-full"}
  - name: HiddenRefusals ignores a burst, and transient refusals
    interval: 1m
    input_series:
      - {series: 'lockstep_broker_reported_refusals_total{instance="x"}', values: 0x20 2+2x40}
      - {series: 'lockstep_proxy_reported_refusals_total{instance="p"}', values: 0x20 2+2x40}
      - {series: 'lockstep_broker_reported_refusals_total{instance="y"}', values: 0x17 500x43}
      - {series: 'lockstep_broker_transient_refusals_total{instance="y"}', values: 0+5x60}
    alert_rule_test:
      - {eval_time: 20m, alertname: LockstepHiddenRefusals}
      - eval_time: 45m
        alertname: LockstepHiddenRefusals
        exp_alerts:
          - exp_labels: {severity: warning, instance: x}
            exp_annotations: {summary: "x keeps refusing requests, and clients do not tell their applications.", runbook_url: "docs/runbook.md#clients-are-refused-without-an-error"}
          - exp_labels: {severity: warning, instance: p}
            exp_annotations: {summary: "p keeps refusing requests, and clients do not tell their applications.", runbook_url: "docs/runbook.md#clients-are-refused-without-an-error"}
