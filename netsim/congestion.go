package netsim

import (
	"cmp"
	"slices"
	"sort"
)

// This file has the two effects of Options.Congestion. Neither draws anything.
//
// Even with the option, the model leaves these out:
//
//   - Slow start, the swings of the congestion window, and algorithms that tolerate loss, such as BBR.
//   - Routers' buffers. A full link loses nothing, and links between different pairs of nodes share no capacity.
//   - The limit that socket buffers put on a long link without loss.
//   - Segments. A large frame is retransmitted no more often than a small one, after a drawn time that ignores the
//     round trip.
//   - Quick recovery. Frames that wait when a loss or bandwidth ends keep their late arrival.
//
// The model was compared with Linux TCP, by the sends of 12 kB that a SYNC_MASTER acknowledged in 60 s. Its slave was
// 150 ms away (round trip), with 1 % loss each way, and it did not refuse overload.
//
//   - Of about 300 sends, at 60 kB/s, Linux acknowledged all. The simulator acknowledged 279 to 300, with or without
//     the option.
//   - Of about 1,200 sends, at 240 kB/s, Reno acknowledged 44, CUBIC 50 and BBR all. The simulator acknowledged 60 to
//     106 with the option, and 1,136 to 1,200 without.
//
// The simulator ran three seeds. Each real figure is one run of "lockstep bench send --producers 100 --size 12000" at
// that rate, with the brokers in two network namespaces. A TUN forwarder delayed and dropped the packets.

// segmentBytes is the payload of a TCP segment on Ethernet.
const segmentBytes = 1460

// congestionWindow is the mean number of bytes that TCP Reno sends in a round trip if so many permille
// of its segments are lost: 1.22 segments / √loss (the formula of Mathis and others).
func congestionWindow(lossPermille int64) int64 {
	const scale = 10_000 // of the root
	root := sort.Search(scale, func(x int) bool { return int64(x*x) >= lossPermille*scale*scale/1000 })
	return segmentBytes * 122 * scale / 100 / int64(root)
}

// meanDelay leaves out the rare long delays.
func (l *link) meanDelay() int64 { return l.extra + (l.delay.Lo+l.delay.Hi)/2 }

// departCongested is depart for streams that slow down under loss and share their link.
func (n *Net) departCongested(now int64, id uint32, side int, pk *packet) int64 {
	s := &n.streams[id]
	at := max(n.leaveNode(now, s.node[side], pk.size), n.passWindow(now, s, side, pk.size))
	if s.way[side].bandwidth > 0 {
		at = max(at, n.passSharedLink(now, id, side, pk))
	}
	return at
}

// passWindow is when the congestion window lets the last byte go. An idle stream sends one window at once.
func (n *Net) passWindow(now int64, s *stream, side int, size int64) int64 {
	loss := max(n.opts.LossPermille, s.way[side].loss)
	if loss == 0 {
		return now
	}
	// A stream with a longer round trip is dead anyway, and the bound keeps the product below in range.
	const longestRoundTrip = 60e9
	roundTrip := min(s.way[0].meanDelay()+s.way[1].meanDelay(), longestRoundTrip)
	p := &s.pipe[side]
	p.windowFree = max(p.windowFree, now) + size*roundTrip/congestionWindow(loss)
	return max(now, p.windowFree-roundTrip)
}

// service is how many nanoseconds of a link's time a stream has had, if it was never idle.
type service int64

// sharing divides a limited link equally between the streams that have bytes waiting, as fair queueing does.
type sharing struct {
	served  service
	at      int64    // when served was last advanced
	senders []sender // those that end after served
}

// sender is one direction of a stream that has bytes waiting.
type sender struct {
	id, serial uint32
	side       int
	end        service // at which its last byte has left
}

// advance gives the time since the last call to the senders.
func (sh *sharing) advance(now int64) {
	slices.SortStableFunc(sh.senders, func(a, b sender) int { return cmp.Compare(a.end, b.end) })
	left := service(now - sh.at)
	sh.at = now
	for len(sh.senders) > 0 {
		count, first := service(len(sh.senders)), sh.senders[0]
		needed := (first.end - sh.served) * count
		if needed > left {
			sh.served += left / count
			return
		}
		left -= needed
		sh.served = first.end
		sh.senders = slices.Delete(sh.senders, 0, 1)
	}
}

// restart forgets the waiting packets, which keep their times of arrival.
func (sh *sharing) restart() {
	for _, x := range sh.senders {
		sh.served = max(sh.served, x.end)
	}
	sh.senders = nil
}

// passSharedLink is when the packet has left, unless later ones take some of its share. It postpones the
// waiting packets of the other streams.
func (n *Net) passSharedLink(now int64, id uint32, side int, pk *packet) int64 {
	l := n.streams[id].way[side]
	sh := &l.sharing
	sh.advance(now)
	sh.senders = slices.DeleteFunc(sh.senders, func(x sender) bool {
		return !n.streams[x.id].used || n.streams[x.id].serial != x.serial
	})
	own := slices.IndexFunc(sh.senders, func(x sender) bool { return x.id == id && x.side == side })
	if own < 0 {
		own = len(sh.senders)
		sh.senders = append(sh.senders, sender{id: id, serial: n.streams[id].serial, side: side, end: sh.served})
	}
	begin := sh.senders[own].end
	pk.end = begin + service(pk.size*1e9/l.bandwidth)
	sh.senders[own].end = pk.end
	at := now
	for i, x := range sh.senders {
		at += int64(min(x.end, pk.end) - sh.served)
		if i != own {
			n.streams[x.id].pipe[x.side].postpone(begin, pk.end)
		}
	}
	return at
}

// LastArrival is when the newest packet from a to b arrives, or has arrived.
func (n *Net) LastArrival(a, b int) (at int64) {
	n.between(a, b, func(id uint32) {
		s := &n.streams[id]
		at = max(at, s.pipe[slices.Index(s.node[:], a)].last)
	})
	return at
}

// postpone delays each packet by what another stream sends of [begin, end) before that packet has left.
// A call of Fire that now comes too early asks for a later one.
func (p *pipe) postpone(begin, end service) {
	for i := len(p.queue) - 1; i >= p.head && p.queue[i].end > begin; i-- {
		pk := &p.queue[i]
		pk.arrive += int64(min(pk.end, end) - begin)
		p.last = max(p.last, pk.arrive)
	}
}
