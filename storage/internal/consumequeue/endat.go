package consumequeue

// maxUnproven bounds the damaged records that EndAt steps back over.
const maxUnproven = 64

// EndAt returns where a queue ended when the log ended at an offset. Damage can make the result too low, but never too high:
// the record in front of it has been read. An unknown queue ended at 0.
func (p *Puller) EndAt(topic string, id int32, log int64) (int64, error) {
	q := p.Queues.Lookup(topic, id)
	if q == nil {
		return 0, nil
	}
	var b QueueBounds
	searched := false
	err := p.Repairing(func() (err error) {
		b, err = q.Limits(log)
		searched = err == nil
		for off := max(b.Visible-1, b.Min); err == nil && off <= b.Visible && off < b.Max; off++ {
			_, err = p.storeTime(q, off)
		}
		return err
	})
	if err == nil || !searched {
		return b.Visible, err
	}
	for off := b.Visible; off > b.Visible-maxUnproven; off-- {
		if off <= b.Min {
			return b.Min, nil
		}
		if end, read := p.recordEnd(q, off-1); read && end <= log {
			return off, nil
		}
	}
	return 0, err
}
