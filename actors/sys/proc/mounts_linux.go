package proc

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/moby/sys/mountinfo"
)

// Mounts returns the mounts that a process sees, given its directory, such as /proc/self.
func Mounts(processDir string) ([]Mount, error) {
	f, err := os.Open(filepath.Join(processDir, "mountinfo"))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ParseMounts(f)
}

// ParseMounts parses a mountinfo file. procfs would reject all mounts for one with a space in its options.
func ParseMounts(r io.Reader) (mounts []Mount, err error) {
	lines, err := mountinfo.GetMountsFromReader(r, nil)
	for _, m := range lines {
		mounts = append(mounts, Mount{ID: m.ID, Parent: m.Parent, Device: fmt.Sprintf("%d:%d", m.Major, m.Minor), Root: m.Root,
			Point: m.Mountpoint, Type: m.FSType, Options: m.VFSOptions})
	}
	return mounts, err
}
