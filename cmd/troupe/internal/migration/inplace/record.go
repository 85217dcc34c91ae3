package inplace

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/persistence/durable"
)

// originalSuffix ends the name under which the original of a changed file is kept.
const originalSuffix = ".before-troupe"

// record has what Prepare or PrepareOffline has decided, and what it cannot find out again later.
type record struct {
	apache.Preparation
	OldConfig      string `json:"zookeeper_config"`
	OldUnit        string `json:"zookeeper_unit"` // "" if it is not known
	HadAdminPort   bool   `json:"had_admin_port"`
	QuorumOffset   int    `json:"quorum_port_offset"`
	QuorumPortFlag int    `json:"quorum_port_flag"` // 0 if the operator has given none
	Follow         string `json:"follow"`
	DataDir        string `json:"data_dir"`
	DataLogDir     string `json:"data_log_dir"`
	HasNamedDirs   bool   `json:"has_named_dirs,omitempty"` // the directories come from flags, and not from Troupe's zoo.cfg
	// AdmitsAnonymous says whether ZooKeeper has admitted a client in spite of requiredAuthKeys; nil if it was not asked.
	AdmitsAnonymous *bool `json:"admits_anonymous,omitempty"`
	// OldFiles and NewFiles have the digests of what was written for ZooKeeper and for Troupe, by path.
	OldFiles map[string]string `json:"zookeeper_files"`
	NewFiles map[string]string `json:"troupe_files"`
	// Volumes has the mount points of DataDir and DataLogDir, except for the root.
	Volumes []string `json:"volumes,omitempty"`
	Offline *offline `json:"offline,omitempty"` // nil in a live migration
}

// offline is the part of the record that only an offline migration has.
type offline struct {
	Original
	IsIncomplete bool `json:"incomplete,omitempty"` // the files are being put in place, or removed
	IsManual     bool `json:"manual,omitempty"`     // the operator has made the copy, so there is nothing to undo
}

func (r *record) save(configPath string, a access) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return a.write(apache.PreparationFile(configPath), string(text)+"\n")
}

func removeRecord(configPath string) error {
	if err := os.Remove(apache.PreparationFile(configPath)); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(configPath))
}

// HasRecord reports whether a zoo.cfg has the record of a live or an offline migration.
func HasRecord(configPath string) bool {
	return configPath != "" && exists(apache.PreparationFile(configPath))
}

// IsPrepared reports whether Prepare has written a zoo.cfg, for a live migration.
func IsPrepared(configPath string) bool {
	if !HasRecord(configPath) {
		return false
	}
	r, err := loadRecord(configPath)
	return !errors.Is(err, errUntrusted) && (r == nil || r.Offline == nil) // the caller's next step reports a damaged record
}

// CheckNotMistaken returns an error if a zoo.cfg that is not prepared stands for one that is: the operator has given
// ZooKeeper's path, or has left out Troupe's.
func CheckNotMistaken(configPath string) error {
	if hasClosedPorts(configPath) {
		return fmt.Errorf("%s is ZooKeeper's zoo.cfg: give the path of Troupe's, or no path for %s", configPath, PackageConfig)
	}
	if old, found := oldServerFor(configPath); found && hasClosedPorts(old.ConfigPath) {
		return fmt.Errorf("this machine is prepared, but not with %s: add the path of Troupe's zoo.cfg to the command", configPath)
	}
	return nil
}

func hasClosedPorts(path string) bool {
	content, err := os.ReadFile(path)
	return err == nil && strings.Contains(string(content), closedComment)
}

var errUntrusted = errors.New("root acts on the paths in it, but the server's user could have written it")

// loadRecord returns nil if there is none.
func loadRecord(configPath string) (*record, error) {
	path := apache.PreparationFile(configPath)
	var user *serviceuser.User
	if service := serviceuser.OfPackage(); service.Owns(path) {
		user = service
	}
	var content string
	var found bool
	err := user.Try(func() (err error) {
		content, found, err = readIfExists(path)
		return err
	})
	if !found {
		return nil, err
	}
	var r record
	err = json.Unmarshal([]byte(content), &r)
	switch {
	case err != nil, r.OldConfig == "", r.DataDir == "", r.DataLogDir == "", r.Offline != nil && len(r.Offline.Dirs) == 0:
		return nil, fmt.Errorf("%s is damaged: remove it, and rename the files *%s to their former names", path, originalSuffix)
	case user != nil && r.Offline != nil:
		return nil, fmt.Errorf("%s is not used: %w. Check its content, and make root its owner", path, errUntrusted)
	}
	return &r, nil
}

func digest(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func readIfExists(path string) (content string, found bool, err error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}
	return string(b), err == nil, err
}

// access has the owner and mode of a file. An id of -1 is this process's.
type access struct {
	uid, gid int
	mode     fs.FileMode
}

func accessOf(path string) (access, error) {
	info, err := os.Stat(path)
	if err != nil {
		return access{}, err
	}
	owner := info.Sys().(*syscall.Stat_t)
	return access{uid: int(owner.Uid), gid: int(owner.Gid), mode: info.Mode().Perm()}, nil
}

// write replaces a file, or a link, atomically.
func (a access) write(path, content string) error {
	return durable.Replace(path, 0o600, func(f *os.File) error {
		_, err := f.WriteString(content)
		return errors.Join(err, f.Chown(a.uid, a.gid), f.Chmod(a.mode))
	})
}

// file is a configuration file that Prepare changes.
type file struct {
	path     string
	current  string
	original string // the content before the first Prepare
	wanted   string
	existed  bool // before the first Prepare
	access   access
}

// openFile reads a file and its original. wasWritten says that an earlier Prepare has it in its record.
func openFile(path string, wasWritten bool) (f *file, err error) {
	for _, name := range []string{path, path + originalSuffix} {
		if _, err := os.Readlink(name); err == nil && serviceuser.OfPackage().Owns(name) {
			return nil, fmt.Errorf("%s is a link of the server's user, which root does not follow: check it, and make root its owner with 'chown -h'", name)
		}
	}
	f = &file{path: path}
	if f.current, f.existed, err = readIfExists(path); f.existed {
		f.access, err = accessOf(path)
	}
	if err != nil {
		return nil, err
	}
	original, isKept, err := readIfExists(path + originalSuffix)
	switch {
	case err != nil:
		return nil, err
	case isKept && !wasWritten && original != f.current:
		return nil, fmt.Errorf("%s%s is left from another migration: rename it to %[1]s if it is the original, or else remove it", path, originalSuffix)
	case isKept:
		f.original = original
	default:
		f.original = f.current
	}
	return f, nil
}

// keepOriginal copies the file, unless it has been replaced already.
func (f *file) keepOriginal() error {
	isKept := exists(f.path + originalSuffix)
	if !f.existed || isKept && f.current != f.original { // a file that was put back may have another owner than its copy
		return nil
	}
	return f.access.write(f.path+originalSuffix, f.original)
}
