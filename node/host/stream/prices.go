package stream

// HeavyPrice is the price above which a frame is never prepared on a poller, and waits in a queue of its own.
const HeavyPrice = 256 << 10

// Prices is the memory for preparing frames: decoding and inflating. A frame's price is reserved
// before that work begins, and given back when the machine has taken the frame.
type Prices struct{ light, heavy *Room }

// NewPrices returns room for total bytes. One frame may exceed that alone.
func NewPrices(total int64) *Prices { return &Prices{NewRoom(total / 4), NewRoom(total / 4 * 3)} }

func (p *Prices) roomFor(price int64) *Room {
	if price > HeavyPrice {
		return p.heavy
	}
	return p.light
}

// takeNow reserves a light price if that needs no wait.
func (p *Prices) takeNow(price int64) bool {
	return price == 0 || price <= HeavyPrice && p.light.takeNow(price)
}

// Take waits for a price; false when done was closed first.
func (p *Prices) Take(price int64, done <-chan struct{}) bool {
	return price == 0 || p.roomFor(price).Take(price, done)
}

// Give returns a price.
func (p *Prices) Give(price int64) {
	if price > 0 {
		p.roomFor(price).Give(price)
	}
}

// Take waits for n bytes; false when done was closed first.
func (m *Room) Take(n int64, done <-chan struct{}) bool { return m.take(nil, n, done) }

// Give returns what Take took.
func (m *Room) Give(n int64) { m.give(n) }

// reserve waits for a frame's price. Many readers pass Pause at the same moment, so each asks
// again at its turn; it must not hold its price while it is paused.
func (r *reader) reserve(size, price int64) bool {
	for r.resume(size+price) && r.o.Prices.Take(price, r.done) {
		if price == 0 || !r.paused(size+price) {
			return true
		}
		r.o.Prices.Give(price)
	}
	return false
}
