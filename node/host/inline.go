package host

// runInline has the facts in the mailbox taken. While the loop sleeps, the caller runs the
// batch itself, which saves waking a thread.
func (n *Node) runInline() {
	if n.gate.isClosed() || !n.driver.TryLock() {
		n.box.signal()
		return
	}
	defer n.driver.Unlock()
	defer n.contain("the machine")
	wakeBy := n.wakeBy
	_, over := n.turn()
	if over || n.urgent {
		n.box.signal()
		return
	}
	n.o.Turn.Lock()
	defer n.o.Turn.Unlock()
	n.wakeBy = min(wakeBy, n.deadline())
	if n.wakeBy < wakeBy {
		n.wakeAfter(n.wakeBy.Sub(n.o.Clock().Mono))
	}
}
