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

// schedule is a binary min-heap in pages, so that growing never copies it.
type schedule struct {
	pages []*[pageItems]item
	len   int
}

const pageItems = 1024

func (s *schedule) at(i int) *item { return &s.pages[i/pageItems][i%pageItems] }

func (s *schedule) push(it item) {
	if s.len == len(s.pages)*pageItems {
		s.pages = append(s.pages, new([pageItems]item))
	}
	i := s.len
	for s.len++; i > 0 && it.before(*s.at((i - 1) / 2)); i = (i - 1) / 2 {
		*s.at(i) = *s.at((i - 1) / 2)
	}
	*s.at(i) = it
}

func (s *schedule) pop() item {
	s.len--
	first, last, i := *s.at(0), *s.at(s.len), 0
	for child := 1; child < s.len; i, child = child, 2*child+1 {
		if child+1 < s.len && s.at(child+1).before(*s.at(child)) {
			child++
		}
		if !s.at(child).before(last) {
			break
		}
		*s.at(i) = *s.at(child)
	}
	*s.at(i) = last
	return first
}
