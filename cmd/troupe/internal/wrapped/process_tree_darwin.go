package wrapped

import (
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"troupe/cmd/troupe/internal/wrapped/job"
)

func canListProcesses() bool { return true }

// known has the start time of each descendant in the last listing. macOS has no subreapers: launchd adopts an orphan, which
// is then found only by this record.
var known struct {
	sync.Mutex
	startedAt map[int]unix.Timeval
}

// descendants returns the living descendants of this process, without the excluded ones and their descendants.
func descendants(excluded []job.Process) []job.Process {
	const launchd, zombie = 1, 5
	known.Lock()
	defer known.Unlock()
	infos, err := unix.SysctlKinfoProcSlice("kern.proc.all")
	if err != nil {
		return nil
	}
	var all []job.Process
	startedAt := map[int]unix.Timeval{}
	for i := range infos {
		info := &infos[i]
		if info.Proc.P_stat == zombie {
			continue
		}
		p := job.Process{PID: int(info.Proc.P_pid), Parent: int(info.Eproc.Ppid), Group: int(info.Eproc.Pgid), Name: unix.ByteSliceToString(info.Proc.P_comm[:])}
		startedAt[p.PID] = info.Proc.P_starttime
		if earlier, isKnown := known.startedAt[p.PID]; isKnown && earlier == startedAt[p.PID] && p.Parent == launchd {
			p.Parent = os.Getpid()
		}
		all = append(all, p)
	}
	found := descendantsIn(all, excluded)
	known.startedAt = map[int]unix.Timeval{}
	for i, p := range found {
		found[i].Session, _ = unix.Getsid(p.PID) // fails only if the process has ended
		known.startedAt[p.PID] = startedAt[p.PID]
	}
	return found
}
