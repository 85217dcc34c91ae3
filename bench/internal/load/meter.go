package load

import (
	"io"
	"sync/atomic"
	"time"

	"troupe/bench/internal/report"
)

// meter prints the progress every second.
type meter struct {
	operations, errors atomic.Int64
	activity           atomic.Pointer[string]
	quit               chan struct{}
	result             chan error
}

func startMeter(out io.Writer) *meter {
	m := &meter{quit: make(chan struct{}), result: make(chan error, 1)}
	m.setActivity("creating the znodes")
	go func() { m.result <- m.print(out) }()
	return m
}

func (m *meter) setActivity(text string) { m.activity.Store(&text) }

func (m *meter) print(out io.Writer) error {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	start := time.Now()
	var printed int64
	for last := start; ; {
		select {
		case <-m.quit:
			return nil
		case <-ticker.C:
		}
		now := time.Now()
		total := m.operations.Load()
		rate := float64(total-printed) / now.Sub(last).Seconds()
		printed = total
		last = now
		err := report.Progressf(out, "%5.0f s %9.0f ops/s  %d errors  %s", now.Sub(start).Seconds(), rate, m.errors.Load(), *m.activity.Load())
		if err != nil {
			return err
		}
	}
}

func (m *meter) stop() error {
	close(m.quit)
	return <-m.result
}
