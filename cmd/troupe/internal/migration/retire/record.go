package retire

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"troupe/actors/config"
	"troupe/persistence/durable"
)

// record has what Finish has decided to change, which is what Unfinish reverts. It lies beside Troupe's zoo.cfg and not in
// dataDir, because root acts on the paths in it.
type record struct {
	Units      []string `json:"masked_units,omitempty"` // without those that the operator had masked
	Dirs       []string `json:"data_dirs,omitempty"`    // ZooKeeper's, unless they are Troupe's too
	Follow     string   `json:"follow,omitempty"`
	FollowLine int      `json:"follow_line,omitempty"` // counted from 1
}

func recordFile(configPath string) string { return configPath + ".finished" }

// isEmpty is true in a container after an offline migration. The files in dataDir then say all, and the zoo.cfg's
// directory need not be writable.
func (r record) isEmpty() bool { return len(r.Units) == 0 && len(r.Dirs) == 0 && r.Follow == "" }

// loadRecord returns the zero record if there is none.
func loadRecord(configPath string) (r record, err error) {
	if configPath == "" {
		return r, nil
	}
	content, err := os.ReadFile(recordFile(configPath))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	err = json.Unmarshal(content, &r)
	if err != nil || r.isEmpty() || slices.ContainsFunc(r.Units, func(name string) bool { return !unitName.MatchString(name) }) {
		return record{}, fmt.Errorf("%s is damaged: remove it. 'troupe help migration' lists what --finish changes, so that you can revert that by hand",
			recordFile(configPath))
	}
	return r, nil
}

func (r record) save(configPath string) error {
	if r.isEmpty() {
		return nil
	}
	if configPath == "" {
		return errors.New("give the path of Troupe's zoo.cfg, beside which the changes are recorded")
	}
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return durable.Replace(recordFile(configPath), 0o644, func(f *os.File) error {
		_, err := f.Write(append(text, '\n'))
		return errors.Join(err, f.Chmod(0o644)) // whatever root's umask is, the server reads the record
	})
}

func removeRecord(configPath string) error {
	if configPath == "" || !exists(recordFile(configPath)) {
		return nil
	}
	if err := os.Remove(recordFile(configPath)); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(configPath))
}

// IsFinished reports whether Finish has begun on this machine, and has not been reverted.
func IsFinished(c *config.Config) bool {
	return c.File != "" && exists(recordFile(c.File)) || slices.ContainsFunc(ownDirs(c), isDisabled)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// asideSuffix ends the name under which a directory or a unit file is kept.
const asideSuffix = ".retired"

// moveAside renames a file, and returns its new path. It overwrites nothing that an earlier run has kept.
func moveAside(path string) (string, error) {
	kept := path + asideSuffix
	for n := 2; exists(kept); n++ {
		kept = fmt.Sprintf("%s%s-%d", path, asideSuffix, n)
	}
	return kept, durable.Rename(path, kept)
}

// copyOwner gives a new file the owner of another.
func copyOwner(f *os.File, from fs.FileInfo) error {
	owner := from.Sys().(*syscall.Stat_t)
	return f.Chown(int(owner.Uid), int(owner.Gid))
}
