package mutants

// What the proxy owes gRPC clients.

var _ = add(
	Mutant{
		Name: "grpc-ack-assumed", Rule: "proxy",
		Why:  "an acknowledgement that found no master is answered with OK, and its message returns",
		File: "node/proxy/internal/messaging/ack.go", Old: "{ result(statusOf(f)) }", New: "{ result(statusOK) }",
		Drills: []string{"M-grpc"},
	},
	Mutant{
		Name: "grpc-retry-changes-group", Rule: "proxy",
		Why:  "sends go to the groups in turn, so no broker can recognise a client's retry",
		File: "node/proxy/internal/messaging/send.go", Old: "t.nth(anyShard, hash%total)", New: "t.nth(anyShard, s.calls%total)",
		Drills: []string{"M-grpc"},
	},
	Mutant{
		Name: "grpc-owner-outlives-connection", Rule: "proxy",
		Why:  "a message whose delivery died with a connection is renewed for hours",
		File: "node/proxy/internal/messaging/service.go", Old: "\t\ts.doubt(conn)\n", New: "",
		Drills: []string{"M-grpc"},
	},
	Mutant{
		Name: "grpc-gateway-hides-a-loss", Rule: "proxy",
		Why:  "a message whose answer died between a gateway and its consumer is renewed for hours",
		File: "node/proxy/internal/messaging/telemetry.go", Old: "\t\ts.reportLostCall(c, client.group)\n", New: "",
		Drills: []string{"M-grpc"},
	},
	Mutant{
		Name: "grpc-renewal-needs-the-proxy", Rule: "proxy",
		Why:  "heartbeats do not keep a push consumer's messages invisible",
		File: "node/proxy/internal/messaging/delivery.go", Old: "s.handOver(d, r.holder, r.client.id,", New: "s.handOver(d, r.holder, r.holder,",
		Drills: []string{"M-grpc"},
	},
	Mutant{
		Name: "grpc-hand-over-overtakes-answer", Rule: "proxy",
		Why:  "a message whose answer died in a killed proxy's buffers is renewed for hours",
		File: "node/proxy/internal/messaging/delivery.go", Old: "s.after(r.background(), leaveTime,", New: "s.after(r.background(), 0,",
		Drills: []string{"M-grpc"},
	},
	Mutant{
		Name: "grpc-start-in-one-group", Rule: "proxy",
		Why:  "a new consumer group skips what another broker group has stored since its first receive",
		File: "node/proxy/internal/messaging/start.go", Old: "\tcase news:\n\t\ts.checkStart(r, then)\n\t\treturn\n", New: "\tcase news:\n",
		Drills: []string{"M-gateway"},
	},
	Mutant{
		Name: "grpc-no-message-without-a-start", Rule: "proxy",
		Why:  "a new consumer group skips what is sent after a stopping proxy has answered its first receive",
		File: "node/proxy/internal/messaging/start.go", Old: "return notStarted", New: "return noMessage",
		Drills: []string{"R"}, Seeds: 1000, Plan: "first-receive-at-a-stopping-proxy-beside-a-paused-one",
	},
	Mutant{
		Name: "grpc-check-names-another-transaction", Rule: "proxy",
		Why:    "a gRPC producer's answer to a check is refused, so the message that it commits there is never delivered",
		File:   "node/proxy/internal/messaging/transaction.go",
		Old:    "transaction{from.target.Group, h.TranStateTableOffset, h.CommitLogOffset}",
		New:    "transaction{from.target.Group, h.CommitLogOffset, h.TranStateTableOffset}",
		Drills: []string{"R"}, Seeds: 300,
	},
)
