package stuck

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/volume"
	"troupe/bench/servers"
	"troupe/bench/tests/library"
)

// Settings are the flags of the stuck faults.
type Settings struct {
	Words          []string      // narrow the draw of a Scenario
	Actors         []string      // the kinds of actors that StallActor and SlowActor hit; all if empty
	MaxPause       time.Duration // how long a stuck server may keep the others from taking writes
	SessionTimeout time.Duration // of the lock holders on the stuck server
}

// Runner runs the stuck faults of one run, and has what they share.
type Runner struct {
	*chaos.Options
	Settings
	volumes   map[string]*volume.Volume // by the directory of a server
	output    servers.Output            // of the servers that start from now on
	lockKinds []library.Kind            // the libraries that this machine has; nil before the first stuck fault
}

// NewRunner sets the hooks with which the run of the options can have stuck faults.
func NewRunner(o *chaos.Options, settings Settings) *Runner {
	r := &Runner{Options: o, Settings: settings, volumes: make(map[string]*volume.Volume)}
	o.ServerOutput = func() servers.Output { return r.output }
	o.RunRegisteredStep = r.runBesideRequests
	return r
}

// WithVolumes calls run, which starts and kills the ensemble, between mounting and unmounting the volumes.
func (r *Runner) WithVolumes(run func() error) (err error) {
	defer func() {
		for _, v := range r.volumes {
			err = errors.Join(err, v.Close())
		}
	}()
	if err := r.MountVolumes(r.EnsembleDir()); err != nil {
		return err
	}
	return run()
}

// MountVolumes puts the directories of an ensemble's servers on file systems of their own, if the run hangs disks.
func (r *Runner) MountVolumes(ensembleDir string) error {
	if !slices.Contains(r.Faults, HangDisk) {
		return nil
	}
	for i := range r.Voters + r.Observers {
		dir := filepath.Join(ensembleDir, fmt.Sprint("server.", i+1))
		v, err := volume.Mount(dir)
		if err != nil {
			return err
		}
		r.volumes[dir] = v
	}
	return nil
}

func (r *Runner) runBesideRequests(ctx context.Context, run chaos.LoadedEnsemble, planned chaos.FaultStep) (chaos.FaultEvent, error) {
	scenario := r.DrawScenario(planned, run.Events)
	run.Load.SetPaused(!scenario.Busy)
	defer run.Load.SetPaused(false)
	libraries := library.Options{Servers: run.Ensemble.Addrs(0), User: operator.AppUser, Password: operator.AppPassword}
	return r.RunStep(ctx, run.Ensemble, run.Load.StartTime, run.Damaged, planned, scenario, libraries)
}
