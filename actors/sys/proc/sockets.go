package proc

import (
	"bufio"
	"io"
	"iter"
	"os"
	"strconv"
	"strings"
)

// ListeningSockets returns the port of each listening TCP socket, under the name that OpenFiles gives the socket. Unlike
// procfs.NetTCP, it does not read the connections, of which a server has one for each client.
func ListeningSockets() map[string]int {
	ports := map[string]int{}
	for _, path := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		if table, err := os.Open(path); err == nil { // a machine may have no IPv6
			readListeners(table, ports)
			_ = table.Close() // it was only read
		}
	}
	return ports
}

// readListeners reads a table up to its first connection. The kernel lists the listeners first.
func readListeners(table io.Reader, ports map[string]int) {
	const addressColumn, stateColumn, inodeColumn = 1, 3, 9
	const synReceived, listening = "03", "0A"
	lines := bufio.NewScanner(table)
	lines.Scan() // the heading
	for lines.Scan() {
		columns := strings.Fields(lines.Text())
		if len(columns) <= inodeColumn {
			return
		}
		switch columns[stateColumn] {
		case listening:
			_, hex, _ := strings.Cut(columns[addressColumn], ":")
			if port, err := strconv.ParseUint(hex, 16, 16); err == nil {
				ports["socket:["+columns[inodeColumn]+"]"] = int(port)
			}
		case synReceived: // before Linux 4.4, each listener is followed by its handshakes
		default:
			return
		}
	}
}

// OpenFiles yields what the descriptors of a process refer to, lowest first, and nothing if the process is gone or
// hidden. It reads only as far as the caller iterates, so finding a server's listener does not read its connections.
func OpenFiles(pid int) iter.Seq[string] {
	const batch = 64
	return func(yield func(string) bool) {
		path := "/proc/" + strconv.Itoa(pid) + "/fd/"
		dir, err := os.Open(path)
		if err != nil {
			return
		}
		defer dir.Close()
		for err == nil {
			var names []string
			names, err = dir.Readdirnames(batch)
			for _, name := range names {
				if target, closed := os.Readlink(path + name); closed == nil && !yield(target) {
					return
				}
			}
		}
	}
}
