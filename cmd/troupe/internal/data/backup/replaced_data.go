package backup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// HasServerFiles reports whether a directory directly holds a server's state or WAL. These normally lie in the
// subdirectory troupe of a dataDir or dataLogDir, but users may name that subdirectory, or one that a restore has moved
// aside.
func HasServerFiles(dir string) bool { return hasFiles(dir, "state") || hasFiles(dir, "log") }

// HasPartOfServerFiles reports whether a directory is only the dataDir or only the dataLogDir of a server that has both.
func HasPartOfServerFiles(dir string) bool {
	files := filepath.Join(dir, metadata.DirName)
	return hasFiles(files, "state") != hasFiles(files, "log")
}

// hasFiles reports whether a directory directly holds a server's files of a kind, "state" or "log".
func hasFiles(dir, kind string) bool {
	if _, err := os.Stat(filepath.Join(dir, "troupe")); err == nil {
		return false
	}
	there, err := os.ReadDir(dir)
	return err == nil && slices.ContainsFunc(there, func(e os.DirEntry) bool { return e.IsDir() && strings.HasPrefix(e.Name()+".", kind+".") })
}

// InDataLogDir returns where a server keeps the log that belongs to a directory such as troupe.before-<time> in its dataDir.
func InDataLogDir(cfg *config.Config, dir string) string {
	return filepath.Join(cfg.DataLogDir, filepath.Base(filepath.Clean(dir)))
}

// ErrPartialData means that only one of a server's dataDir and dataLogDir was named.
var ErrPartialData = errors.New("is an incomplete copy of a server's data")

// SymlinkDataDirs creates a temporary dataDir and dataLogDir whose symlinks point to a server's state and WAL directories,
// so that data moved aside by a restore can be opened. The directories may be given in any order; see HasServerFiles.
// The caller must remove the returned parent directory.
func SymlinkDataDirs(dirs ...string) (parent, dataDir, dataLogDir string, err error) {
	if note, _ := metadata.ReadCopyNote(dirs[0]); note != nil && note.LogDirectory != "" { // otherwise the caller has to name both
		dirs = append(slices.Clip(dirs), note.LogDirectory)
	}
	parent, err = os.MkdirTemp("", "troupe-data-")
	if err != nil {
		return "", "", "", err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(parent))
		}
	}()
	for _, kind := range []string{"state", "log"} {
		i := slices.IndexFunc(dirs, func(dir string) bool { return hasFiles(dir, kind) })
		if i < 0 {
			return "", "", "", fmt.Errorf("%s %w: the server has split the data between dataDir and dataLogDir. "+
				"Each has a directory of this name: pass the other directory with a second --data", dirs[0], ErrPartialData)
		}
		dir, err := filepath.Abs(dirs[i])
		if err == nil {
			err = os.Mkdir(filepath.Join(parent, kind), 0o700)
		}
		if err == nil {
			err = os.Symlink(dir, filepath.Join(parent, kind, "troupe"))
		}
		if err != nil {
			return "", "", "", err
		}
	}
	return parent, filepath.Join(parent, "state"), filepath.Join(parent, "log"), nil
}

// quarantinedData is a server's data that a restore has moved aside.
type quarantinedData struct {
	*importer.RestoredTree
	lastWriteAt time.Time  // time of the last write
	epoch       wire.Epoch // the highest epoch that the server had taken part in
	point       peermsg.RestorePoint
	identity    metadata.Membership
	lineage     []string // see lineageOf
}

// readQuarantined reads the data that an earlier restore has moved aside to dir, up to the last request that the server has logged.
func readQuarantined(cfg *config.Config, dir string, log zerolog.Logger) (_ *quarantinedData, err error) {
	parent, state, logs, err := SymlinkDataDirs(dir, InDataLogDir(cfg, dir))
	if errors.Is(err, ErrPartialData) {
		return nil, fmt.Errorf("%s %w: the matching directory in dataLogDir (%s) is missing or incomplete", dir, ErrPartialData, cfg.DataLogDir)
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(parent)) }() // removes only the symlinks
	from := *cfg
	from.DataDir, from.DataLogDir = state, logs
	old, err := logreplay.ReadOfflineData(&from, unlocked.New().Options(), log)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	identity, err := identityOf(&from)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	lineage, err := lineageOf(&from, old.ClusterIDs)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	var made time.Time
	r := znode.NewRestorer(zookeeper.SessionPassword)
	old.Tree.Sessions(func(id wire.SessionID, s schema.Session, _ int) { r.OpenSession(id, s.Timeout) })
	for path, z := range old.Tree.All() {
		r.Insert(path, z)
		if at := time.UnixMilli(z.Mtime); isClientZnode(path, z) && at.After(made) {
			made = at
		}
	}
	if at, err := os.Stat(dir); made.IsZero() && err == nil {
		made = at.ModTime()
	}
	t := &importer.RestoredTree{Restorer: r, Zxid: old.Tree.AppliedZxid(), MaxClientSeenZxid: old.Tree.AppliedZxid(),
		AcceptedEpoch: max(old.AcceptedEpoch, old.CurrentEpoch)}
	t.Membership, t.MembershipVersion = old.Tree.Membership()
	m := &quarantinedData{RestoredTree: t, lastWriteAt: made, point: old.UnservedRestore.RestorePoint, identity: identity, lineage: lineage,
		epoch: max(t.AcceptedEpoch, t.Zxid.Epoch())}
	if m.point.ID == "" {
		// The servers' moved data end at different zxids of one history. So all get the same restore point id, and the
		// election picks the server with the longest log.
		m.point = peermsg.RestorePoint{ID: "undo", Time: made.UnixMilli()}
		if n := len(old.ClusterIDs); n > 0 {
			m.point.ID += "-" + old.ClusterIDs[n-1]
		}
	}
	return m, nil
}
