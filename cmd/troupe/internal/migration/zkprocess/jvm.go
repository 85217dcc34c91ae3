// Package zkprocess finds a running Apache ZooKeeper server in Linux's /proc, and reads its JVM flags.
package zkprocess

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/procfs"

	"troupe/actors/config"
	"troupe/actors/sys/proc"
	"troupe/actors/sys/systemd"
	"troupe/persistence/fileid"
)

// Server is the process of an Apache ZooKeeper server.
type Server struct {
	PID        int
	WorkingDir string // "" if it is not known
	ConfigPath string

	args []string
}

// Servers returns the ZooKeeper servers that share this process's files.
func Servers() (all []Server) {
	processes, _ := procfs.AllProcs() // none without /proc
	for _, p := range processes {
		args, _ := p.CmdLine() // none if the process has ended
		if len(args) < 3 || filepath.Base(args[0]) != "java" || !slices.ContainsFunc(args, mainClass.MatchString) {
			continue
		}
		s := Server{PID: p.PID, args: args[1:]}
		s.WorkingDir, _ = p.Cwd() // Flags reports a process that cannot be inspected
		s.ConfigPath = s.resolve(args[len(args)-1])
		itsFile := fmt.Sprintf("/proc/%d/root%s", p.PID, s.ConfigPath) // another file, if the server runs in a container
		if s.WorkingDir == "" || fileid.Same(itsFile, s.ConfigPath) {
			all = append(all, s)
		}
	}
	return all
}

var mainClass = regexp.MustCompile(`^[\w.]+\.(QuorumPeerMain|ZooKeeperServerMain)$`)

// Find returns the server that was started with a zoo.cfg.
func Find(configPath string) (Server, bool) {
	for _, s := range Servers() {
		if fileid.Same(s.ConfigPath, configPath) {
			return s, true
		}
	}
	return Server{}, false
}

// FindByDataDir returns the server whose zoo.cfg has a dataDir.
func FindByDataDir(dataDir string) (Server, bool) {
	for _, s := range Servers() {
		lines, _ := config.ReadProperties(s.ConfigPath) // an unreadable file shows no dataDir
		for _, setting := range config.ApacheSettings(lines, nil, s.WorkingDir) {
			if setting.Name == "dataDir" && fileid.Same(setting.Value, dataDir) {
				return s, true
			}
		}
	}
	return Server{}, false
}

func (s Server) resolve(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(s.WorkingDir, path)
}

// Flags returns the flags from the command line, the environment and the files that those name. A later flag wins.
func (s Server) Flags() ([]string, error) {
	environment, err := proc.Read(s.PID, procfs.Proc.Environ)
	if err != nil {
		return nil, fmt.Errorf("cannot read the JVM flags of ZooKeeper's process %d: %w", s.PID, err)
	}
	optionsIn := func(name string) []string {
		for _, v := range environment {
			if value, is := strings.CutPrefix(v, name+"="); is {
				return splitOptions(value)
			}
		}
		return nil
	}
	flags := slices.Concat(optionsIn("JAVA_TOOL_OPTIONS"), optionsIn("JDK_JAVA_OPTIONS"), s.args, optionsIn("_JAVA_OPTIONS"))
	if flags, err = s.expandAllFiles(flags); err != nil {
		return nil, fmt.Errorf("cannot read the JVM flags of ZooKeeper's process %d: %w", s.PID, err)
	}
	return flags, nil
}

func (s Server) expandAllFiles(flags []string) (_ []string, err error) {
	if flags, err = s.expandFiles(flags, "@"); err != nil { // the launcher expands these, and then the JVM the others
		return nil, err
	}
	return s.expandFiles(flags, vmOptionsFile)
}

func (s Server) expandFiles(flags []string, prefix string) (expanded []string, err error) {
	for _, flag := range flags {
		path, isFile := strings.CutPrefix(flag, prefix)
		if !isFile {
			expanded = append(expanded, flag)
			continue
		}
		content, err := os.ReadFile(s.resolve(path))
		if err != nil {
			return nil, err
		}
		options := splitOptions(string(content))
		if slices.ContainsFunc(options, func(o string) bool { return strings.Contains(o, `\`) }) {
			return nil, fmt.Errorf("%s has backslash escapes, which are not supported", path)
		}
		expanded = append(expanded, options...)
	}
	return expanded, nil
}

var (
	optionOrComment = regexp.MustCompile(`#[^\r\n]*|(?:"[^"]*"|'[^']*'|\S)+`)
	quoted          = regexp.MustCompile(`"([^"]*)"|'([^']*)'`)
)

// splitOptions splits a text at white space outside quotation marks, and leaves out comments.
func splitOptions(text string) (options []string) {
	for _, word := range optionOrComment.FindAllString(text, -1) {
		if word[0] != '#' {
			options = append(options, quoted.ReplaceAllString(word, "$1$2"))
		}
	}
	return options
}

// Unit returns the name of the server's systemd service, or "". A server that a script has started, as Debian's is, is not
// its service's main process, so the service counts only if it is named after ZooKeeper.
func (s Server) Unit() string {
	unit := systemd.Unit(s.PID)
	groups, _ := proc.Read(s.PID, procfs.Proc.Cgroups) // none after an error
	for _, g := range groups {
		if name := filepath.Base(g.Path); strings.HasSuffix(name, ".service") && strings.Contains(name, "zookeeper") {
			unit = name
		}
	}
	return strings.TrimSuffix(unit, ".service")
}
