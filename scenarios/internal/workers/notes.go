package workers

import (
	"context"
	"fmt"
	"sync"
	"time"

	"lockstep/sim/testbed/report"
)

// longRun is the time after which a job is named, and named again.
const longRun = 10 * time.Second

// do is Runner.Do, and names a job that takes long or is interrupted.
func (p *Pool) do(ctx context.Context, r *Runner, j Job) (*report.Report, error) {
	ticker := time.NewTicker(longRun)
	defer ticker.Stop()
	defer p.remind(j, ticker.C)()
	rep, err := r.Do(ctx, j)
	if err != nil && ctx.Err() != nil {
		p.note(j.Name + " was interrupted")
	}
	return rep, err
}

// remind names a job at each tick, until stop is called.
func (p *Pool) remind(j Job, ticks <-chan time.Time) (stop func()) {
	began, done := time.Now(), make(chan struct{})
	var reminder sync.WaitGroup
	reminder.Go(func() {
		for {
			select {
			case now := <-ticks:
				p.note(fmt.Sprintf("%s still runs after %v", j.Name, now.Sub(began).Round(time.Second)))
			case <-done:
				return
			}
		}
	})
	return func() {
		close(done)
		reminder.Wait()
	}
}

func (p *Pool) note(line string) {
	p.mu.Lock() // Report may write to the same stream
	defer p.mu.Unlock()
	if p.Notes != nil {
		_, _ = fmt.Fprintln(p.Notes, line) // only a note
	}
}
