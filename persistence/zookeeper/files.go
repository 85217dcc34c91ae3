package zookeeper

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/persistence/durable"
	"troupe/persistence/fileid"
	"troupe/wire"
)

// versionDir is where ZooKeeper servers keep their files, below dataDir and dataLogDir.
const versionDir = "version-2"

// file is a snapshot or a log, which has a zxid in its name.
type file struct {
	path    string
	zxid    wire.Zxid
	size    int64
	modTime time.Time
}

// Files lists the files of an Apache ZooKeeper server.
type Files struct {
	snapshots []file // newest first
	logs      []file // oldest first
	// AcceptedEpoch and CurrentEpoch are the server's epochs, 0 where it has none.
	AcceptedEpoch, CurrentEpoch wire.Epoch
	// ExportedZxid is the zxid of the snapshot that WriteFiles wrote here; 0 if ZooKeeper wrote the files itself.
	ExportedZxid wire.Zxid
	// LimitReader wraps the reader of a snapshot's uncompressed content, to fail with ErrOutOfMemory when it is too large.
	// nil sets no limit.
	LimitReader func(io.Reader) io.Reader
	// AreInUse says that their server is running. Load then reads as far as it has written, and does not fail with ErrChanged.
	AreInUse bool
	// MayLackLogs makes Load accept the newest snapshot without any log, although it is fuzzy or has older ones beside it.
	MayLackLogs bool

	dataDir, dataLogDir string
}

// FindFiles lists a server's files. It looks for snapshots and logs in both directories, since operators
// move them. An empty dataLogDir stands for dataDir. If there are no files, FindFiles returns nil.
func FindFiles(dataDir, dataLogDir string) (*Files, error) {
	f := &Files{dataDir: dataDir, dataLogDir: cmp.Or(dataLogDir, dataDir)}
	for _, dir := range f.directories() {
		if err := f.list(dir); err != nil {
			return nil, err
		}
	}
	if len(f.snapshots)+len(f.logs) == 0 {
		return nil, nil
	}
	slices.SortFunc(f.snapshots, func(a, b file) int { return cmp.Compare(b.zxid, a.zxid) })
	slices.SortFunc(f.logs, func(a, b file) int { return cmp.Compare(a.zxid, b.zxid) })
	for i := 1; i < len(f.logs); i++ {
		if f.logs[i].zxid == f.logs[i-1].zxid {
			return nil, &FileError{File: f.logs[i].path, Offset: -1, Problem: "another log begins with the same transaction, " + f.logs[i-1].path,
				Remedy: "move away whichever of the two logs does not belong to this server"}
		}
	}
	return f, f.readNumbers()
}

// FindFilesIn is like FindFiles for a server with an injected file system, which may be nil. Only the operating system's
// files can be imported, but FindFilesIn does not look at them unless the server's file system shows their directory.
func FindFilesIn(files durable.FileSystem, dataDir, dataLogDir string) (*Files, error) {
	for _, dir := range []string{dataDir, cmp.Or(dataLogDir, dataDir)} {
		if there, err := durable.OrOS(files).Exists(filepath.Join(dir, versionDir)); there || err != nil {
			return FindFiles(dataDir, dataLogDir)
		}
	}
	return nil, nil
}

func (f *Files) directories() []string {
	dirs := []string{filepath.Join(f.dataDir, versionDir)}
	if other := filepath.Join(f.dataLogDir, versionDir); other != filepath.Clean(dirs[0]) && !fileid.Same(dirs[0], other) {
		dirs = append(dirs, other)
	}
	return dirs
}

func (f *Files) list(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) { // 'troupe takeover --finish' leaves a plain file
		return nil
	}
	if err != nil {
		return readError(dir, err)
	}
	for _, e := range entries {
		kind, digits, _ := strings.Cut(e.Name(), ".")
		digits, _, _ = strings.Cut(digits, ".") // strip a compression suffix, such as .gz or .snappy
		zxid, err := strconv.ParseUint(digits, 16, 64)
		isDataFile := kind == "log" || kind == "snapshot"
		if err != nil || !isDataFile {
			continue
		}
		info, err := os.Stat(filepath.Join(dir, e.Name())) // use Stat, because the entry may be a symlink
		if err != nil {
			return readError(filepath.Join(dir, e.Name()), err)
		}
		found := file{filepath.Join(dir, e.Name()), wire.Zxid(zxid), info.Size(), info.ModTime()}
		if kind == "log" {
			f.logs = append(f.logs, found)
		} else {
			f.snapshots = append(f.snapshots, found)
		}
	}
	return nil
}

