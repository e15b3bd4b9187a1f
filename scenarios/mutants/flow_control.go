package mutants

// Which sends flow control spares, the order of a FIFO call, and the hand-over under long heartbeat time-outs.
// The comment of a survivor names the unit test that kills it.

const (
	sendStorage = "node/broker/internal/produce/send.go"
	trialRule   = "node/controller/internal/election/trial.go"

	thinUplinkUnderLongTimeouts = "scenarios/mutants/drills/thin-uplink-under-long-timeouts.yaml"
)

var _ = add(
	// TestAnIllegalMessageEndsItsChain
	Mutant{
		Name: "broker-stores-after-a-gap", Rule: "FIFO calls",
		Why:  "a message that was already on its way is stored after a refused one of its call",
		File: "node/internal/chain/chain.go",
		Old:  "return ok && broken && position > gap", New: "return ok && broken && position > gap && false",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
	// TestAChainGoesOnInOrderAfterARefusalThatPasses
	Mutant{
		Name: "gap-never-closes", Rule: "FIFO calls",
		Why:  "a call that has waited for a master stores only its first message",
		File: sendStorage,
		Old:  "pr.broken.Admit(p.try)", New: "",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
	// TestNothingOfAFIFOCallIsSentAfterAFailure
	Mutant{
		Name: "relay-sends-after-a-gap", Rule: "FIFO calls",
		Why:  "a new master stores a message after one that the old master or the proxy has refused",
		File: "node/internal/relay/tunnel.go",
		Old:  "case q.followsFailure():", New: "case false:",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
	// TestOverloadRefusesOnlyNewMessagesOfProducers
	Mutant{
		Name: "no-wait-send-is-shed", Rule: "overload",
		Why:  "a send is refused although it cannot time out",
		File: sendTurn,
		Old:  "awaitsProof := p.wait || !pr.o.AllowSendWithoutWait", New: "awaitsProof := true",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestOverloadRefusesOnlyNewMessagesOfProducers
	Mutant{
		Name: "retry-is-shed", Rule: "overload",
		Why:  "a consumer cannot return a message that it has failed on",
		File: sendTurn,
		Old:  "fromConsumer := retry ||", New: "fromConsumer := retry && false ||",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestOverloadRefusesOnlyNewMessagesOfProducers
	Mutant{
		Name: "dead-letter-is-shed", Rule: "overload",
		Why:  "a consumer cannot give a message up",
		File: sendTurn,
		Old:  "strings.HasPrefix(p.topic, names.DLQPrefix)", New: "strings.HasPrefix(p.topic, names.DLQPrefix) && false",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestOverloadRefusesOnlyNewMessagesOfProducers
	Mutant{
		Name: "repeat-is-shed", Rule: "overload",
		Why:  "a client is told that a stored message was refused",
		File: sendTurn,
		Old:  " && !pr.repeats.Has(p.messages[0].mark, p.topic)", New: "",
		Drills: []string{"A22"}, Survivor: true,
	},
	Mutant{
		Name: "forwarded-pulls-share-a-full-link", Rule: "overload",
		Why:  "after a hand-over, the answers to stock clients' pulls halve the goodput",
		File: "node/broker/internal/core/forward.go",
		Old:  "if isPull && fw.sends.Overloaded() {", New: "if isPull && false {",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "full-link-counts-as-reached", Rule: "P26",
		Why:  "under a long heartbeat time-out, a master with thin links never reports that it lacks slaves",
		File: "node/broker/internal/replication/pace.go",
		Old:  " && !ms.linkFull(r)", New: "",
		Drills: []string{thinUplinkUnderLongTimeouts},
	},
	Mutant{
		Name: "patient-probes-keep-the-master", Rule: "P26",
		Why:  "under a long heartbeat time-out, a master with thin links stays because the probes pass them",
		File: trialRule,
		Old:  "return timeout >= patientProbes &&", New: "return false && timeout >= patientProbes &&",
		Drills: []string{thinUplinkUnderLongTimeouts},
	},
	// TestOneHandOverAndNoCircle
	Mutant{
		Name: "congestion-bars-every-successor", Rule: "P26",
		Why:  "after two overloads, a master that is cut off has no successor for minutes",
		File: "node/controller/internal/election/reach.go",
		Old:  "bar = trialTime", New: "bar = noStreamBar",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestOneHandOverAndNoCircle
	Mutant{
		Name: "unused-trial-never-ends", Rule: "P26",
		Why:  "a hand-over that never happened keeps a much later master with thin links",
		File: trialRule,
		Old:  "case now >= t.until:", New: "case t.from == 0 || now >= t.until && t.successor != 0:",
		Drills: []string{"A22"}, Survivor: true,
	},
)
