package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/telemetry/event"
	"troupe/cluster/membership"
	"troupe/cluster/restore"
	"troupe/persistence"
	"troupe/persistence/metadata"
)

// Command is one run of 'troupe ensemble recover'.
type Command struct {
	Config      *config.Config
	Copy, Again bool // see restore.Request
	// Confirm asks the operator, after the plan is printed. An error ends the command.
	Confirm   func() error
	Out, Errs io.Writer
	Result    Result
}

// Result is what a Command has done, for --json.
type Result struct {
	Changed          bool     `json:"changed"` // the server's data were replaced
	PreviousDataDirs []string `json:"previous_data_dirs,omitempty"`
}

// Recover makes the members of the configuration the membership of the server's data.
func (c *Command) Recover(ctx context.Context) error {
	return c.withDisk(func(d *disk) (string, error) {
		q := restore.Request{Self: c.Config.MyID, File: logreplay.ListedMembers(c.Config), Copy: c.Copy, Again: c.Again}
		switch q.Decide(d.Disk) {
		case restore.JoinEmpty:
			return c.prepareEmpty(q, d)
		case restore.AlreadyPending:
			return "The data are recovered for these voters already, so nothing was changed.\n" + nextSteps(q), nil
		case restore.AlreadyComplete:
			return alreadyComplete, nil
		}
		return c.recoverDisk(ctx, q, d)
	})
}

// prepareEmpty keeps a majority of empty servers from bootstrapping an empty ensemble while the disks are still on their way.
func (c *Command) prepareEmpty(q restore.Request, d *disk) (report string, err error) {
	report = fmt.Sprintf("%s has no data of Troupe to recover. If it should have, check that the disk is mounted.\n", c.Config.DataDir)
	if len(c.Config.OtherServers()) == 0 || c.Config.Gather.Enabled() {
		return report, nil
	}
	if err := d.setMustJoin(true); err != nil {
		return "", err
	}
	if d.Rules, err = metadata.QuorumRules(c.Config.DataDir, nil); err != nil {
		return "", err
	}
	if q.DiscardsRules(d.Disk) {
		if err := metadata.SetQuorumRules(c.Config.DataDir, nil, nil); err != nil {
			return "", err
		}
		report = "The voters that a former leader had stored here are discarded, so the server.N lines count.\n" + report
	}
	return report + "Otherwise start the server: it waits for those that have data, and copies theirs.\n", nil
}

func (c *Command) recoverDisk(ctx context.Context, q restore.Request, d *disk) (report string, err error) {
	if err := d.loadTree(); err != nil {
		return "", err
	}
	r := q.Record(d.Disk)
	err = c.checkConfig(q, d)
	if err == nil && !q.Copy {
		err = c.checkNoLeader(ctx, d, r.Origin())
	}
	if err == nil {
		printPlan(c.Out, q, d, r)
		err = c.Confirm()
	}
	if err != nil {
		return "", fmt.Errorf("%w. Nothing was changed", err)
	}
	previous, err := d.store(r)
	if err != nil {
		return "", err
	}
	c.Result = Result{Changed: true, PreviousDataDirs: previous}
	c.recordEvent(describeForHistory(q, d, r))
	return fmt.Sprintf("Recovered. The previous files are kept in %s.\n%s", strings.Join(previous, " and "), nextSteps(q)), nil
}

func (c *Command) checkConfig(q restore.Request, d *disk) error {
	switch originals := q.OriginalsInFile(d.Disk); {
	case c.Config.Gather.Enabled():
		return fmt.Errorf(needsServerLines, d.ServerID, strings.Join(membership.FormatLines(d.Members.Servers), ", "))
	case d.isUnservedImport:
		return errors.New("the data were copied from Apache ZooKeeper, and have no membership yet: see 'troupe help live-migration'")
	case len(c.Config.Follow) > 0:
		return errors.New("zoo.cfg still has the 'follow' setting of a finished migration: remove it")
	case q.Copy && len(originals) > 0:
		return fmt.Errorf("the copy would dial the original ensemble, at %s: give these servers the addresses of the copies. "+
			"On a separate network, where these addresses lead to the copies, leave out --copy", strings.Join(membership.FormatLines(originals), ", "))
	}
	return nil
}

// Undo puts back the data that the server had before a recovery, unless it has had a leader since.
func (c *Command) Undo() error {
	return c.withDisk(func(d *disk) (string, error) {
		switch {
		case d.LastZxid == 0 && !c.Config.Gather.Enabled():
			return "The server is empty, and does not wait for a recovery.\n", d.setMustJoin(false)
		case d.Recovery == nil:
			return "The data are not recovered, so there is nothing to undo.\n", nil
		case !d.Recovery.Pending:
			return "", errors.New("the recovered ensemble has elected a leader, and may have accepted writes, so the recovery cannot be undone. " +
				"To change the members, see 'troupe help membership'")
		}
		if err := d.putBack(); err != nil {
			return "", err
		}
		c.Result.Changed = true
		c.recordEvent("the recovery is undone")
		return "The server has its data from before the recovery. Undo it on the other servers too, and start them with their previous zoo.cfg.\n", nil
	})
}

func (c *Command) recordEvent(detail string) {
	if err := event.RecordOffline(c.Config.DataDir, event.DiskRecovered, detail); err != nil {
		fmt.Fprintln(c.Errs, "warning:", err)
	}
}

// withDisk calls change while no server can start, and prints its report.
func (c *Command) withDisk(change func(*disk) (report string, err error)) error {
	cfg := c.Config
	if err := datadir.Create(cfg); err != nil {
		return err
	}
	lock, err := datadir.LockDataDir(cfg.DataDir)
	if errors.Is(err, datadir.ErrAlreadyRunning) {
		return fmt.Errorf("%w (%s): stop it first. Nothing was changed", datadir.ErrAlreadyRunning, cfg.DataDir)
	}
	if err != nil {
		return err
	}
	var d *disk
	var report string
	if _, err = datadir.FinishRestoreActivation(cfg); err == nil { // an earlier run may have crashed
		err = datadir.RemoveStagedRestore(cfg)
	}
	if err == nil {
		d, err = readDisk(cfg)
	}
	if err == nil {
		report, err = change(d)
	}
	if errors.Is(err, persistence.ErrDamaged) {
		err = fmt.Errorf("%w. Run 'troupe repair' first, or move this server's data aside, so that it joins empty", err)
	}
	err = errors.Join(err, datadir.RemoveStagedRestore(cfg), datadir.ReturnToOwner(cfg), lock.Release())
	fmt.Fprint(c.Out, report) // last, since a closed pipe ends the process
	return err
}
