package election

import "lockstep/internal/invariant"

// Check asserts that each notice knows the state of its connection.
func (el *Elections) Check() {
	if el.lead == nil {
		return
	}
	for key, w := range el.lead.watches { // tidy:unordered each is judged alone
		for _, n := range w.notices {
			_, open := el.env.Far[n.session]
			invariant.That(n.up == open, "%s: the connection to broker %d is open: %v, and its notice says %v", key, n.id, open, n.up)
		}
	}
}
