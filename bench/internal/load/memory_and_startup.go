package load

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire/client"
)

const (
	stopTimeout   = 30 * time.Second // how long a server may take to exit after SIGTERM before it is killed
	fillDataBytes = 100              // data size of each znode, in bytes
	// Memory counts as stable once stableReadings successive readings differ by at most the fraction stableWithin.
	stableReadings = 8
	stableWithin   = 0.01
)

// Footprint is how much memory servers need, and how long they take to start.
type Footprint struct {
	Znodes    int               `json:"znodes"`
	DataBytes int               `json:"dataBytes"` // data size of each znode
	PathBytes float64           `json:"pathBytes"` // mean length of a znode's path
	Targets   []TargetFootprint `json:"targets"`
}

// TargetFootprint holds one target's memory and startup results. Memory is the stable resident set size. Startup time
// lasts until the first read of a new session is answered.
type TargetFootprint struct {
	Target           string    `json:"target"`
	EmptyRSS         int64     `json:"emptyBytes"`
	FilledRSS        int64     `json:"filledBytes"`
	RestartedRSS     int64     `json:"restartedBytes"` // resident memory after a clean restart
	CreatesPerSecond float64   `json:"fillRate"`       // creates per second
	EmptyStartMillis []float64 `json:"startEmptyMillis"`
	CleanStartMillis []float64 `json:"startCleanMillis"` // startup times with a full tree, after SIGTERM
	CrashStartMillis []float64 `json:"startKillMillis"`  // startup times with a full tree, after SIGKILL
}

// BytesPerZnode is the growth of resident memory per znode, in bytes.
func (f *Footprint) BytesPerZnode(resident, empty int64) float64 {
	return float64(resident-empty) / float64(f.Znodes)
}

// measureFootprint measures the memory and startup time of the targets that store znodes, Troupe and Apache ZooKeeper.
func (o *Options) measureFootprint(ctx context.Context) (f *Footprint, err error) {
	f = &Footprint{Znodes: o.Znodes, DataBytes: fillDataBytes}
	var all []*servers.Server
	defer func() {
		for _, s := range all {
			err = errors.Join(err, s.Kill(), s.CheckNoAlarm())
		}
	}()
	for _, name := range o.Targets {
		if name == NoOpBaseline || name == Etcd {
			continue
		}
		s, err := servers.Start(ctx, o.serverSpec(name, filepath.Join(o.Dir, "footprint-"+name)))
		if err != nil {
			return nil, err
		}
		all = append(all, s)
		f.Targets = append(f.Targets, TargetFootprint{Target: name})
	}
	if len(all) == 0 {
		return nil, nil
	}
	return f, f.measure(ctx, all, o)
}

// measure records the servers' memory and startup time, first with an empty tree and then with a filled one.
func (f *Footprint) measure(ctx context.Context, all []*servers.Server, o *Options) error {
	starts := func(how func(context.Context, *servers.Server) error, into func(*TargetFootprint) *[]float64) error {
		return o.AlternateTargets(len(all), func(_, i int) error {
			took, err := MeasureRestart(ctx, all[i], how)
			if err != nil {
				return err
			}
			list := into(&f.Targets[i])
			*list = append(*list, took)
			return nil
		})
	}
	if err := starts(stopClean, func(t *TargetFootprint) *[]float64 { return &t.EmptyStartMillis }); err != nil {
		return err
	}
	if err := f.recordRSS(ctx, all, o, func(t *TargetFootprint) *int64 { return &t.EmptyRSS }); err != nil {
		return err
	}
	for i, s := range all {
		if err := f.fill(ctx, s.Addr, &f.Targets[i], o); err != nil {
			return err
		}
	}
	if err := f.recordRSS(ctx, all, o, func(t *TargetFootprint) *int64 { return &t.FilledRSS }); err != nil {
		return err
	}
	// Measure restarts after SIGKILL first, so that one of them has to recover from the log written while the tree was
	// filled.
	if err := starts(stopKill, func(t *TargetFootprint) *[]float64 { return &t.CrashStartMillis }); err != nil {
		return err
	}
	if err := starts(stopClean, func(t *TargetFootprint) *[]float64 { return &t.CleanStartMillis }); err != nil {
		return err
	}
	return f.recordRSS(ctx, all, o, func(t *TargetFootprint) *int64 { return &t.RestartedRSS })
}

// recordRSS records each server's memory once it is stable.
func (f *Footprint) recordRSS(ctx context.Context, all []*servers.Server, o *Options, into func(*TargetFootprint) *int64) error {
	for i, s := range all {
		rss, err := StableRSS(ctx, s, 2*o.IdleWaitTimeout)
		if err != nil {
			return err
		}
		*into(&f.Targets[i]) = rss
		if err := o.Progressf("%-9s %6.1f MiB resident", f.Targets[i].Target, float64(rss)/(1<<20)); err != nil {
			return err
		}
	}
	return nil
}

// fill grows a server's tree to o.Znodes znodes, and records the create rate and the mean path length.
func (f *Footprint) fill(ctx context.Context, addr string, t *TargetFootprint, o *Options) error {
	tree, err := loadgen.NewGrowingTree(ctx, []string{addr}, fillDataBytes)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := tree.GrowTo(ctx, o.Znodes); err != nil {
		return err
	}
	t.CreatesPerSecond = float64(o.Znodes) / time.Since(began).Seconds()
	f.PathBytes = tree.MeanPathLength()
	return o.Progressf("%-9s filled with %d znodes, %.0f/s", t.Target, o.Znodes, t.CreatesPerSecond)
}

// MeasureRestart stops a server with the given function and starts it again. It returns the milliseconds from the start
// until the first read of a new session is answered.
func MeasureRestart(ctx context.Context, s *servers.Server, stop func(context.Context, *servers.Server) error) (float64, error) {
	if err := stop(ctx, s); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := s.Restart(ctx); err != nil {
		return 0, err
	}
	conn, err := client.Dial(ctx, client.Options{Servers: []string{s.Addr}})
	if err != nil {
		return 0, err
	}
	_, err = conn.Exists(ctx, "/", false)
	took := time.Since(began)
	return report.Millis(took), errors.Join(err, conn.Close(ctx))
}

func stopKill(_ context.Context, s *servers.Server) error { return s.Kill() }

func stopClean(ctx context.Context, s *servers.Server) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	return s.Stop(ctx)
}

// StableRSS waits until the resident memory is stable, but not for longer than the given time, and returns it in bytes.
func StableRSS(ctx context.Context, s *servers.Server, timeout time.Duration) (int64, error) {
	ticker := time.NewTicker(timeout/40 + time.Millisecond)
	defer ticker.Stop()
	deadline := time.Now().Add(timeout)
	var last int64
	for still := 0; ; {
		rss, err := s.RSS()
		if err != nil {
			return 0, err
		}
		if change := float64(rss-last) / float64(rss); change < -stableWithin || change > stableWithin {
			last, still = rss, 0
		} else {
			still++
		}
		if still == stableReadings || time.Now().After(deadline) {
			return rss, nil
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}