// exportedFile is the name of the marker file that WriteFiles puts next to its snapshot. It contains the snapshot's
// zxid.
const exportedFile = "exported"

// readNumbers reads the files acceptedEpoch, currentEpoch and exported.
func (f *Files) readNumbers() error {
	accepted, err := f.readNumber("acceptedEpoch", 10, 32)
	current, err2 := f.readNumber("currentEpoch", 10, 32)
	exported, err3 := f.readNumber(exportedFile, 16, 64)
	f.AcceptedEpoch = wire.Epoch(accepted)
	f.CurrentEpoch = wire.Epoch(current)
	f.ExportedZxid = wire.Zxid(exported)
	return cmp.Or(err, err2, err3)
}

func (f *Files) readNumber(name string, base, bits int) (uint64, error) {
	path := filepath.Join(f.dataDir, versionDir, name)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil // a server that was always standalone has no epochs
	}
	if err != nil {
		return 0, readError(path, err)
	}
	n, err := strconv.ParseUint(strings.TrimSpace(string(b)), base, bits)
	if err != nil {
		return 0, &FileError{File: path, Offset: 0, Problem: fmt.Sprintf("the file contains %.20q, which is not a number", b),
			Remedy: "copy the number from the same file on another server; or, if this server was never part of an ensemble, remove it"}
	}
	return n, nil
}

// checkUnchanged checks that no file was changed or added since FindFiles.
func (f *Files) checkUnchanged() error {
	now := &Files{dataDir: f.dataDir, dataLogDir: f.dataLogDir}
	for _, dir := range f.directories() {
		if err := now.list(dir); err != nil {
			return err
		}
	}
	known := make(map[file]bool)
	for _, one := range slices.Concat(f.snapshots, f.logs) {
		known[one] = true
	}
	for _, one := range slices.Concat(now.snapshots, now.logs) {
		if !known[one] {
			return errChanged(one.path)
		}
	}
	return nil
}

// NewestFile returns the path of the newest snapshot or log, for messages.
func (f *Files) NewestFile() string {
	if len(f.logs) == 0 {
		return f.snapshots[0].path
	}
	if len(f.snapshots) == 0 || f.logs[len(f.logs)-1].zxid > f.snapshots[0].zxid {
		return f.logs[len(f.logs)-1].path
	}
	return f.snapshots[0].path
}

// LogStartingAfter returns the path of a non-empty log that begins after a zxid, or "". Each start of ZooKeeper begins a new
// log, so such a log shows that it has run since.
func (f *Files) LogStartingAfter(than wire.Zxid) (string, error) {
	for _, one := range f.logs {
		if one.zxid <= than {
			continue
		}
		in, err := openLog(one.path)
		if err != nil {
			return "", err
		}
		t, err := in.next()
		in.close()
		if t != nil || err != nil {
			return one.path, err
		}
	}
	return "", nil
}

// LastZxid returns the zxid of the last logged transaction or, if there is none, of the newest snapshot. It prefers the log,
// because a member also takes a snapshot with a new zxid when it merely joins a leader.
func (f *Files) LastZxid() (wire.Zxid, error) {
	for _, one := range slices.Backward(f.logs) {
		if last, err := lastZxidOfLog(one.path); last != 0 || err != nil {
			return last, err
		}
	}
	if len(f.snapshots) == 0 {
		return 0, nil
	}
	return f.snapshots[0].zxid, nil
}

// EndZxid returns the zxid at which Load ends if no file is damaged.
func (f *Files) EndZxid() (wire.Zxid, error) {
	last, err := f.LastZxid()
	if len(f.snapshots) > 0 {
		last = max(last, f.snapshots[0].zxid)
	}
	return last, err
}

func lastZxidOfLog(path string) (wire.Zxid, error) {
	in, err := openLog(path)
	if err != nil {
		return 0, err
	}
	defer in.close()
	for {
		if t, err := in.next(); t == nil || err != nil {
			return in.last, err
		}
	}
}
