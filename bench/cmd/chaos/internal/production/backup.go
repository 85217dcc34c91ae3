package production

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/wire"
)

// BackupRetention is short, so that the backup is pruned many times, and stays small.
const BackupRetention = 5 * time.Minute

func (d *Deployment) BackupDir() string { return d.sharedFile("backup") }

// StartBackup starts the continuous backup on the first machine.
func (r *Run) StartBackup() error {
	log, err := operator.OpenLog(r.Options.Dir, operator.BackupLog)
	if err != nil {
		return err
	}
	r.backup, err = r.spawn(0, log, log, "backup", "zoo.cfg", "--to", r.BackupDir(), "--every", "2s", "--keep", BackupRetention.String())
	return errors.Join(err, log.Close())
}

// StopBackup kills the continuous backup, which must leave its files intact.
func (r *Run) StopBackup() error {
	if r.backup == nil {
		return nil
	}
	err := r.backup.Kill()
	r.backup = nil
	return err
}

// backupRange is a restorable range in the output of "troupe backup list --json".
type backupRange struct {
	From, To struct{ Zxid hexZxid }
	Timeline int
}

type hexZxid wire.Zxid

// UnmarshalText implements encoding.TextUnmarshaler.
func (z *hexZxid) UnmarshalText(text []byte) error {
	n, err := strconv.ParseInt(string(text), 0, 64)
	*z = hexZxid(n)
	return err
}

func (b backupRange) Contains(zxid wire.Zxid) bool {
	return b.From.Zxid <= hexZxid(zxid) && hexZxid(zxid) <= b.To.Zxid
}

// AwaitBackup waits until the backup has a write that is acknowledged from now on, and returns the range with that write.
// Earlier writes may be in a gap, because faults take logs away.
func (r *Run) AwaitBackup(ctx context.Context) (current backupRange, err error) {
	began := time.Now()
	err = r.Eventually(ctx, func(ctx context.Context) error {
		var listed struct{ Ranges []backupRange }
		if err := r.Query(ctx, &listed, 0, "backup", "list", r.BackupDir()); err != nil {
			return err
		}
		writes := r.Ledger.Since(began)
		for _, current = range slices.Backward(listed.Ranges) {
			if slices.ContainsFunc(writes, func(p LedgerPoint) bool { return current.Contains(p.Zxid) }) {
				return nil
			}
		}
		return fmt.Errorf("it has the ranges %x, and the ensemble is at zxid %v", listed.Ranges, r.Ledger.Latest().Zxid)
	})
	if err != nil {
		return current, Violated(CheckBackup, "the continuous backup does not catch up: %v", err)
	}
	return current, nil
}

// LatestRange returns the last range of the newest timeline.
func (r *Run) LatestRange(ctx context.Context) (backupRange, error) {
	var listed struct{ Ranges []backupRange }
	if err := r.Query(ctx, &listed, 0, "backup", "list", r.BackupDir()); err != nil {
		return backupRange{}, err
	}
	if len(listed.Ranges) == 0 {
		return backupRange{}, Violated(CheckBackup, "the backup has no restorable range")
	}
	return listed.Ranges[len(listed.Ranges)-1], nil
}
