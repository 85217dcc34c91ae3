package httpapi

import (
	"net"
)

// WarnIfUnprotected logs a warning if the admin server is reachable from other machines and lets anonymous callers export all
// data. Call it once the server serves clients.
func (s *Server) WarnIfUnprotected(at net.Addr) {
	if tcp, ok := at.(*net.TCPAddr); !ok || tcp.IP.IsLoopback() {
		return
	}
	d, err := s.tree.describe()
	if err != nil || d == nil || !s.accessRules(d, "").AllowsAnonymousExport() {
		return // the root ACL cannot be read; /readyz reports the cause
	}
	s.o.Log.Warn().Str("code", "admin_server_open").Stringer("address", at).
		Msg("anybody who reaches the admin server can read all data, since the root znode (/) is open to everybody: " +
			"set an ACL on the root znode, or set admin.serverAddress=127.0.0.1")
}
