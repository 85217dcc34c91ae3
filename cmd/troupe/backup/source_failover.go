package backup

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/actors/config/serverlist"
	"troupe/actors/security/tlsserver"
	"troupe/wire"
)

// newSources lists the servers to back up from: that of cfg, those of o.OtherServers, then the remaining members. It
// assumes that the remaining members run on their own machines with the same zoo.cfg.
func newSources(cfg *config.Config, o *Options) (all []*source, err error) {
	has := func(id wire.ServerID) bool {
		return slices.ContainsFunc(all, func(s *source) bool { return s.cfg.MyID == id })
	}
	for _, c := range append([]*config.Config{cfg}, o.OtherServers...) {
		listed := slices.ContainsFunc(cfg.Servers, func(s serverlist.Server) bool { return s.ID == c.MyID && s.QuorumPort == c.Self().QuorumPort })
		if c != cfg && knowsOwnID(c) && (!c.Ensemble() || !listed || has(c.MyID)) {
			return nil, fmt.Errorf("one of the zoo.cfg arguments (the one with clientPort=%d) is a duplicate or belongs to another ensemble: give one zoo.cfg per server, all from the same ensemble", c.ClientPort)
		}
		s, err := newSource(c, o, tlsserver.LocalClientConfig)
		if err != nil {
			return nil, err
		}
		s.remote = c != cfg && onAnotherMachine(c.Admin.Address)
		all = append(all, s)
	}
	if !cfg.Ensemble() {
		return all, nil
	}
	for _, one := range cfg.Servers {
		if has(one.ID) {
			continue
		}
		s, err := newSource(configOf(one, cfg), o, func(h *tlsserver.HTTPS) (*tls.Config, error) {
			return tlsserver.PeerClientConfig(h.KeyStore, h.TrustStore, one.Host)
		})
		if err != nil {
			return nil, err
		}
		s.remote = true
		if !slices.ContainsFunc(all, func(other *source) bool { return other.url == s.url }) {
			all = append(all, s)
		}
	}
	return all, nil
}

// MemberConfigs returns a configuration for each member of the ensemble, derived from cfg, with cfg first.
func MemberConfigs(cfg *config.Config) []*config.Config {
	all := []*config.Config{cfg}
	for _, one := range cfg.Servers {
		if cfg.Ensemble() && one.ID != cfg.MyID {
			all = append(all, configOf(one, cfg))
		}
	}
	return all
}

// onAnotherMachine reports whether an address belongs to another machine, as happens when a zoo.cfg was copied from
// that machine.
func onAnotherMachine(address string) bool {
	ip := net.ParseIP(address)
	if ip == nil || ip.IsUnspecified() || ip.IsLoopback() {
		return false
	}
	own, err := net.InterfaceAddrs()
	return err != nil || !slices.ContainsFunc(own, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip)
	})
}

// configOf derives another member's configuration from cfg.
func configOf(one serverlist.Server, cfg *config.Config) *config.Config {
	orHost := func(address string) string { // replaces a wildcard address
		if serverlist.IsWildcard(address) {
			return one.Host
		}
		return address
	}
	c := *cfg
	c.MyID, c.Admin.Address, c.ClientAddress, c.Secure.Address = one.ID, one.Host, orHost(one.ClientAddress), orHost(one.SecureAddress)
	if one.ClientPort > 0 {
		c.ClientPort = one.ClientPort
	}
	if one.SecurePort > 0 {
		c.Secure.Port = one.SecurePort
	}
	return &c
}

// knowsOwnID reports whether cfg has the server's id. It returns false for an ensemble member whose myid file this user
// cannot read.
func knowsOwnID(cfg *config.Config) bool {
	return !cfg.Ensemble() || slices.ContainsFunc(cfg.Servers, func(one serverlist.Server) bool { return one.ID == cfg.MyID })
}

// learnID takes the server id from the admin server's response if this user cannot read the myid file. It also takes
// the client ports from that id's server.N line.
func (s *source) learnID(told wire.ServerID) {
	if knowsOwnID(s.cfg) {
		return
	}
	s.cfg.MyID = told
	if one, admin := s.cfg.Self(), s.cfg.Admin; one.ClientPort > 0 || one.SecurePort > 0 {
		*s.cfg = *configOf(one, s.cfg)
		s.cfg.Admin = admin
	}
	s.cfg.Secure.Only = s.cfg.ClientPort == 0 && s.cfg.Secure.Port != 0
}

// name returns the server's name for messages.
func (s *source) name() string { return fmt.Sprintf("server %d", s.cfg.MyID) }

