package httpapi

import (
	"net"
	"time"
)

// exposureInterval is how often the ACLs are checked, since clients can open a way at any time.
const exposureInterval = 2 * time.Second

// ReportExposure logs a warning for each way around the client port's rules that the admin server leaves open to other
// machines. Call it once the server serves clients. It returns when stop is closed, or when ACLs cannot matter.
func (s *Server) ReportExposure(at net.Addr, stop <-chan struct{}) {
	if tcp, ok := at.(*net.TCPAddr); !ok || tcp.IP.IsLoopback() {
		return
	}
	if s.o.Info.Config.AdminPortSkipsCertificates() {
		s.o.Log.Warn().Str("code", "admin_port_without_certificate").Stringer("address", at).
			Msg("clients need a certificate, but other machines reach the admin server without one: " +
				"set admin.forceHttps=true and admin.needClientAuth=true, or set admin.serverAddress=127.0.0.1")
	}
	if s.o.Info.Config.Admin.SuperUsersOnly {
		return
	}
	var reported exposures
	for {
		s.warnOfACLs(at, &reported)
		select {
		case <-stop:
			return
		case <-time.After(exposureInterval):
		}
	}
}

// exposures records the warnings that have been logged. Each is logged once, because an ephemeral znode with an ACL would
// otherwise repeat them whenever it comes and goes.
type exposures struct{ anonymousExport, claimableRoot bool }

func (s *Server) warnOfACLs(at net.Addr, reported *exposures) {
	d, err := s.tree.describe()
	if err != nil || d == nil {
		return // the root ACL cannot be read; /readyz reports the cause
	}
	rules := s.accessRules(d, "")
	if rules.AllowsAnonymousExport() && !reported.anonymousExport {
		reported.anonymousExport = true
		s.o.Log.Warn().Str("code", "admin_server_open").Stringer("address", at).
			Msg("anybody who reaches the admin server can read all data, since the root znode (/) is open to everybody: " +
				"set an ACL on the root znode, or set admin.serverAddress=127.0.0.1")
	}
	if rules.AnybodyMayClaimRoot() && !reported.claimableRoot {
		reported.claimableRoot = true
		s.o.Log.Warn().Str("code", "admin_root_claimable").Stringer("address", at).
			Msg("any client can claim the root znode (/) with setAcl, and then export the znodes that ACLs hide from it through the admin server: " +
				"set admin.superUsersOnly=true, take the permission a on / from world:anyone, or set admin.serverAddress=127.0.0.1")
	}
}
