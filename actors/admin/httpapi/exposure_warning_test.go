package httpapi

import (
	"bytes"
	"net"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// TestAdminServer_WarnsWhenExposedWithOpenRootACL: there is a warning if other machines reach the port, and everybody has all permissions on the
// root znode.
func TestAdminServer_WarnsWhenExposedWithOpenRootACL(t *testing.T) {
	closed := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "a:b"}}, {Perms: wire.PermRead, ID: wire.ID{Scheme: "world", ID: "anyone"}}}
	for _, c := range []struct {
		at      string
		acl     []wire.ACL
		skipACL bool
		want    bool
	}{
		{"0.0.0.0", wire.OpenACL, false, true}, {"::", wire.OpenACL, false, true}, {"10.0.0.7", wire.OpenACL, false, true},
		{"127.0.0.1", wire.OpenACL, false, false}, {"0.0.0.0", closed, false, false}, {"0.0.0.0", closed, true, true},
	} {
		var log bytes.Buffer
		s := New(Options{Info: monitor.New(new(config.Config), metrics.NewRegistry()), Log: zerolog.New(&log),
			TreeStats: func(responder.Lists, time.Duration) (*responder.TreeStats, error) {
				return &responder.TreeStats{RootACL: c.acl, SkipACL: c.skipACL}, nil
			}})
		s.WarnIfUnprotected(&net.TCPAddr{IP: net.ParseIP(c.at), Port: 8080})
		if (log.Len() > 0) != c.want {
			t.Errorf("listening at %s with ACL %v: logged %q, want a warning: %t", c.at, c.acl, log.String(), c.want)
		}
	}
}
