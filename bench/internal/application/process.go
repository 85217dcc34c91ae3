package application

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/prometheus/procfs"

	"troupe/bench/internal/mesh"
	"troupe/wire"
)

// FindProcesses returns the id of the process at the client's end of each session's connection. It needs Linux.
//
// It looks only among the descendants of this process, which include the command's daemons because the command's
// supervisor adopts them. So it finds neither a client in Docker, nor one that somebody else has pointed at the proxies.
func FindProcesses(connections []mesh.ClientConnection) (map[wire.SessionID]int, error) {
	system, err := procfs.NewDefaultFS()
	if err != nil {
		return nil, err
	}
	sessionOf, err := sessionsBySocket(system, connections)
	if err != nil {
		return nil, err
	}
	all, err := system.AllProcs()
	if err != nil {
		return nil, err
	}
	children := make(map[int][]procfs.Proc)
	for _, p := range all {
		if stat, ended := p.Stat(); ended == nil {
			children[stat.PPID] = append(children[stat.PPID], p)
		}
	}
	found := make(map[wire.SessionID]int)
	// Parents come first, since a forked worker inherits sockets that it does not use.
	for queue := children[os.Getpid()]; len(queue) > 0; queue = append(queue[1:], children[queue[0].PID]...) {
		files, _ := queue[0].FileDescriptorTargets() // the process may have ended, or be another user's
		for _, file := range files {
			if session, is := sessionOf[file]; is && found[session] == 0 {
				found[session] = queue[0].PID
			}
		}
	}
	return found, nil
}

// sessionsBySocket names the clients' sockets as /proc/PID/fd does.
func sessionsBySocket(system procfs.FS, connections []mesh.ClientConnection) (map[string]wire.SessionID, error) {
	sessionOf := make(map[string]wire.SessionID)
	//lint:ignore SA1019 netlink is faster, but this runs once for a fault
	for _, read := range []func() (procfs.NetTCP, error){system.NetTCP, system.NetTCP6} { // Java reaches IPv4 through IPv6 sockets
		sockets, err := read()
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, s := range sockets {
			for _, c := range connections {
				if int(s.LocalPort) == c.ClientPort && int(s.RemPort) == c.ProxyPort && s.RemAddr.IsLoopback() {
					sessionOf[fmt.Sprintf("socket:[%d]", s.Inode)] = c.Session
				}
			}
		}
	}
	return sessionOf, nil
}
