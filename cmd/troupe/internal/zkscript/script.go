// Package zkscript replaces Apache ZooKeeper's scripts. Invoked under the name of one, the binary accepts the script's
// arguments and gives its output and exit status, so existing runbooks, unit files and health checks keep working.
package zkscript

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
)

// The names of the scripts, without ".sh".
const (
	Server     = "zkServer"
	CLI        = "zkCli"
	Cleanup    = "zkCleanup"
	Initialize = "zkServer-initialize"
)

var scripts = map[string]func(s *Script, ctx context.Context, args []string) int{
	Server:     (*Script).server,
	CLI:        (*Script).cli,
	Cleanup:    (*Script).cleanup,
	Initialize: (*Script).initialize,
}

// NameOf returns the name of the script that a program's path stands for, or "".
func NameOf(program string) string {
	if name := strings.TrimSuffix(filepath.Base(program), ".sh"); scripts[name] != nil {
		return name
	}
	return ""
}

// Commands are the parts of the binary's own commands that the scripts share.
type Commands interface {
	// Run executes a command line of 'troupe', and returns its exit status.
	Run(ctx context.Context, args []string, out, errs io.Writer) int
	// CheckStart reads the configuration of a background server, and prints its warnings.
	CheckStart(configPath string, errs io.Writer) (*config.Config, error)
	// Launch starts a background server. logPath is "" for the default.
	Launch(cfg *config.Config, logPath string, wait time.Duration) (daemon.LaunchResult, error)
	// Stop stops a server, and returns its pid, or 0 if none runs.
	Stop(ctx context.Context, cfg *config.Config, errs io.Writer) (pid int, err error)
}

// Script is one run of a script.
type Script struct {
	Name      string // argv[0], which NameOf must know
	Paths     Paths
	InImage   bool
	Commands  Commands
	Out, Errs io.Writer
}

// Run runs the script, and returns its exit status.
func (s *Script) Run(ctx context.Context, args []string) int {
	return scripts[NameOf(s.Name)](s, ctx, args)
}
