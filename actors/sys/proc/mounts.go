package proc

import (
	"os"
	"path/filepath"
	"strings"
)

// Mount is a line of a process's mountinfo file.
type Mount struct {
	Device  string // major:minor
	Root    string // what is mounted, as a path within the device's file system
	Point   string
	Type    string
	Options string // those of the file system, separated by commas
}

// Mounts returns the mounts that a process sees, given its directory, such as /proc/self.
func Mounts(processDir string) ([]Mount, error) {
	text, err := os.ReadFile(filepath.Join(processDir, "mountinfo"))
	return ParseMounts(string(text)), err
}

var pathUnescaper = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// ParseMounts parses a mountinfo file, and skips malformed lines. procfs would reject all mounts for one that it cannot
// parse, such as one with a space in its options.
func ParseMounts(mountinfo string) (mounts []Mount) {
	for line := range strings.SplitSeq(mountinfo, "\n") {
		before, after, _ := strings.Cut(line, " - ")
		mount := strings.Split(before, " ")
		fileSystem := strings.SplitN(after, " ", 3)
		if len(mount) < 5 || len(fileSystem) < 3 {
			continue
		}
		mounts = append(mounts, Mount{Device: mount[2], Root: pathUnescaper.Replace(mount[3]), Point: pathUnescaper.Replace(mount[4]),
			Type: fileSystem[0], Options: fileSystem[2]})
	}
	return mounts
}
