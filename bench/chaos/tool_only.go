package chaos

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"
)

var errToolOnly = errors.New("it only tests Troupe itself, and is not in this binary; in Troupe's source, use 'go run ./bench/cmd/chaos'")

// ToolFaults are the faults that only bench/cmd/chaos has.
var ToolFaults = []Fault{
	"hang-disk", "block-output", "stall-actor", "slow-link", "slow-actor", "isolate-holder", "isolate-holder-server", "kill-holder",
	"pause-holder", "pause-wrapper", "empty-lock", "replace-member", "scale", "rotate-credentials", "transfer-leadership", "safe-stop",
	"roll-back", "repair", "undo-deletion", "restore-drill", "restore", "fail-over", "bulk-load", "repair-running",
	"diagnose", "end-session",
}

// toolFlags are the flags that only bench/cmd/chaos has.
var toolFlags = []string{"workload", "holders", "session-timeout", "stuck", "stuck-actors", "max-pause", "manual-profile", "previous"}

// addToolFlags adds toolFlags as hidden flags, so that refuseToolFlags can say where they are.
func addToolFlags(flags *pflag.FlagSet) {
	for _, name := range toolFlags {
		flags.String(name, "", "only in bench/cmd/chaos")
		flags.Lookup(name).Hidden = true
	}
	flags.Lookup("manual-profile").NoOptDefVal = "true"
}

func refuseToolFlags(flags *pflag.FlagSet) error {
	for _, name := range toolFlags {
		f := flags.Lookup(name)
		isBuiltInWorkload := name == "workload" && f.Value.String() == RequestsWorkload
		if f.Changed && !isBuiltInWorkload {
			return fmt.Errorf("--%s=%s: %w", name, f.Value, errToolOnly)
		}
	}
	return nil
}
