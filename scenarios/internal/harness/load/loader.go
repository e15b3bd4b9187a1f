package load

import (
	"slices"

	"lockstep/node"
	"lockstep/node/client"
)

// Loader is a batch job beside a producer's own sends. Each of its threads sends the next message as soon as the
// last one has ended, also if that was refused. Its rate thus follows the cluster's answers.
type Loader struct {
	producer int
	threads  int
	left     int // messages that it has not begun
	open     int
}

// StartLoader gives a producer a job of so many messages. It begins when the producer next runs.
func (l *Load) StartLoader(producer, threads, messages int) *Loader {
	job := &Loader{producer: producer, threads: threads, left: messages}
	l.loaders = append(l.loaders, job)
	return job
}

// Stop gives up the messages that have not begun.
func (job *Loader) Stop() { job.left = 0 }

// StopLoaders stops every job.
func (l *Load) StopLoaders() {
	for _, job := range l.loaders {
		job.Stop()
	}
}

// runLoaders has each idle thread send, and reports whether any did.
func (p *producer) runLoaders(c *client.Client, now node.Now) (sent bool) {
	for _, job := range p.l.loaders {
		for job.producer == p.id && job.left > 0 && job.open < job.threads {
			job.left--
			if !p.send(c, now) {
				break
			}
			p.l.open[len(p.l.open)-1].job = job
			job.open++
			sent = true
		}
	}
	return sent
}

// forgetSends frees the threads of a producer that has restarted. It will not learn how its sends ended.
func (l *Load) forgetSends(producer int) {
	l.open = slices.DeleteFunc(l.open, func(s openSend) bool { return s.client == producer })
	for _, job := range l.loaders {
		if job.producer == producer {
			job.open = 0
		}
	}
}
