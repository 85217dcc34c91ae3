package servers

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/prometheus/procfs"

	"troupe/actors/sys/proc"
	"troupe/persistence"
)

// ResourceUsage is the resources that a server uses.
type ResourceUsage struct {
	MemoryBytes int64 `json:"memory"` // resident memory, in bytes
	OpenFiles   int64 `json:"files"`  // open file descriptors
	Threads     int64 `json:"tasks"`  // goroutines, or threads of the JVM
	DiskBytes   int64 `json:"disk"`   // total size of the files in the server's data directory
}

var goroutinesLine = regexp.MustCompile(`(?m)^zk_goroutines\t(\d+)$`)

// ResourceUsage measures the server's resources. Linux only. It is an error if the server does not run, or if troupe does
// not serve clients.
func (s *Server) ResourceUsage(ctx context.Context) (u ResourceUsage, err error) {
	u.MemoryBytes, err = s.RSS()
	if err != nil {
		return u, err
	}
	open, err := proc.Read(s.Pid(), procfs.Proc.FileDescriptorsLen)
	if err != nil {
		return u, fmt.Errorf("open files: %w", err)
	}
	u.OpenFiles = int64(open)
	u.Threads, err = s.taskCount(ctx)
	if err != nil {
		return u, err
	}
	u.DiskBytes = persistence.DiskBytes(filepath.Join(s.Dir, "data"))
	return u, nil
}

func (s *Server) taskCount(ctx context.Context) (int64, error) {
	if s.spec.Kind == Apache {
		stat, err := proc.Stat(s.Pid())
		return int64(stat.NumThreads), err
	}
	answer, err := s.FourLetterWord(ctx, "mntr")
	if err != nil {
		return 0, err
	}
	m := goroutinesLine.FindStringSubmatch(answer)
	if m == nil {
		return 0, fmt.Errorf("mntr of %s has no zk_goroutines", s.Addr)
	}
	return strconv.ParseInt(m[1], 10, 64)
}

// RSS is the resident memory of the process in bytes. Linux only.
func (s *Server) RSS() (int64, error) {
	status, err := proc.Status(s.Pid())
	if err != nil {
		return 0, fmt.Errorf("status of the process: %w", err)
	}
	if status.VmRSS == 0 {
		return 0, errors.New("status of the process: it has ended")
	}
	return int64(status.VmRSS), nil
}
