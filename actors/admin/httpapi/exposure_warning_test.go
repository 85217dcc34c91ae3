package httpapi

import (
	"bytes"
	"net"
	"regexp"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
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
		stopped := make(chan struct{})
		close(stopped)
		s.ReportExposure(&net.TCPAddr{IP: net.ParseIP(c.at), Port: 8080}, stopped)
		if (log.Len() > 0) != c.want {
			t.Errorf("listening at %s with ACL %v: logged %q, want a warning: %t", c.at, c.acl, log.String(), c.want)
		}
	}
}

func TestReportExposure_WarnsOnceAsSoonAsAWayIsOpen(t *testing.T) {
	hide := func(f *fakeServer) { f.tree = &responder.TreeStats{RootACL: wire.OpenACL, HasPrivateZnodes: true} }
	for name, c := range map[string]struct {
		configure, later func(*fakeServer)
		want             []string
	}{
		"nothing is hidden":             {configure: (*fakeServer).requireAuth},
		"a znode is hidden later":       {configure: (*fakeServer).requireAuth, later: hide, want: []string{"admin_root_claimable"}},
		"nothing is protected at first": {later: hide, want: []string{"admin_server_open", "admin_root_claimable"}},
		"only super users administer":   {configure: (*fakeServer).reserveForSuperUsers, later: hide},
		"the tree comes later":          {configure: (*fakeServer).loseQuorum, later: hide, want: []string{"admin_root_claimable"}},
		"clients need a certificate":    {configure: (*fakeServer).requireCertificate, want: []string{"admin_port_without_certificate"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, stop := newFakeServer(t), make(chan struct{})
			var mu sync.Mutex // guards f.tree
			var log bytes.Buffer
			f.cfg.Admin.Address = ""
			f.options.Log = zerolog.New(&log)
			f.options.TreeStats = func(responder.Lists, time.Duration) (*responder.TreeStats, error) {
				mu.Lock()
				defer mu.Unlock()
				return f.tree, nil
			}
			if c.configure != nil {
				c.configure(f)
			}
			var reporting sync.WaitGroup
			s := f.start()
			reporting.Go(func() { s.ReportExposure(&net.TCPAddr{IP: net.IPv4zero}, stop) })
			time.Sleep(time.Minute)
			if c.later != nil {
				mu.Lock()
				c.later(f)
				mu.Unlock()
			}
			time.Sleep(time.Minute)
			close(stop)
			reporting.Wait()
			f.stop()
			var got []string
			for _, found := range regexp.MustCompile(`"code":"(admin_\w+)"`).FindAllStringSubmatch(log.String(), -1) {
				got = append(got, found[1])
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: logged %q, want %q", name, got, c.want)
			}
		})
	}
}