// exposesPassword reports whether a password would be sent in clear text to an unverified listener.
func (s *source) exposesPassword() bool {
	_, password, _ := strings.Cut(s.auth, " ")
	return password != "" && !strings.HasPrefix(s.url, "https:")
}

// checkTimeout is how long a server may take to identify itself. A snapshot may take much longer.
const checkTimeout = 30 * time.Second

// errStale means that a server may lack the latest writes.
var errStale = errors.New("the server could not sync with its leader")

// connect verifies that the right server answers, and syncs it with its leader. It returns errStale if the sync fails.
// Once the right server has answered, later calls return nil.
func (s *source) connect(ctx context.Context, catchUp func(context.Context, *config.Config) (string, func(), error)) (err error) {
	if s.reached {
		return nil
	}
	soon, cancel := context.WithTimeout(ctx, cmp.Or(s.checkTimeout, checkTimeout))
	defer cancel()
	if err := s.check(soon); err != nil {
		return err
	}
	if err := s.verifyServer(soon); err != nil {
		return err
	}
	s.reached = true
	if catchUp != nil {
		s.list, s.end, s.syncErr = catchUp(ctx, s.cfg)
	}
	if s.syncErr != nil {
		return fmt.Errorf("%w: %w", errStale, s.syncErr)
	}
	return nil
}

func (s *source) close() {
	if s.end != nil {
		s.end()
	}
	s.end, s.reached, s.syncErr = nil, false, nil
	s.client.CloseIdleConnections()
}

// tryEachServer runs the callback against one server after another, starting with that of the zoo.cfg, until it
// succeeds. A server that may lag its leader is tried last. It is skipped if an up-to-date server has already purged
// the needed log, because a snapshot from the up-to-date server is newer.
func (t *run) tryEachServer(ctx context.Context, do func(context.Context) error) error {
	var tried failures
	gone := false // an up-to-date server no longer has the log
	queue := slices.Clone(t.servers)
	slices.SortStableFunc(queue, func(a, b *source) int { return cmp.Compare(a.rank(), b.rank()) })
	for i := 0; i < len(queue); i++ {
		s := queue[i]
		if gone && s.syncErr != nil {
			continue
		}
		err := errors.New("not backing up from this server, because the admin password would be sent in clear text: set admin.forceHttps=true on the server")
		if !s.remote || !s.exposesPassword() {
			err = s.connect(ctx, t.SyncWithLeader)
		}
		if errors.Is(err, errStale) && len(t.servers) > 1 {
			queue = append(queue, s)
		} else if err == nil || errors.Is(err, errStale) {
			t.source = s
			err = do(ctx)
		}
		if err == nil {
			t.noteSource(tried)
			return nil
		}
		if ctx.Err() != nil || isPermanent(err) {
			return err
		}
		if tried = append(tried, failure{s, err}); s.syncErr == nil {
			gone = gone || errors.As(err, new(*logGapError))
		}
	}
	if len(t.servers) == 1 {
		return tried[0].err
	}
	return tried
}

// rank returns a sort key that puts servers that may lag their leader last.
func (s *source) rank() int {
	if s.syncErr != nil {
		return 1
	}
	return 0
}

// noteSource records in the result which servers failed and which one succeeded.
func (t *run) noteSource(tried failures) {
	if t.source.list != "" {
		t.m.Membership = t.source.list
	}
	if t.done.SyncErr = t.source.syncErr; len(tried) > 0 {
		t.done.Source, t.done.FailedSources = t.source.name(), tried.Error()
	}
}

// isPermanent reports whether trying another server is pointless: the backup's storage has failed, or the credentials
// were refused.
func isPermanent(err error) bool {
	var disk *fs.PathError
	var login *authError
	return !errors.Is(err, errStale) && (errors.As(err, &disk) || errors.As(err, &login)) // errStale may wrap a PathError about a key file
}

// authError means that a server has refused the credentials.
type authError struct{ error }

// IsAuthError reports whether an error of TakeBackup is a server's refusal of the credentials.
func IsAuthError(err error) bool {
	_, is := errors.AsType[*authError](err)
	return is
}

func (e *authError) Unwrap() error { return e.error }

// failure is the error with which one server failed as a backup source.
type failure struct {
	*source
	err error
}

// failures are the errors of all servers that were asked.
type failures []failure

func (f failures) Error() string {
	all := make([]string, len(f))
	for i, one := range f {
		all[i] = one.name() + ": " + one.err.Error()
	}
	return strings.Join(all, "; ")
}

// Unwrap is for errors.Is and errors.As.
func (f failures) Unwrap() []error {
	all := make([]error, len(f))
	for i := range f {
		all[i] = f[i].err
	}
	return all
}
