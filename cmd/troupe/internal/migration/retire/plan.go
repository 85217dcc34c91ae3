package retire

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/zkprocess"
)

// plan has what Finish will do.
type plan struct {
	config    *config.Config
	prepared  inplace.Predecessor // zero without a record of the migration
	record    record
	units     []unit
	dirs      []string           // all that get disabled
	processes []zkprocess.Server // those that the units run
}

// newPlan finds the ZooKeeper that a server has replaced, and changes nothing. It includes what an earlier run has recorded.
func newPlan(ctx context.Context, c *config.Config) (p *plan, err error) {
	p = &plan{config: c}
	if p.record, err = loadRecord(c.File); err != nil {
		return nil, err
	}
	if p.prepared, err = inplace.PredecessorOf(c.File); err != nil {
		return nil, err
	}
	units, err := listUnits(ctx, recordedUnits(p.record, p.prepared))
	if err != nil {
		return nil, err
	}
	troupe, _, err := daemon.LockHolderIgnoringKilled(c.DataDir)
	if err != nil {
		return nil, err
	}
	units = slices.DeleteFunc(units, func(u unit) bool { return u.holds(troupe) }) // the operator may have reused ZooKeeper's unit
	p.dirs = p.record.oldDirs(c)
	running := zkprocess.Servers()
	if err := p.addRunning(running, units); err != nil {
		return nil, err
	}
	stopped := slices.DeleteFunc(slices.Clone(units), func(u unit) bool {
		return slices.ContainsFunc(running, func(s zkprocess.Server) bool { return u.holds(s.PID) })
	})
	found := findReplaced(c, p.record, p.prepared, stopped)
	p.units = append(p.units, found.units...)
	p.dirs = withDirs(p.dirs, found.dirs...)
	if err := p.checkPrepared(ctx); err != nil {
		return nil, err
	}
	if err := p.checkUnits(units); err != nil {
		return nil, err
	}
	return p, p.completeRecord()
}

// addRunning adds the ZooKeeper processes that the server has replaced. Finish ends no process itself, because whatever has
// started it may start it again.
func (p *plan) addRunning(running []zkprocess.Server, units []unit) error {
	for _, s := range running {
		in, _ := readInstallation(s.ConfigPath, s.WorkingDir) // without its settings, only its path can match
		isRecorded := slices.ContainsFunc(in.dirs, func(dir string) bool {
			return hasDir(p.record.Dirs, dir) || p.prepared.Original != nil && hasDir(p.prepared.Original.Dirs, dir)
		})
		i := slices.IndexFunc(units, func(u unit) bool { return u.runs(s) })
		// After a migration with a copy of its data, a unit may keep restarting a ZooKeeper that finds its port taken.
		awaitsPort := i >= 0 && in.competesWith(p.config) &&
			!slices.ContainsFunc(in.clientPorts, func(b config.Binding) bool { return ports.IsListening(s.PID, b.Port) })
		if !isRecorded && !awaitsPort && !in.isReplacedBy(p.config, p.prepared.Config) {
			continue
		}
		switch {
		case i >= 0:
			p.processes = append(p.processes, s)
			p.units = append(p.units, units[i])
		case slices.ContainsFunc(zkprocess.Servers(), func(now zkprocess.Server) bool { return now.PID == s.PID }): // it may just have exited
			return fmt.Errorf("ZooKeeper runs as process %d, and has no systemd unit of its own: %s", s.PID, stopByHand)
		}
		p.dirs = withDirs(p.dirs, in.absoluteDirs()...)
	}
	return nil
}

const stopByHand = "stop ZooKeeper, make sure that nothing starts it again, and repeat this command"

// checkPrepared returns an error if the ZooKeeper of a live migration is out of reach.
func (p *plan) checkPrepared(ctx context.Context) error {
	if !p.prepared.IsLive() || len(p.processes) > 0 {
		return nil
	}
	if old := p.prepared.Preparation; identify(ctx, p.config, old.ClosedAddress(), old.ClosedIsTLS) == servingZooKeeper {
		return fmt.Errorf("ZooKeeper answers at %s, but its process is not visible: %s", old.ClosedAddress(), stopByHand)
	}
	in, err := readInstallation(p.prepared.Config, "")
	switch {
	case errors.Is(err, fs.ErrNotExist): // ZooKeeper has been uninstalled
	case err != nil:
		return err
	case len(p.dirs) == 0 && slices.ContainsFunc(in.dirs, func(dir string) bool { return !filepath.IsAbs(dir) }):
		return fmt.Errorf("cannot find ZooKeeper's data, because %s has a relative dataDir or dataLogDir: make it absolute", in.configPath)
	}
	return nil
}

// checkUnits returns an error if masking a unit would fail, or would take another service down.
func (p *plan) checkUnits(all []unit) error {
	for _, u := range p.units {
		others := slices.DeleteFunc(u.dependents(all), func(name string) bool {
			return slices.ContainsFunc(p.units, func(u unit) bool { return u.name() == name })
		})
		switch {
		case os.Geteuid() != 0:
			return fmt.Errorf("only root can mask %s: run this command as root", u.name())
		case len(others) > 0 && !isMasked(u.name()):
			return fmt.Errorf("systemd would stop %s together with ZooKeeper, or could not start it again: first remove %s from that unit, "+
				"with 'systemctl edit --full %s'", strings.Join(others, " and "), u.name(), others[0])
		}
	}
	return nil
}

func (p *plan) completeRecord() error {
	r, c := &p.record, p.config
	for _, u := range p.units {
		if !isMasked(u.name()) && !slices.Contains(r.Units, u.name()) {
			r.Units = append(r.Units, u.name())
		}
	}
	r.Dirs = foreignDirs(c, p.dirs)
	if c.File == "" {
		return nil
	}
	content, err := os.ReadFile(c.File)
	if follow, found := findFollow(string(content)); found {
		r.Follow = follow.Value
		r.FollowLine = follow.Line
	}
	return err
}
