package servercmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/members"
	"troupe/actors/ensemble/repair"
	"troupe/cluster/health"
	"troupe/cluster/sequence"
	"troupe/persistence"
	"troupe/wire/peermsg"
)

const (
	// startBytes is the disk space that a starting server needs in addition to what recovery writes: for the pid file,
	// the watermark and the first WAL records.
	startBytes = 12 << 10
	// lowDiskBytes is the free space below which a server can't begin another log segment and write a checkpoint.
	lowDiskBytes = 64 << 20
)

// checkData runs the server's startup recovery on a read-only view of the data files.
func (r *checkReport) checkData(cfg *config.Config, full bool) error {
	v, err := logreplay.Verify(cfg, full)
	r.checkAdminAccess(cfg, v)
	if err != nil {
		if refused := repair.CheckRepairable(cfg, err, time.Now()); refused != nil {
			return refused
		}
		r.Outcome, r.Damage = wouldRepair, repair.DescribeDamage(err)
		fmt.Fprintf(r.errs, "warning: %s\n", r.Damage)
		return r.checkSpace(cfg, map[string]int64{cfg.DataDir: v.DataBytes, cfg.DataLogDir: v.LogBytes})
	}
	r.NotVerified = append(r.NotVerified, v.NotVerified...)
	if v.LatentCorruption != nil {
		r.Damage = repair.DescribeDamage(v.LatentCorruption)
		fmt.Fprintf(r.errs,
			"warning: %s. The server does not read that file at startup, but its background scrub will find the damage; "+
				"to repair it now, stop the server and run '%s'\n", r.Damage, repair.RepairCommand(cfg))
	}
	if v.IncompleteCopyZxid != 0 {
		fmt.Fprintf(r.errs, "warning: the data files were copied from a running server: they end at zxid %v, and the original had reached %v\n",
			v.LastZxid, v.IncompleteCopyZxid)
	}
	if held, _ := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, persistence.Options{}); held.HasData { // Verify has reported an error
		if err := importer.CheckHasExport(cfg, persistence.Options{}, v.LastZxid); err != nil {
			return err
		}
	}
	r.checkKeptCopies(cfg)
	warnOfExhaustedCounters(v.HighCounters, r.errs)
	if err := logreplay.CheckStandaloneData(cfg); err != nil {
		return err
	}
	if cfg.Ensemble() {
		r.checkMembershipSource(cfg, v)
		r.checkFirstElection(cfg, v)
	}
	if err := checkCopied(cfg, r.errs); err != nil {
		return err
	}
	if len(cfg.Follow) > 0 && cfg.Secure.TLSEnabled() {
		fmt.Fprintf(r.out, "%s.\n", apache.X509Advice)
	}
	return r.checkSpace(cfg, map[string]int64{cfg.DataDir: v.DataBytes, cfg.DataLogDir: v.LogBytes})
}

// checkKeptCopies names the copies of replaced data for which the ensemble's health is degraded.
func (r *checkReport) checkKeptCopies(cfg *config.Config) {
	notes, _ := persistence.KeptCopies(cfg.DataDir, nil) // a server starts without them
	for _, note := range notes {
		if open := health.CopiesToWarnOf([]peermsg.KeptCopy{note.KeptCopy}); len(open) > 0 && health.MayHoldLostWrites(open[0]) {
			fmt.Fprintf(r.errs, "warning: %s may have writes that the ensemble lacks, so the health is degraded until you delete it, "+
				"or run 'troupe ensemble acknowledge'\n", note.Directory)
		}
	}
}

// warnOfExhaustedCounters names the znodes under which a server refuses sequential creates.
func warnOfExhaustedCounters(counters []sequence.Counter, errs io.Writer) {
	slices.SortFunc(counters, func(a, b sequence.Counter) int { return strings.Compare(a.Path, b.Path) })
	for _, c := range counters {
		if c.IsExhausted() {
			fmt.Fprintf(errs, "warning: the sequence counter of %q is used up, so sequential creates under it are refused: "+
				"stop its clients, delete the znode, and create it again\n", c.Path)
		}
	}
}

// checkMembershipSource says where the membership comes from, and warns of edits that miss their aim.
func (r *checkReport) checkMembershipSource(cfg *config.Config, data logreplay.VerifyResult) {
	found, err := members.CheckSource(cfg, data)
	if err != nil { // a server starts all the same
		fmt.Fprintf(r.errs, "warning: cannot compare the membership with that of the last start: %v\n", err)
	}
	for _, warning := range found.Warnings {
		fmt.Fprintf(r.errs, "warning: %s\n", cfg.WithFileKeyNames(warning))
	}
	r.MembershipSource = found.Source
	if found.Source == "" {
		r.NotVerified = append(r.NotVerified, "the source of the membership")
		return
	}
	note := "The membership is " + found.Source.Describe() + "."
	if found.InEffect != "" {
		note += " It has the " + found.InEffect + "."
	}
	fmt.Fprintln(r.out, cfg.WithFileKeyNames(note))
}

// checkWritable returns an error if this user may not write an existing file or directory that every start writes, as
// after a start by root. Recovery on a read-only view cannot notice that. The callback is access(2).
func checkWritable(cfg *config.Config, access func(path string, mode uint32) error) error {
	paths := []string{datadir.PidFilePath(cfg.DataDir)}
	if d, err := persistence.LocateActiveDirs(cfg.DataDir, cfg.DataLogDir, persistence.Options{}); err == nil { // checkData reports the error
		paths = append(paths, d.Log, filepath.Join(d.Log, "LOCK"), d.Snapshot, filepath.Join(d.Snapshot, "LOCK"))
	}
	if cfg.ForceSync {
		paths = append(paths, filepath.Join(cfg.LogDir(), "high-watermark"))
	}
	for _, path := range paths {
		if err := access(path, unix.W_OK); errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.EROFS) {
			return &fs.PathError{Op: "write to", Path: path, Err: err}
		}
	}
	return nil
}

// checkSpace checks that each data directory has enough free space for a start. The map argument has the bytes that the
// simulated recovery wrote to each directory.
func (r *checkReport) checkSpace(cfg *config.Config, written map[string]int64) error {
	return datadir.ForEachDir(cfg, func(key, dir string) error {
		free, err := persistence.FreeBytes(dir)
		need := written[dir] + startBytes
		expendable := persistence.QuarantinedBytes(dir)
		if dir == cfg.DataDir {
			expendable += persistence.KeptCheckpointBytes(cfg.DataDir, cfg.DataLogDir)
		}
		canStart := free+expendable >= need
		switch {
		case err != nil:
			return fmt.Errorf("%s=%s: %w", key, dir, err)
		case persistence.IsOutOfInodes(dir):
			problem := fmt.Errorf("%s=%s: the file system has no free inodes, so the server cannot create files; "+
				"delete other files on it, or enlarge the volume ('df -i' shows the inodes)", key, dir)
			if !canStart {
				return problem
			}
			fmt.Fprintln(r.errs, "warning:", problem)
		case !canStart:
			return fmt.Errorf("%s=%s: no space is left for the server to start: %d KiB are free, and about %d KiB are needed; "+
				"free some space, or enlarge the volume", key, dir, free>>10, need>>10)
		case free < lowDiskBytes:
			fmt.Fprintf(r.errs, "warning: %s=%s: only %d KiB are free, and a server exits when the disk is full\n", key, dir, free>>10)
		}
		return nil
	})
}
