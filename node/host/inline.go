package host

// maxDirectWrites is the most connections that a batch writes to by itself. Beyond it, their
// writer goroutines do the work, on other cores.
const maxDirectWrites = 32

// putInline delivers facts that acknowledgements wait for. While the loop sleeps, the caller
// runs the batch itself, which saves waking a thread.
func (n *Node) putInline(facts ...fact) {
	if !n.driver.TryLock() {
		n.box.put(facts...)
		return
	}
	defer n.driver.Unlock()
	defer n.contain("the machine")
	n.box.add(facts...)
	n.gate.pass()
	if _, over := n.turn(); over || n.loopIsLate() {
		n.box.signal()
	}
}

// loopIsLate reports whether a batch is due before the sleeping loop would wake.
func (n *Node) loopIsLate() bool {
	n.o.Turn.Lock()
	defer n.o.Turn.Unlock()
	return n.urgent || n.deadline() < n.wakeBy
}
