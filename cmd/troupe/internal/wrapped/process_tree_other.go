//go:build !linux && !darwin

package wrapped

import "troupe/cmd/troupe/internal/wrapped/job"

func canListProcesses() bool                  { return false }
func descendants([]job.Process) []job.Process { return nil }
