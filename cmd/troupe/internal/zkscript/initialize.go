package zkscript

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/persistence/durable"
)

const initializeUsage = `usage: %s <parameters>
  Optional parameters:
     -h                                                    Display this message
     --help                                                Display this message
     --configfile=%-40s ZooKeeper config file
     --myid=#                                              Set the myid to be used, if any (1-255)
     --force                                               Force creation of the data/txnlog dirs
`

// initialize replaces zkServer-initialize.sh, which creates the directories of a new server.
func (s *Script) initialize(_ context.Context, args []string) int {
	path, myID, force := s.Paths.ZooCfg(), "", false
	for len(args) > 0 {
		name, value, given := strings.Cut(args[0], "=")
		args = args[1:]
		if !given && (name == "--configfile" || name == "--myid") && len(args) > 0 {
			value, args = args[0], args[1:]
		}
		switch name {
		case "--configfile":
			path = value
		case "--myid":
			myID = value
		case "--force":
			force = true
		default:
			if name != "-h" && name != "--help" {
				fmt.Fprintln(s.Out, "Unknown option:", name)
			}
			fmt.Fprintf(s.Out, initializeUsage, s.Name, path)
			return 1
		}
	}
	if _, err := os.Stat(path); err != nil {
		fmt.Fprintln(s.Out, "Unable to find config file at", path)
		return 1
	}
	cfg, err := config.LoadPartial(path)
	if err != nil {
		fmt.Fprintln(s.Out, "Unable to determine dataDir from", path)
		output.PrintError(s.Errs, err)
		return 1
	}
	if _, running, err := daemon.LockHolderIgnoringKilled(cfg.DataDir); running || err != nil {
		output.PrintError(s.Errs, errors.Join(err, fmt.Errorf("a server may be running on %s: stop it first", cfg.DataDir)))
		return 1
	}
	if force {
		fmt.Fprintln(s.Out, "Force enabled, data/txnlog directories will be re-initialized")
	}
	old := []string{filepath.Join(cfg.DataDir, "version-2"), cfg.StateDir(), filepath.Join(cfg.DataLogDir, "version-2"), cfg.LogDir()}
	for i, dir := range old {
		if _, err := os.Stat(dir); err != nil || force {
			continue
		}
		if i < 2 {
			fmt.Fprintf(s.Out, "ZooKeeper data directory already exists at %s (or use --force to force re-initialization)\n", cfg.DataDir)
		} else {
			fmt.Fprintf(s.Out, "ZooKeeper txnlog directory already exists at %s (or use --force to force re-initialization)\n", cfg.DataLogDir)
		}
		return 1
	}
	if err := recreateDirs(cfg.DataDir, cfg.DataLogDir, old, myID); err != nil {
		output.PrintError(s.Errs, err)
		return 1
	}
	if myID == "" {
		fmt.Fprintf(s.Out, "No myid provided, be sure to specify it in %s/myid if using non-standalone\n", cfg.DataDir)
	} else {
		fmt.Fprintln(s.Out, "Using myid of", myID)
	}
	return 0
}

// recreateDirs removes the old data directories, and creates the same files as zkServer-initialize.sh. That includes
// the marker file "initialize", which only Apache ZooKeeper reads.
func recreateDirs(dataDir, dataLogDir string, old []string, myID string) error {
	for _, path := range append(old, filepath.Join(dataDir, "myid"), filepath.Join(dataLogDir, "myid")) {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	for _, dir := range []string{dataDir, dataLogDir} {
		if err := durable.MkdirAll(filepath.Join(dir, "version-2"), 0o755); err != nil {
			return err
		}
	}
	if myID != "" {
		if err := durable.WriteFile(filepath.Join(dataDir, "myid"), []byte(myID+"\n"), 0o644); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dataDir, "initialize"), nil, 0o644)
}
