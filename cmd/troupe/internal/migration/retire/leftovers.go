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
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/actors/state"
	"troupe/actors/sys/coalesce"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/zkpackage"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

// The server's user may be unable to ask systemd, or to look into ZooKeeper's directories. So these checks read only files,
// and report only what they can see.

const (
	leftoverInterval = 3 * time.Second
	// idleLeftoverInterval is for a machine without a trace of ZooKeeper.
	idleLeftoverInterval = time.Minute
)

// WatchLeftovers keeps a server's report of what ties its machine to ZooKeeper current, until ctx ends.
func WatchLeftovers(ctx context.Context, c *config.Config, hasOwnLeader func() bool, report *state.Leftovers) {
	var hadOwnLeader, isMigrated bool
	var askedAt time.Time
	askIfMigrated := func() bool { // only a member can have ZooKeeper's data without a record
		if !isMigrated && c.Ensemble() && time.Since(askedAt) > idleLeftoverInterval {
			askedAt = time.Now()
			isMigrated = inplace.CheckHasMigrated(ctx, c) == nil
		}
		return isMigrated
	}
	for {
		packages := zkpackage.Installed()
		warnings := packages.Warnings(c)
		summary := peermsg.Leftovers{NeedsPackage: len(warnings) > 0}
		hadOwnLeader = hadOwnLeader || hasOwnLeader() // until then, a live migration needs ZooKeeper
		if hadOwnLeader {
			if causes := findUnretired(c, os.Getpid(), askIfMigrated); len(causes) > 0 {
				summary.IsUnretired = true
				warnings = append(warnings, describeUnretired(c, causes))
			}
		}
		report.SetOwn(summary, warnings)
		interval := idleLeftoverInterval
		if !hadOwnLeader || len(packages) > 0 || hasRecordOfMigration(c) {
			interval = leftoverInterval
		}
		if ctxtime.Sleep(ctx, coalesce.Next(interval)) != nil {
			return
		}
	}
}

// Unretired returns a warning if the ZooKeeper that a running server has replaced could start again, and otherwise "". It is
// for commands, and not for that server.
func Unretired(ctx context.Context, c *config.Config) string {
	pid, _, _ := daemon.LockHolderIgnoringKilled(c.DataDir) // only to recognize a unit that now runs Troupe
	causes := findUnretired(c, pid, func() bool { return inplace.CheckHasMigrated(ctx, c) == nil })
	if len(causes) == 0 {
		return ""
	}
	return describeUnretired(c, causes)
}

// CompleteReport adds to the local server's health report what only root can see in ZooKeeper's directories.
func CompleteReport(ctx context.Context, c *config.Config, r *health.Report) {
	if err := CheckOneTree(ctx, c); errors.Is(err, inplace.ErrDiverged) {
		r.Warnings = append(r.Warnings, err.Error())
	}
	isKnown := slices.ContainsFunc(r.Warnings, func(w string) bool { return strings.HasPrefix(w, unretiredSubject(c)) })
	if isKnown || os.Geteuid() != 0 || r.LeaderID == wire.Nobody || !IsFinished(c) && !inplace.HasRecord(c.File) {
		return
	}
	if warning := Unretired(ctx, c); warning != "" {
		r.Warnings = append(r.Warnings, warning)
	}
}

func unretiredSubject(c *config.Config) string {
	if !c.Ensemble() {
		return "ZooKeeper is not retired on this server's machine"
	}
	return health.UnretiredOn(c.MyID)
}

func describeUnretired(c *config.Config, causes []leftover) string {
	var texts []string
	risk := ": if it is installed there, it could"
	for _, cause := range causes {
		texts = append(texts, cause.text)
		if cause.isUnit {
			risk = ", and could"
		}
	}
	return fmt.Sprintf("%s%s serve an old or empty tree after the next boot (%s): run 'troupe takeover%s --finish' there, "+
		"and remove ZooKeeper from any configuration management", unretiredSubject(c), risk, strings.Join(texts, "; "), output.ConfigArgument(c.File))
}

func hasRecordOfMigration(c *config.Config) bool {
	return IsFinished(c) || inplace.HasRecord(c.File) || slices.ContainsFunc(ownDirs(c), importer.HasRecord)
}

// hasTransactionLog tells ZooKeeper's own files from an export or a downloaded snapshot, which no ZooKeeper has used.
func hasTransactionLog(dir string) bool {
	files, _ := os.ReadDir(filepath.Join(dir, versionDir)) // none in a plain file
	return slices.ContainsFunc(files, func(f os.DirEntry) bool { return strings.HasPrefix(f.Name(), "log.") })
}

// leftover is something that Finish would have to change.
type leftover struct {
	text   string
	isUnit bool // so ZooKeeper is known to be installed
}

// findUnretired returns what Finish would have to change. troupe is the server's process. isMigrated is asked only on a
// machine without a record of the migration, such as one that was rebuilt from an image with ZooKeeper.
func findUnretired(c *config.Config, troupe int, isMigrated func() bool) (causes []leftover) {
	r, _ := loadRecord(c.File)                   // Finish reports a damaged record
	prepared, _ := inplace.PredecessorOf(c.File) // likewise
	units := slices.DeleteFunc(readUnitFiles(recordedUnits(r, prepared)), func(u unit) bool { return u.holds(troupe) })
	found := findReplaced(c, r, prepared, units)
	if len(found.units) > 0 && !hasRecordOfMigration(c) && !isMigrated() {
		found = replaced{}
	}
	for _, dir := range ownDirs(c) {
		wasRetired := exists(filepath.Join(dir, versionDir+asideSuffix))
		wasImported := importer.HasRecord(dir) && hasTransactionLog(dir) && !imageconfig.InImage() // the image has replaced ZooKeeper's
		if (wasRetired || wasImported) && !hasOnlyACopy(c, prepared) {
			found.dirs = withDirs(found.dirs, dir)
		}
	}
	for _, u := range found.units {
		if canStart(u.name()) {
			causes = append(causes, leftover{text: u.name() + " is not masked", isUnit: true})
		}
	}
	for _, dir := range found.dirs {
		path := filepath.Join(dir, versionDir)
		switch info, err := os.Stat(path); {
		case err == nil && info.IsDir():
			causes = append(causes, leftover{text: path + " is a directory"})
		case errors.Is(err, fs.ErrPermission) && prepared.Original != nil && !hasDir(r.Dirs, dir):
			causes = append(causes, leftover{text: path + " has not been disabled"})
		}
	}
	return causes
}
