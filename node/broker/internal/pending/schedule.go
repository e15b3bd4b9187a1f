package pending

// item is a pending message in a master's memory: 24 bytes.
type item struct {
	due    Millis
	seq    Seq
	size   int32
	serial uint16 // of its ticket, or anySerial if due and serial are not the ticket's
	tries  uint16
}

const (
	anySerial = 1 << serialBits
	// assumedSize is charged for a record whose size is not known before it is read.
	assumedSize = 128 << 10
)

// newItem schedules a message. Without a valid ticket it is read at once.
func newItem(seq Seq, t Ticket, size int32) item {
	if !t.Valid() || size <= 0 {
		return item{seq: seq, size: assumedSize, serial: anySerial}
	}
	return item{due: t.Due(), seq: seq, size: size, serial: t.serial()}
}

func (it item) mayHave(t Ticket) bool {
	return it.serial == anySerial || it.due == t.Due() && it.serial == t.serial()
}

func (it item) before(other item) bool {
	return it.due < other.due || it.due == other.due && it.seq < other.seq
}

// schedule is a binary min-heap. container/heap would allocate for each item.
type schedule []item

func (s *schedule) push(it item) {
	h := append(*s, it)
	for i := len(h) - 1; i > 0 && h[i].before(h[(i-1)/2]); i = (i - 1) / 2 {
		h[i], h[(i-1)/2] = h[(i-1)/2], h[i]
	}
	*s = h
}

func (s *schedule) pop() item {
	h := *s
	first := h[0]
	h[0], h = h[len(h)-1], h[:len(h)-1]
	for i, child := 0, 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].before(h[child]) {
			child++
		}
		if !h[child].before(h[i]) {
			break
		}
		h[i], h[child] = h[child], h[i]
	}
	*s = h
	return first
}
