package core

// serviceGauges reports the services' numbers, in a fixed order.
func (b *broker) serviceGauges(report func(name string, value float64)) {
	report("broker_messages_in_total", float64(b.produce.Sent().Sends))
	report("broker_messages_in_bytes_total", float64(b.produce.Sent().SendBytes))
	report("broker_sends_refused_total", float64(b.produce.Sent().SendsRefused))
	report("broker_deduplicated_total", float64(b.repeats.Counts().Repeats))
	report("broker_deduplication_messages", float64(b.repeats.Len()))
	report("broker_deduplication_shortened_total", float64(b.repeats.Counts().Shortened))
	report("broker_pulls_total", float64(b.consume.Served().Pulls))
	report("broker_messages_out_total", float64(b.consume.Served().Pulled))
	report("broker_messages_out_bytes_total", float64(b.consume.Served().PulledBytes))
	report("broker_pulls_held", float64(b.consume.HeldPulls()))
	report("broker_pulls_held_total", float64(b.consume.Served().Held))
	report("broker_pulls_from_disk_total", float64(b.consume.Served().Cold))
	report("broker_disk_reads_waiting", float64(b.log.ReadsWaiting()))
	report("broker_jobs_waiting", float64(b.env.Budget.Waiting()))
	report("broker_jobs_delayed_total", float64(b.env.Budget.Delayed()))
	report("broker_answers_held_bytes", float64(b.env.Budget.Held()))
	report("broker_offset_commits_total", float64(b.metadata.Commits()))
	report("broker_offset_commits_pending", float64(b.metadata.PendingCommits()))
	report("broker_clients", float64(b.members.Clients()))
	report("broker_clients_bytes", float64(b.members.ClientBytes()))
	report("broker_waiting_requests_bytes", float64(b.env.Budget.Kept()))
	report("broker_consumer_groups_online", float64(b.members.OnlineGroups()))
	report("broker_topics", float64(len(b.metadata.State().Topics)))
	report("broker_subscription_groups", float64(len(b.metadata.State().Groups)))
	report("broker_queue_locks", float64(b.locks.Count()))
	report("broker_metadata_records_unread_total", float64(b.metadata.Unread()))
	report("broker_requests_forwarded_total", float64(b.forward.forwarded()))
}

// Gauges reports the broker's numbers, in a fixed order.
func (b *broker) Gauges(report func(name string, value float64)) {
	b.guard.Gauges(report)
	b.repair.Gauges(report)
	if b.repair.Halted() {
		report("broker_store_damaged", 1)
		return
	}
	m := b.mode.status()
	report("broker_commitlog_min_offset", float64(b.log.Min()))
	report("broker_commitlog_max_offset", float64(b.log.End()))
	report("broker_commitlog_written_offset", float64(b.log.Written()))
	report("broker_commitlog_durable_offset", float64(b.log.Durable()))
	report("broker_confirm_offset", float64(b.log.Confirm()))
	report("broker_master_epoch", float64(b.role.Epoch()))
	report("broker_sync_state_set_epoch", float64(m.setEpoch))
	report("broker_sync_state_set_size", float64(len(m.set)))
	report("broker_feature_level", float64(b.replog.GroupLevel()))
	report("broker_is_master", gauge(b.role.Serving()))
	report("broker_is_writable", gauge(m.writable))
	report("broker_waiting_producers", float64(b.replog.Waiting()))
	report("broker_replica_sessions", float64(m.sessions))
	report("broker_replica_lag_bytes", float64(m.lagBytes))
	report("broker_replica_lag_millis", float64(m.lagTime.Milliseconds()))
	report("broker_tail_bytes", float64(b.log.TailBytes()))
	report("broker_unfiled_queue_entries", float64(b.log.Unfiled()))
	report("broker_disk_stuck_millis", float64(b.log.Stuck().Milliseconds()))
	report("broker_disk_used_ratio", b.store.Usage().Ratio())
	report("broker_disk_full", gauge(b.store.OutOfSpace()))
	report("broker_store_damaged", gauge(b.store.Damage() != ""))
	report("broker_key_index_backlog_bytes", float64(b.keys.Backlog()))
	report("broker_key_queries_total", float64(b.keys.Queries()))
	scrub := b.log.Scrub.Stats()
	report("broker_scrub_bytes_total", float64(scrub.Bytes))
	report("broker_scrub_passes_total", float64(scrub.Passes))
	report("broker_scrub_repairs_total", float64(scrub.Repairs))
	report("broker_scrub_errors_total", float64(scrub.Errors))
	report("broker_scrub_last_pass_timestamp_seconds", float64(scrub.FinishedMillis/1000))
	report("broker_send_queue_bytes", float64(b.sends.Bytes()))
	b.serviceGauges(report)
	b.pendingGauges(report)
	b.popGauges(report)
	b.limitGauges(report)
}

func gauge(ok bool) float64 {
	if ok {
		return 1
	}
	return 0
}
