package httpapi

import (
	"io"
	stdlog "log"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"

	"troupe/actors/internal/admin/httpapi/overload"
)

// backupCommands are the commands that a backup may send through the quorum port.
var backupCommands = []string{"configuration", "voting_view", "backup_barrier", "snapshot", "transactions"}

// BackupRefusal implements peerrpc.BackupHandler.
func (s *relayService) BackupRefusal(hasSecret bool) string {
	switch admin := &s.o.Info.Config.Admin; {
	case !admin.Enabled:
		return "it has admin.enableServer=false"
	case !hasSecret && admin.HTTPS != nil && admin.HTTPS.Only: // the tunnel must not get around the admin port's TLS settings
		return "it has admin.forceHttps=true and no quorum secret"
	}
	return ""
}

// ServeBackup implements peerrpc.BackupHandler.
func (s *relayService) ServeBackup(c net.Conn) {
	select {
	case s.anonymousSlots <- struct{}{}:
		defer func() { <-s.anonymousSlots }()
	default:
		return // the backup retries
	}
	plain := struct{ net.Conn }{c} // net/http would close a *tls.Conn, whose protocol is that of the quorum port
	listener := &singleConnListener{conn: plain, address: c.LocalAddr(), closed: make(chan struct{})}
	server := &http.Server{
		Handler:     http.HandlerFunc(s.serveBackupCommand),
		ReadTimeout: overload.IOTimeout, WriteTimeout: snapshotTimeout + overload.IOTimeout, MaxHeaderBytes: 16 << 10,
		ErrorLog: stdlog.New(io.Discard, "", 0), // errors of the client
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateClosed {
				_ = listener.Close() // cannot fail
			}
		},
	}
	_ = server.Serve(listener) // returns when the connection has ended
}

func (s *relayService) serveBackupCommand(w http.ResponseWriter, r *http.Request) {
	name, isCommand := strings.CutPrefix(r.URL.Path, relayedCommandsPath+"/")
	if !isCommand || !slices.Contains(backupCommands, name) {
		http.Error(w, "the quorum port serves only the commands of a backup", http.StatusNotFound)
		return
	}
	r.URL.Path, r.Host = s.o.Info.Config.Admin.CommandURL+"/"+name, "localhost" // no browser can open a tunnel, so DNS rebinding is no concern
	s.route(w, withOtherWay(r))
}

// singleConnListener is a net.Listener that yields one connection.
type singleConnListener struct {
	conn    net.Conn
	address net.Addr
	closed  chan struct{}
	closing sync.Once
}

// Accept implements net.Listener.
func (l *singleConnListener) Accept() (net.Conn, error) {
	if c := l.conn; c != nil {
		l.conn = nil
		return c, nil
	}
	<-l.closed
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (l *singleConnListener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return nil
}

// Addr implements net.Listener.
func (l *singleConnListener) Addr() net.Addr { return l.address }
