//go:build faults

package recipe

import "os"

func planted(bug string) bool { return os.Getenv("TROUPE_PLANTED_BUG") == bug }
