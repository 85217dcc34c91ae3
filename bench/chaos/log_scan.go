package chaos

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"regexp"

	"troupe/bench/internal/mesh"
)

// BugPattern matches log lines that indicate a bug in the server. Other actor panics may be caused by an injected
// fault.
var BugPattern = regexp.MustCompile(`"panic":"runtime error: [^"]*|^panic: .*|^fatal error: .*|^WARNING: DATA RACE`)

// maxLineLength is the length limit of a log line, in bytes. A panic is logged on one line with its stack.
const maxLineLength = 1 << 20

// readLogs searches the servers' logs for signs of bugs.
func readLogs(servers *mesh.Ensemble) (all []string, err error) {
	for i, s := range servers.Servers {
		found, err := FindBugs(s.LogPath)
		if err != nil {
			return nil, fmt.Errorf("log of server.%d: %w", i+1, err)
		}
		for _, f := range found {
			all = append(all, fmt.Sprintf("server.%d: %s", i+1, f))
		}
	}
	return all, nil
}

// FindBugs returns the lines of a log that indicate a bug.
func FindBugs(file string) (found []string, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, maxLineLength)
	for lines.Scan() {
		if what := BugPattern.Find(lines.Bytes()); what != nil {
			found = append(found, string(what))
		}
	}
	return found, errors.Join(lines.Err(), f.Close())
}
