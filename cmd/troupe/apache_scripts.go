package main

import (
	"cmp"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// apacheScripts maps the names of Apache ZooKeeper's scripts, without ".sh", to their replacements. Invoked through a link
// with such a name, the binary accepts the script's arguments and gives its output and exit status, so existing
// runbooks, unit files and health checks keep working.
var apacheScripts = map[string]func(s *scriptRun, args []string) int{
	"zkServer":  (*scriptRun).server,
	"zkCli":     (*scriptRun).cli,
	"zkCleanup": (*scriptRun).cleanup,

	"zkServer-initialize": (*scriptRun).initialize,
}

// entrypointName is the name under which a container image invokes the binary.
const entrypointName = "docker-entrypoint.sh"

// asScriptFlag precedes the name of the script as which the binary runs. The image's scripts are files that begin with
// "#!/usr/bin/troupe --as-script": a file that is mounted over a link would replace the binary.
const asScriptFlag = "--as-script"

// containerScripts maps the names of container images' scripts to their replacements.
var containerScripts map[string]func(s *scriptRun, args []string) int

func init() { // a static initializer would form an initialization cycle through scriptReplacement
	containerScripts = map[string]func(s *scriptRun, args []string) int{
		entrypointName: (*scriptRun).entrypoint, "entrypoint.sh": (*scriptRun).entrypoint, "run.sh": (*scriptRun).entrypoint,
		"healthcheck.sh": (*scriptRun).healthcheck, "script-variables": (*scriptRun).printScriptVariables,
		"pre-stop.sh": (*scriptRun).preStop, "restore.sh": (*scriptRun).stageRestore, "helm-hook.sh": (*scriptRun).helmHook,
	}
}

// scriptReplacement returns the replacement for the script whose name the binary was invoked under, or nil.
func scriptReplacement(program string) func(s *scriptRun, args []string) int {
	name := filepath.Base(program)
	if do := containerScripts[name]; do != nil {
		return do
	}
	return apacheScripts[strings.TrimSuffix(name, ".sh")]
}

// scriptRun is one run of the binary in place of a shell script, such as zkServer.sh.
type scriptRun struct {
	name        string // argv[0]
	out, errs   io.Writer
	lookupEnv   func(name string) string // looks up an environment variable as Apache's script would see it
	isSetUp     bool                     // the container is set up, by this process or by the one that has started it
	configInUse string                   // the named configuration of the container's running server; "" if there is none
}

// confDir returns the directory in which Apache's scripts look for zoo.cfg: ZOOCFGDIR, a sibling of the script's
// directory, or a package's default.
func (s *scriptRun) confDir() string {
	if dir := os.Getenv("ZOOCFGDIR"); dir != "" {
		return dir
	}
	program := s.name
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

// zooCfg returns the configuration file that Apache's scripts would read. A bare file name is relative to dir.
func zooCfg(dir, name string) string {
	name = cmp.Or(name, os.Getenv("ZOOCFG"), "zoo.cfg")
	if strings.ContainsRune(name, filepath.Separator) {
		return name
	}
	return filepath.Join(dir, name)
}
