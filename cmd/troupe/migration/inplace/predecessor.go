package inplace

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/importer"
	"troupe/cmd/troupe/cmdutil/serviceuser"
	"troupe/cmd/troupe/migration/zkprocess"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// Predecessor is the ZooKeeper server that a machine was prepared from.
type Predecessor struct {
	Config      string // its zoo.cfg; "" if the machine is not prepared
	Unit        string // its systemd service, without the suffix; "" if it is not known
	Preparation apache.Preparation
	Original    *Original // nil unless the migration is offline
}

// IsLive reports whether the machine was prepared for a live migration.
func (p Predecessor) IsLive() bool { return p.Config != "" && p.Original == nil }

// PredecessorOf returns what has been recorded for Troupe's zoo.cfg.
func PredecessorOf(configPath string) (Predecessor, error) {
	if configPath == "" {
		return Predecessor{}, nil
	}
	r, err := loadRecord(configPath)
	if r == nil {
		return Predecessor{}, err
	}
	p := Predecessor{Config: r.OldConfig, Unit: r.OldUnit, Preparation: r.Preparation}
	if r.Offline != nil {
		p.Original = &r.Offline.Original
	}
	return p, nil
}

// RecordPredecessor records which ZooKeeper a server has replaced, after an offline migration by hand. It changes nothing else.
func RecordPredecessor(ctx context.Context, o Options, service Service, out io.Writer) error {
	r, c, err := recordOfManualCopy(o, service)
	if err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	r.printPredecessor(out)
	if err := r.Offline.CheckNoLaterWrites(ctx, c.File); err != nil {
		fmt.Fprintf(out, "Warning: %v.\n", err)
	}
	if o.DryRun {
		fmt.Fprintln(out, "Nothing has changed.")
		return nil
	}
	if err := r.save(c.File, access{uid: -1, gid: -1, mode: 0o644}); err != nil {
		return err
	}
	fmt.Fprintf(out, "Recorded. Next, even if you have run it before: %s\n", r.commands(c.File).retireOld)
	return nil
}

func recordOfManualCopy(o Options, service Service) (*record, *config.Config, error) {
	oldPath, path, earlier, err := o.resolve()
	if err != nil {
		return nil, nil, err
	}
	if earlier != nil && (earlier.Offline == nil || !earlier.Offline.IsManual) {
		return nil, nil, fmt.Errorf("%s already records that this server replaces the ZooKeeper of %s", apache.PreparationFile(path), earlier.OldConfig)
	}
	old, err := readStoppedServer(oldPath, service)
	if err != nil {
		return nil, nil, err
	}
	c, err := config.LoadPartial(path)
	if err != nil {
		return nil, nil, err
	}
	c.File = path
	original := old.original()
	switch {
	case slices.ContainsFunc(original.Dirs, func(dir string) bool { return zkprocess.IsSameFile(dir, c.DataDir) }):
		return nil, nil, errors.New("this server runs in ZooKeeper's own directory, so it needs no record")
	case c.Ensemble() && len(old.members) > 1 && old.id != c.MyID:
		return nil, nil, fmt.Errorf("the ZooKeeper of %s has the id %d, but this server has %d", oldPath, old.id, c.MyID)
	}
	if original.Zxid, err = copiedZxid(&c); err != nil {
		return nil, nil, err
	}
	if original.Zxid == 0 {
		return nil, nil, fmt.Errorf("%s has no copy of ZooKeeper's files, and no record of their import: to migrate, use --offline", c.DataDir)
	}
	return &record{OldConfig: oldPath, OldUnit: service.Unit, DataDir: c.DataDir, DataLogDir: filepath.Dir(c.LogDir()),
		Offline: &offline{Original: original, IsManual: true}}, &c, nil
}

// copiedZxid returns where a copy that was made by hand ends, or 0.
func copiedZxid(c *config.Config) (last wire.Zxid, err error) {
	err = serviceuser.Of(c).Try(func() error {
		if last = importer.RecordedZxid(c); last != 0 {
			return nil
		}
		files, err := zookeeper.FindFiles(c.DataDir, c.DataLogDir)
		if files != nil && err == nil {
			last, err = files.EndZxid()
		}
		return err
	})
	return last, err
}

func (r *record) printPredecessor(out io.Writer) {
	unit := "No systemd unit of it was found"
	if r.OldUnit != "" {
		unit = "Its unit is " + r.OldUnit + ".service"
	}
	fmt.Fprintf(out, "The ZooKeeper of %s has its data in %s. %s.\n", shown(r.OldConfig), shown(r.Offline.Dirs...), unit)
}
