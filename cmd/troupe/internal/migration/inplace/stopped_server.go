package inplace

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence/fileid"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/properties"
)

// OldPackageConfig is the zoo.cfg of Debian's and Bigtop's ZooKeeper.
const OldPackageConfig = "/etc/zookeeper/conf/zoo.cfg"

// Service is the systemd unit of a ZooKeeper. It is zero if there is none.
type Service struct {
	Unit       string // without the suffix
	WorkingDir string // "" if it is not known
}

// readStoppedServer reads a server's files. workingDir may be "".
func readStoppedServer(path, workingDir string, flags []string) (*oldServer, error) {
	o := &oldServer{path: path, flags: flags, id: wire.Nobody}
	lines, err := readProperties(path)
	if err != nil {
		return nil, err
	}
	if o.workingDir, err = findWorkingDir(path, lines, workingDir); err != nil {
		return nil, err
	}
	o.settings = config.ApacheSettings(lines, o.flags, o.workingDir)
	if dynamic := o.settings.value(dynamicKey); dynamic != "" {
		more, err := readProperties(dynamic)
		if err != nil {
			return nil, err
		}
		o.settings = config.ApacheSettings(append(lines, more...), o.flags, o.workingDir)
	}
	if len(o.settings.dirs()) == 0 {
		return nil, fmt.Errorf("%s sets no dataDir: give the path of the zoo.cfg with which ZooKeeper runs", path)
	}
	if err := o.parseMembers(); err != nil || len(o.members) == 0 {
		return o, err
	}
	err = readerOf(o.settings.value("dataDir")).Try(o.readID)
	if o.isStandalone() { // ZooKeeper reads no myid then
		return o, nil
	}
	return o, err
}

func readProperties(path string) (lines []properties.Property, err error) {
	err = readerOf(path).Try(func() (err error) {
		lines, err = config.ReadProperties(path)
		return err
	})
	return lines, err
}

// dirs returns the dataDir, and the dataLogDir if that is another directory.
func (all settings) dirs() []string {
	data, log := all.value("dataDir"), all.value("dataLogDir")
	switch {
	case data == "":
		return nil
	case log == "", filepath.Clean(log) == filepath.Clean(data), fileid.Same(log, data):
		return []string{filepath.Clean(data)}
	}
	return []string{filepath.Clean(data), filepath.Clean(log)}
}

func (o *oldServer) original() Original {
	return Original{Config: o.path, WorkingDir: o.workingDir, Dirs: o.settings.dirs()}
}

// findWorkingDir returns the directory to which the paths in a zoo.cfg are relative: known, or else the current one.
func findWorkingDir(path string, lines []properties.Property, known string) (string, error) {
	dir, err := filepath.Abs(known)
	dataDirIn := func(dir string) string { return settings(config.ApacheSettings(lines, nil, dir)).value("dataDir") }
	if written := dataDirIn(""); err == nil && written != "" && !filepath.IsAbs(written) && !exists(filepath.Join(dataDirIn(dir), versionDir)) {
		return "", fmt.Errorf("%s has the relative dataDir %q, which has no data below %s: make that path absolute", path, written, shown(dir))
	}
	return dir, err
}

// findFiles lists the server's snapshots and logs.
func (o *oldServer) findFiles() (files *zookeeper.Files, err error) {
	dirs := o.settings.dirs()
	for _, dir := range dirs {
		switch info, err := os.Stat(filepath.Join(dir, versionDir)); {
		case errors.Is(err, fs.ErrNotExist):
			return nil, fmt.Errorf("%s does not exist, so there is nothing to copy: check the directories in %s, and that their volumes are mounted",
				shown(filepath.Join(dir, versionDir)), o.path)
		case err != nil:
			return nil, err
		case !info.IsDir():
			return nil, fmt.Errorf("the ZooKeeper in %s is retired: see Roll back to Apache ZooKeeper in 'troupe help migration'", shown(dir))
		}
	}
	if files, err = zookeeper.FindFiles(dirs[0], dirs[len(dirs)-1]); files == nil && err == nil {
		err = fmt.Errorf("ZooKeeper has no snapshot and no log in %s, so there is nothing to copy", shown(dirs...))
	}
	return files, err
}

// findProcess returns the running ZooKeeper that has this server's zoo.cfg or its dataDir.
func (o *oldServer) findProcess() (zkprocess.Server, bool) {
	if s, runs := zkprocess.Find(o.path); runs {
		return s, true
	}
	return zkprocess.FindByDataDir(o.settings.value("dataDir"))
}

// whyRunning returns what shows that the server runs, or "". It may be embedded in another program, or run in a container.
func (o *oldServer) whyRunning(c *config.Config, files *zookeeper.Files) string {
	if s, runs := o.findProcess(); runs {
		return fmt.Sprintf("ZooKeeper runs as process %d", s.PID)
	}
	if _, logs := files.Paths(); len(logs) > 0 {
		if pid := findWriter(logs[len(logs)-1]); pid != 0 {
			return fmt.Sprintf("ZooKeeper runs, because process %d writes to %s", pid, shown(logs[len(logs)-1]))
		}
	}
	for _, l := range clientListeners(c) {
		if errors.Is(tryListen(l.Address, l.Port), syscall.EADDRINUSE) {
			return strings.TrimSuffix(fmt.Sprintf("ZooKeeper may run, because %s is in use: %s", net.JoinHostPort(l.Address, fmt.Sprint(l.Port)),
				ports.DescribeListener(l.Port)), ": ")
		}
	}
	return ""
}

// findWriter returns a process that has a file open for writing, or 0.
func findWriter(path string) int {
	processes, _ := procfs.AllProcs() // none without /proc
	for _, p := range processes {
		dir := fmt.Sprintf("/proc/%d/fd", p.PID)
		descriptors, _ := os.ReadDir(dir) // none of a process that has ended, or is another user's
		for _, d := range descriptors {
			link := filepath.Join(dir, d.Name())
			if target, _ := os.Readlink(link); filepath.Base(target) != filepath.Base(path) { // a container has another path
				continue
			}
			if info, err := os.Lstat(link); err == nil && info.Mode()&0o200 != 0 && fileid.Same(link, path) {
				return p.PID
			}
		}
	}
	return 0
}
