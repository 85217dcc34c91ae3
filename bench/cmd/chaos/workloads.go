package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/procedure"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/bench/cmd/chaos/internal/recipes"
	"troupe/bench/cmd/chaos/internal/stuck"
	"troupe/bench/internal/report"
)

// workloads is the chaos.Extension. Its fields are the tool's own flags.
type workloads struct {
	holders        int
	sessionTimeout time.Duration
	stuck          stuck.Settings
	manualProfile  bool
	previous       string
}

func (w *workloads) AddFlags(fs *pflag.FlagSet, o *chaos.Options) {
	fs.StringVar(&o.Workload, "workload", o.Workload, "requests, recipes or production")
	fs.IntVar(&w.holders, "holders", 3, "recipes: machines that compete for the lock")
	fs.DurationVar(&w.sessionTimeout, "session-timeout", 6*time.Second, "session timeout of the recipe commands, and of the lock holders on a stuck server")
	fs.StringSliceVar(&w.stuck.Words, "stuck", nil, "scenarios of the stuck and slow faults: "+strings.Join(stuck.Words, ", "))
	fs.StringSliceVar(&w.stuck.Actors, "stuck-actors", nil, "kinds of actors that stall-actor and slow-actor hit; all in turn if empty")
	fs.DurationVar(&w.stuck.MaxPause, "max-pause", 20*time.Second, "how long a stuck server may keep the others from taking writes")
	fs.BoolVar(&w.manualProfile, "manual-profile", false, "production: configure the servers as in 'troupe help production', instead of by the seed")
	fs.StringVar(&w.previous, "previous", "", "production: the previous release's binary, to roll back to and upgrade from")
}

func (*workloads) DefaultFaults(workload string) ([]chaos.Fault, error) {
	switch workload {
	case chaos.RequestsWorkload:
		return chaos.Defaults().Faults, nil
	case recipes.Name:
		return recipes.DefaultFaults, nil
	case production.Name:
		return chaos.AllFaultNames(workload), nil
	}
	return nil, fmt.Errorf("workload %q: want requests, recipes or production", workload)
}

func (*workloads) Checks() []chaos.CheckGroup {
	return []chaos.CheckGroup{
		{Title: "further checks of the stuck and slow faults", Checks: stuck.Checks},
		{Title: "checks of --workload recipes", Checks: recipes.Checks},
		{Title: "further checks of --workload production", Checks: production.Checks},
	}
}

func (w *workloads) NewRunner(o *chaos.Options, isSet func(flag string) bool) (_ chaos.Runner, err error) {
	r := runner{settings: production.Options{
		Options:       o,
		Recipes:       recipes.Settings{Holders: w.holders, SessionTimeout: w.sessionTimeout, MaxHold: 200 * time.Millisecond},
		Stuck:         w.stuck,
		ManualProfile: w.manualProfile,
	}}
	r.settings.Stuck.SessionTimeout = w.sessionTimeout
	if w.previous != "" {
		r.settings.PreviousBinary, err = filepath.Abs(w.previous)
	}
	o.Logs = []string{operator.CommandLog, operator.BackupLog}
	if o.Workload == production.Name {
		o.EndsByClock = true
		r.settings.DrawProfile(isSet)
	}
	return r, err
}

// runner is the chaos.Runner of all three workloads.
type runner struct {
	settings production.Options // that workload combines the others, so these have their settings too
}

func (r runner) production(o *chaos.Options) production.Options {
	r.settings.Options = o
	return r.settings
}

func (r runner) CheckOptions(o *chaos.Options) error {
	wrong := report.OptionErrors{r.settings.Stuck.Check(o.Observers)}
	if r.settings.Recipes.SessionTimeout <= 0 {
		wrong = append(wrong, errors.New("--session-timeout must be positive"))
	}
	if o.Workload != chaos.RequestsWorkload {
		wrong.CheckRange("holders", r.settings.Recipes.Holders, 2, 100)
	}
	if o.Workload == production.Name {
		wrong = append(wrong, r.production(o).Check())
	}
	if _, err := os.Stat(o.Binary); err != nil {
		wrong = append(wrong, fmt.Errorf("--binary: %w; build it with 'go build ./cmd/troupe'", err))
	}
	return errors.Join(wrong...)
}

func (r runner) CheckFault(o *chaos.Options, f chaos.Fault) error {
	if err := stuck.CheckFault(o, f); err != nil || o.Workload != production.Name {
		return err
	}
	return r.production(o).CheckFault(f)
}

func (r runner) CheckMachine(o *chaos.Options, f chaos.Fault) error {
	return errors.Join(stuck.CheckMachine(o, f), r.production(o).CheckPrevious(f))
}

func (r runner) Run(ctx context.Context, o chaos.Options) (result chaos.RunReport, err error) {
	switch o.Workload {
	case recipes.Name:
		return recipes.Run(ctx, o, r.settings.Recipes)
	case production.Name:
		return production.Perform(ctx, r.production(&o), procedure.Perform)
	}
	err = stuck.NewRunner(&o, r.settings.Stuck).WithVolumes(func() (err error) {
		result, err = chaos.Run(ctx, o)
		return err
	})
	return result, err
}
