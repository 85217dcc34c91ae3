package datadir

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"
)

const (
	// announcementTimeout is short, because a server that is paused must not hold up the commands that examine it.
	announcementTimeout  = time.Second
	maxAnnouncementBytes = 64 << 10
)

// announcementSocket returns the name of a process's abstract socket. Containers may share these names, and use equal pids.
func announcementSocket(pid int) string {
	namespace, _ := os.Readlink("/proc/self/ns/pid") // without /proc, the pid alone must do
	return fmt.Sprintf("@troupe/announcement/%s/%d", namespace, pid)
}

// Announce gives the result of text, which must be short and have no secret, to each process that calls Announcement with
// this process's pid. It needs no file, and ends when stop is called.
func Announce(text func() []byte) (stop func()) {
	ln, err := net.Listen("unix", announcementSocket(os.Getpid()))
	if err != nil {
		return func() {} // callers of Announcement must do without it anyway
	}
	go answerEach(ln, text)
	return func() { _ = ln.Close() } // nothing is buffered
}

// answerEach writes text to each connection of a listener, until the listener is closed.
func answerEach(ln net.Listener, text func() []byte) {
	for {
		c, err := ln.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // out of file descriptors
			time.Sleep(watchInterval)
		default:
			_, _ = c.Write(text()) // fits into the socket's buffer, and fails only if the caller is gone
			_ = c.Close()
		}
	}
}

// Announcement returns what a process in this network and PID namespace announces, or nil.
func Announcement(pid int) []byte {
	c, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: announcementSocket(pid), Net: "unix"})
	if err != nil {
		return nil
	}
	defer c.Close()
	peer, err := peerCredentials(c)
	if err != nil || int(peer.Pid) != pid || c.SetDeadline(time.Now().Add(announcementTimeout)) != nil {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(c, maxAnnouncementBytes))
	if err != nil {
		return nil
	}
	return text
}
