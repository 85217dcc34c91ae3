package writers

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/loadgen"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	keys = 100
	// Independent writes come from so many sessions that a session's last write says nothing about its next.
	independentSessions = 120
	maxOutstanding      = 40
	warmupSessions      = 10
	maxNativeWarmup     = 500 * time.Millisecond
	maxLead             = 300 * time.Millisecond // unmeasured load before a run
)

var sessionOptions = client.Options{SessionTimeout: loadgen.SessionTimeout}

// ensemble is the servers of one target.
type ensemble struct {
	*mesh.Ensemble
	target string
	values loadgen.ValueGenerator
}

// addEnsemble starts a target's servers, and warms them up.
func (b *benchmark) addEnsemble(ctx context.Context, target string, machine *report.Machine) error {
	dir := filepath.Join(b.Dir, target)
	spec := b.Spec(target, dir)
	if target == OtherTroupe {
		spec = b.Spec(load.Troupe, dir)
		spec.Binary = b.OtherBinary
	}
	if err := b.linkToDisks(target, dir); err != nil {
		return err
	}
	servers, err := mesh.New(mesh.Spec{EnsembleSpec: spec.Ensemble(b.Servers), Partitionable: true, RoundTrip: b.RoundTrip})
	if err != nil {
		return err
	}
	e := &ensemble{Ensemble: servers, target: target, values: loadgen.NewValueGenerator(b.ValueBytes)}
	b.ensembles = append(b.ensembles, e)
	starting, cancel := context.WithTimeout(ctx, runner.StartTimeout(b.Servers))
	defer cancel()
	if err := errors.Join(b.Progressf("%s: starting %d servers, and warming up", target, b.Servers), e.Start(starting)); err != nil {
		return err
	}
	answer, err := e.Servers[0].FourLetterWord(starting, "srvr")
	if err != nil {
		return err
	}
	machine.RecordVersion(target, answer)
	return e.warmUp(ctx, b.Warmup)
}

// linkToDisks puts each server's data on its disk. Its configuration and its output stay below dir.
func (b *benchmark) linkToDisks(target, dir string) error {
	for server, disk := range b.diskDirs {
		data := filepath.Join(disk, target)
		home := filepath.Join(dir, fmt.Sprintf("server.%d", server+1))
		if err := errors.Join(os.Mkdir(data, 0o755), os.MkdirAll(home, 0o755), os.Symlink(data, filepath.Join(home, "data"))); err != nil {
			return err
		}
	}
	return nil
}

func keyPath(key int) string { return fmt.Sprintf("/k%03d", key) }

// warmUp creates the znodes, and sends pipelined writes: under the loads of the rows, a JVM would get too few to compile.
func (e *ensemble) warmUp(ctx context.Context, duration time.Duration) error {
	var creates []wire.Request
	for key := range keys {
		creates = append(creates, loadgen.CreateRequest(keyPath(key), nil))
	}
	if err := loadgen.Execute(ctx, e.Addrs(0), loadgen.SourceOf(creates)); err != nil || duration == 0 {
		return err
	}
	if !runner.IsZooKeeper(e.target) {
		duration = min(duration, maxNativeWarmup)
	}
	_, err := e.write(ctx, loadgen.Measurement{Outstanding: maxOutstanding, Duration: duration}, e.Addrs(0), warmupSessions)
	return err
}

// measure performs one run. The seed determines the arrivals of the independent writes.
func (e *ensemble) measure(ctx context.Context, l Load, duration time.Duration, seed uint64) (Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, duration+runner.StartTimeout(len(e.Servers)))
	defer cancel()
	leader, err := e.Leader(ctx)
	if err != nil {
		return Sample{}, err
	}
	followersFirst := e.Addrs(leader + 1) // so that the outcome of the election does not decide the comparison
	lead := min(duration, maxLead)
	looping, independent := loadgen.NewLatencies(), loadgen.NewLatencies()
	var loopingErr, independentErr error
	var both sync.WaitGroup
	if l.Looping > 0 {
		m := loadgen.Measurement{Outstanding: 1, Warmup: lead, Duration: duration}
		both.Go(func() { looping, loopingErr = e.write(ctx, m, followersFirst, l.Looping) })
	}
	if l.Rate > 0 {
		m := loadgen.Measurement{Outstanding: maxOutstanding, Rate: l.Rate, Poisson: rand.New(rand.NewPCG(seed, 0)), Warmup: lead, Duration: duration}
		both.Go(func() { independent, independentErr = e.write(ctx, m, followersFirst, independentSessions) })
	}
	both.Wait()
	if err := errors.Join(loopingErr, independentErr); err != nil {
		return Sample{}, err
	}
	return newSample(looping, independent)
}

func newSample(looping, independent loadgen.Latencies) (Sample, error) {
	all := loadgen.NewLatencies()
	all.Merge(looping.Histogram)
	all.Merge(independent.Histogram)
	if all.TotalCount() == 0 {
		return Sample{}, errors.New("no write was measured: raise --seconds")
	}
	mean := func(l loadgen.Latencies) float64 { return report.Millis(time.Duration(l.Mean())) }
	return Sample{Writes: all.TotalCount(), Mean: mean(all), P99: all.PercentileMicros(99) / 1000,
		LoopingMean: mean(looping), IndependentMean: mean(independent)}, nil
}

// write lets some sessions set random keys.
func (e *ensemble) write(ctx context.Context, m loadgen.Measurement, addrs []string, sessions int) (loadgen.Latencies, error) {
	scripts := make([]loadgen.RequestSource, sessions)
	for i := range scripts {
		rng := rand.New(rand.NewPCG(uint64(i), 0))
		scripts[i] = func() wire.Request {
			return &wire.SetData{Path: keyPath(rng.IntN(keys)), Data: e.values.Next(rng), Version: -1}
		}
	}
	return m.Measure(ctx, sessionOptions, addrs, scripts, func() (time.Time, error) { return time.Now(), nil })
}
