package inplace

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/persistence"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/schema"
)

const discardAdvice = "To replace them by ZooKeeper's, as you must if the other machines do, add --accept-data-loss"

// checkIsWanted returns an error if the command may be repeated by mistake, so that Troupe has the newer tree.
func (p *offlinePlan) checkIsWanted() error {
	entries, err := os.ReadDir(p.present.StateDir())
	if isEmpty := errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0; isEmpty { // a failed import leaves the directory
		return nil
	}
	var imported wire.Zxid
	var hasWrites bool
	err = serviceuser.Of(p.present).Try(func() (err error) {
		imported = importer.RecordedZxid(p.present)
		if p.earlier == nil && imported == 0 {
			if isTrial, err := beganEmpty(p.present); isTrial || err != nil { // commit keeps those data aside
				return err
			}
		}
		hasWrites, err = mayHaveClientWrites(p.present, imported, p.files.ExportedZxid)
		return err
	})
	switch {
	case err != nil:
		return fmt.Errorf("cannot tell whether Troupe's data have writes that ZooKeeper lacks: %w. %s", err, discardAdvice)
	case hasWrites:
		if p.earlier == nil { // a rehearsal with a copy of the data looks like a migration by hand
			return fmt.Errorf("the data in %s come from an import or a restore, and have writes of clients that ZooKeeper lacks. "+
				"If they are from a trial, add --accept-data-loss, which keeps them aside. Otherwise this machine needs no migration", shown(dataDirs(p.present)))
		}
		return fmt.Errorf("this machine is already migrated, and Troupe's data in %s have writes of clients that ZooKeeper lacks. "+
			"To keep those data, stop ZooKeeper and start Troupe. %s", shown(dataDirs(p.present)), discardAdvice)
	case imported == 0, p.running != "", p.earlier != nil && p.earlier.Offline.IsIncomplete:
		return nil
	}
	if last, err := p.files.LastZxid(); err != nil || last > imported {
		return err
	}
	return errors.New("this machine is already migrated, and ZooKeeper has written nothing since, so Troupe's data are the newer ones. " + discardAdvice)
}

// beganEmpty reports whether a stopped server's tree descends from no import, no live migration and no restore.
func beganEmpty(c *config.Config) (_ bool, err error) {
	readOnly := unlocked.New().Options()
	dirs, err := persistence.InspectDataDirs(c.DataDir, c.DataLogDir, readOnly)
	if err != nil || !dirs.HasData || dirs.ImportedZxid != 0 {
		return false, err
	}
	log, err := persistence.OpenActiveLog(c.DataDir, c.DataLogDir, readOnly)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	return log.EpochHistory().Import().First == 0, nil
}

// mayHaveClientWrites reports whether a stopped server has logged a client's write, or trimmed its log, after its import and
// after the export that a rollback has given to ZooKeeper.
func mayHaveClientWrites(c *config.Config, imported, exported wire.Zxid) (found bool, err error) {
	readOnly := unlocked.New().Options()
	dirs, err := persistence.InspectDataDirs(c.DataDir, c.DataLogDir, readOnly)
	if err != nil || !dirs.HasData {
		return false, err
	}
	log, err := persistence.OpenActiveLog(c.DataDir, c.DataLogDir, readOnly)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	shared := max(imported, exported)
	if isRestored := dirs.ImportedZxid != imported; !isRestored { // a standalone server begins its log in a new epoch
		shared = max(shared, wire.MakeZxid(log.EpochHistory().Import().First, 0))
	}
	if log.TrimmedZxid() > shared {
		return true, nil
	}
	if log.LastZxid() <= shared {
		return false, nil
	}
	errFound := errors.New("found")
	err = log.Scan(shared+1, func(e schema.Entry) error {
		r, err := logreplay.DecodeRecord(e)
		if err == nil && r.IsClientWrite() {
			return errFound
		}
		return err
	})
	if errors.Is(err, errFound) {
		return true, nil
	}
	return false, err
}
