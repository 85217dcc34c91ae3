package zkscript

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Paths say where the scripts look for the configuration.
type Paths struct {
	ConfDir string // $ZOOCFGDIR, or DefaultConfDir
	File    string // $ZOOCFG; "" for zoo.cfg
	InUse   string // the named configuration of a container's running server; "" if there is none
}

// ZooCfg returns the configuration file that Apache's scripts would read. A bare file name is relative to ConfDir.
func (p Paths) ZooCfg() string {
	if strings.ContainsRune(p.File, filepath.Separator) {
		return p.File
	}
	return filepath.Join(p.ConfDir, cmp.Or(p.File, "zoo.cfg"))
}

// ServerConfig returns the configuration file of the server, for a command that names none.
func (p Paths) ServerConfig() string { return cmp.Or(p.InUse, p.ZooCfg()) }

// DefaultConfDir returns the directory in which a script looks for zoo.cfg without $ZOOCFGDIR: a sibling of its own
// directory, or a package's default.
func DefaultConfDir(program string) string {
	if found, err := exec.LookPath(program); err == nil {
		program = found
	}
	if abs, err := filepath.Abs(program); err == nil {
		program = abs
	}
	beside := filepath.Dir(filepath.Dir(program))
	dirs := []string{filepath.Join(beside, "conf"), filepath.Join(beside, "etc", "zookeeper"), "/etc/troupe", "/etc/zookeeper/conf"}
	for _, dir := range dirs {
		if _, err := os.Stat(filepath.Join(dir, "zoo.cfg")); err == nil {
			return dir
		}
	}
	return dirs[0]
}
