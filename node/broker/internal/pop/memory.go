package pop

// memory is what a poll has of the budget for answers.
type memory struct {
	held     int  // bytes that it has read, or is about to
	dropped  int  // bytes of a read for which there was no memory
	reserved bool // held covers its next read
	parked   bool // it waits for memory
}

// release gives back what a poll holds, and reports whether that was anything.
func (sv *Service) release(p *poll) bool {
	held := p.held
	sv.env.Budget.Release(p.session, held)
	p.held, p.reserved = 0, false
	return held > 0
}

func (sv *Service) hold(p *poll, bytes int) {
	sv.env.Budget.Hold(p.session, bytes)
	p.held += bytes
}

// keeps reports whether a poll may keep what it has read. The size of a read is known only afterwards, so
// one that does not fit is dropped, and repeated when its memory can be reserved.
func (sv *Service) keeps(p *poll, bytes int) bool {
	switch {
	case p.reserved:
		p.reserved = false
	case p.owed || sv.env.Budget.Fits(p.session, bytes):
		sv.hold(p, bytes)
	default:
		p.dropped = max(p.dropped, bytes)
		return false
	}
	return true
}

// admittedReads are the missing records that the poll may read now. A reservation covers one read. It goes
// to the first, because later records may not overtake that one and would be read in vain.
func (pl *plan) admittedReads() []read {
	p := pl.poll
	if p.dropped == 0 {
		return pl.missing
	}
	if !pl.hasMemory(p.dropped) {
		return nil
	}
	pl.hold(p, p.dropped)
	p.dropped, p.reserved = 0, true
	return pl.missing[:1]
}

// hasMemory reports whether so many bytes fit. If not, the poll is tried again when they do.
func (pl *plan) hasMemory(bytes int) bool {
	sv, sub, p := pl.Service, pl.sub, pl.poll
	if sv.env.Budget.Fits(p.session, bytes) {
		return true
	}
	pl.working, p.parked = true, true
	sv.env.Budget.Later(p.session, bytes, func() {
		p.parked = false
		if !p.ended {
			sv.tryPolls(sub, func(x *poll) bool { return x == p })
			sv.rest(sub)
		}
	})
	return false
}
