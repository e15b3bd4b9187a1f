package mutants

// Requests that break no promise, because they never do what was asked. The workloads' probes find them.

var _ = add(
	Mutant{
		Name: "grpc-refuses-every-call", Rule: "proxy",
		Why:  "no gRPC client can send or receive",
		File: "node/proxy/internal/messaging/call.go", Old: "c.method.serve(s, c, c.request)", New: "s.refuse(c, tooManyClients)",
		Drills: []string{"R"},
	},
	Mutant{
		Name: "reset-ignores-its-target", Rule: "M11",
		Why:  "every offset reset goes to the start of the queue, and says so in its answer",
		File: "node/broker/internal/consume/resetoffset.go", Old: "t.Offset = max(first, min(t.Offset, end))", New: "t.Offset = min(first, end)",
		Drills: []string{"R"},
	},
)
