package zkscript

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"troupe/actors/config"
)

const cleanupUsage = `Usage:
PurgeTxnLog dataLogDir [snapDir] -n count
	dataLogDir -- path to the txn log directory
	snapDir -- path to the snapshot directory
	count -- the number of old snaps/logs you want to keep, value should be greater than or equal to 3
`

// cleanup replaces zkCleanup.sh. It validates the same arguments and does nothing, because the server purges old files
// itself.
func (s *Script) cleanup(_ context.Context, args []string) int {
	cfg, err := config.LoadPartial(s.Paths.ZooCfg())
	if err != nil {
		fmt.Fprintln(s.Errs, err)
		return 1
	}
	dirs := []string{cfg.DataDir}
	if cfg.DataLogDir != cfg.DataDir {
		dirs = []string{cfg.DataLogDir, cfg.DataDir}
	}
	if why, ok := validCleanupArgs(append(dirs, args...)); !ok {
		fmt.Fprint(s.Errs, why)
		fmt.Fprint(s.Out, cleanupUsage)
		return 1
	}
	return 0
}

// validCleanupArgs reports whether Apache's PurgeTxnLog would accept the arguments. If not, it also returns the message
// that PurgeTxnLog prints before its usage text.
func validCleanupArgs(args []string) (why string, ok bool) {
	if len(args) < 3 || len(args) > 4 {
		return "", false
	}
	dirs, option, number := args[:len(args)-2], args[len(args)-2], args[len(args)-1]
	for _, dir := range dirs {
		if _, err := os.Stat(dir); err != nil {
			if abs, err := filepath.Abs(dir); err == nil {
				dir = abs
			}
			return fmt.Sprintf("Path '%s' does not exist. \n", dir), false
		}
	}
	count, err := strconv.Atoi(number)
	switch {
	case err != nil:
		return fmt.Sprintf("'%s' can not be parsed to integer.\n", number), false
	case count < 3:
		return "count should be greater than or equal to 3\n", false
	}
	return "", option == "-n"
}
