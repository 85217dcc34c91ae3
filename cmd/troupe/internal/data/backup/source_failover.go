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
	"troupe/actors/security/tlsserver"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

// newSources lists the servers to back up from: that of cfg, those of o.OtherServers, then the remaining members. It
// assumes that the remaining members run on their own machines with the same zoo.cfg. Without cfg, it lists those of o.Listed.
func newSources(cfg *config.Config, o *Options) (all []*backupSource, err error) {
	if cfg == nil {
		return newListedSources(o), nil
	}
	has := func(id wire.ServerID) bool {
		return slices.ContainsFunc(all, func(s *backupSource) bool { return s.cfg.MyID == id })
	}
	for _, c := range append([]*config.Config{cfg}, o.OtherServers...) {
		listed := slices.ContainsFunc(cfg.Servers, func(s membership.Server) bool { return s.ID == c.MyID && s.QuorumPort == c.Self().QuorumPort })
		if c != cfg && knowsOwnID(c) && (!c.Ensemble() || !listed || has(c.MyID)) {
			return nil, fmt.Errorf("one of the zoo.cfg arguments (the one with clientPort=%d) is a duplicate or belongs to another ensemble: "+
				"give one zoo.cfg per server, all from the same ensemble", c.ClientPort)
		}
		s, err := newSource(c, o, tlsserver.LocalClientConfig)
		if err != nil {
			return nil, err
		}
		s.isRemote = c != cfg && onAnotherMachine(c.Admin.Address)
		if c.Ensemble() && knowsOwnID(c) && hasEncryptedQuorumPort(c) && onAnotherMachine(c.Admin.Address) {
			self := c.Self()
			if self.HasWildcard() {
				self.Host = c.Admin.Address
			}
			s.isRemote = true
			s.quorumAddress = self.QuorumAddress()
		}
		all = append(all, s)
	}
	if !cfg.Ensemble() {
		return all, nil
	}
	for _, one := range cfg.Servers {
		if has(one.ID) {
			continue
		}
		s, err := newSource(target.MemberConfig(one, cfg), o, func(h *tlsserver.HTTPS) (*tls.Config, error) {
			return h.PeerClientConfig(one.Host)
		})
		if err != nil {
			return nil, err
		}
		s.isRemote, s.quorumAddress = true, one.QuorumAddress()
		s.localAddress = cfg.SourceAddress()
		s.sharesPort = slices.ContainsFunc(all, func(other *backupSource) bool { return other.endpoint.String() == s.endpoint.String() })
		if !s.sharesPort || knowsOwnID(cfg) { // otherwise it may be one of the servers whose zoo.cfg was given
			all = append(all, s)
		}
	}
	return all, nil
}

// onAnotherMachine reports whether an address belongs to another machine, as happens when a zoo.cfg was copied from
// that machine.
func onAnotherMachine(address string) bool {
	if membership.IsWildcard(address) {
		return false
	}
	ips, _ := net.LookupIP(address) // the request reports a name that does not resolve
	if len(ips) == 0 || slices.ContainsFunc(ips, net.IP.IsLoopback) {
		return false
	}
	own, err := net.InterfaceAddrs()
	return err != nil || !slices.ContainsFunc(own, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && slices.ContainsFunc(ips, n.IP.Equal)
	})
}

// knowsOwnID reports whether cfg has the server's id. It returns false for an ensemble member whose myid file this user
// cannot read.
func knowsOwnID(cfg *config.Config) bool {
	return !cfg.Ensemble() || cfg.List().Lists(cfg.MyID)
}

// learnID takes the server id from the admin server's response if this user cannot read the myid file. It also takes
// the client ports from that id's server.N line.
func (s *backupSource) learnID(told wire.ServerID) {
	if knowsOwnID(s.cfg) {
		return
	}
	s.cfg.MyID = told
	if one, admin := s.cfg.Self(), s.cfg.Admin; one.ClientPort > 0 || one.SecurePort > 0 {
		*s.cfg = *target.MemberConfig(one, s.cfg)
		s.cfg.Admin = admin
	}
	s.cfg.Secure.Only = s.cfg.ClientPort == 0 && s.cfg.Secure.Port != 0
}

// name returns the server's name for messages.
func (s *backupSource) name() string {
	if s.listed != nil {
		return s.listed.Address
	}
	return fmt.Sprintf("server %d", s.cfg.MyID)
}

// exposesPassword reports whether a password would be sent in clear text to an unverified listener.
func (s *backupSource) exposesPassword() bool { return s.endpoint.Exposes(s.auth) }

// checkTimeout is how long a server may take to identify itself. A snapshot may take much longer.
const checkTimeout = 30 * time.Second

// connect verifies that the right server answers, and has it commit a barrier. Until close, later calls return the same
// result at once.
func (s *backupSource) connect(ctx context.Context, o *Options) error {
	if s.barrier != nil || s.connectErr != nil {
		return s.connectErr
	}
	s.connectErr = s.connectAdmin(ctx)
	if s.connectErr == nil {
		s.barrier, s.connectErr = s.commitBarrier(ctx, o)
	}
	// The admin port needs a super user, whereas the quorum port knows a member by its address.
	if IsAuthError(s.connectErr) && s.quorumAddress != "" && !s.tunneled && !s.endpoint.Verified {
		if s.useQuorumPort() == nil && s.verifyIdentity(ctx) == nil {
			s.barrier, s.connectErr = s.commitBarrier(ctx, o)
		}
	}
	return s.connectErr
}

// connectAdmin verifies that the right server answers on the admin port or, failing that, on the quorum port. If only
// the quorum port encrypts, the admin port of another machine is not used.
func (s *backupSource) connectAdmin(ctx context.Context) (err error) {
	if s.listed != nil {
		return s.connectListed(ctx, s.listed)
	}
	wouldExposeData := s.quorumAddress != "" && !s.endpoint.Verified && hasEncryptedQuorumPort(s.cfg)
	if s.tunneled || !s.sharesPort && !wouldExposeData {
		if err = s.verifyIdentity(ctx); err == nil || s.tunneled || s.quorumAddress == "" || ctx.Err() != nil {
			return err
		}
	}
	tunnelErr := s.useQuorumPort()
	if tunnelErr == nil {
		tunnelErr = s.verifyIdentity(ctx)
	}
	if tunnelErr != nil && err != nil {
		return fmt.Errorf("%w; through the quorum port: %w", err, tunnelErr)
	}
	return tunnelErr
}

var errCleartextPassword = errors.New("not backing up from this server, because the admin password would be sent in clear text: " +
	"set admin.forceHttps=true on the server")

// verifyIdentity verifies that the right server answers at the current URL.
func (s *backupSource) verifyIdentity(ctx context.Context) error {
	if s.isRemote && s.exposesPassword() {
		return errCleartextPassword
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(s.checkTimeout, checkTimeout))
	defer cancel()
	err := s.check(ctx)
	if err == nil {
		return s.verifyServer(ctx)
	}
	// Under admin.probesOnly, an admin port that is not bound to loopback takes this machine for another.
	if IsAuthError(err) && !s.isRemote && s.cfg.DataDir != "" {
		if socket, unreachable := remote.SocketEndpoint(ctx, s.cfg); unreachable == nil {
			s.endpoint.Close()
			s.endpoint = socket
			return s.check(ctx)
		}
	}
	return err
}

func (s *backupSource) close() {
	s.barrier, s.connectErr = nil, nil
	s.endpoint.Close()
}

// tryEachServer runs the callback against one server after another, starting with that of the zoo.cfg, until it
// succeeds. Servers whose barrier no quorum has confirmed are used only if there is no other.
func (t *run) tryEachServer(ctx context.Context, do func(context.Context) error) error {
	var tried sourceFailures
	var unconfirmed []*backupSource
	try := func(s *backupSource, err error) (done bool, _ error) {
		if err == nil {
			err = t.withServer(ctx, s, do)
		}
		if err == nil && len(tried) > 0 {
			t.done.Source, t.done.FailedSources = s.name(), tried.Error()
		}
		tried = append(tried, sourceFailure{s, err})
		return err == nil || ctx.Err() != nil || t.isPermanent(s, err), err
	}
	for _, s := range t.servers {
		err := s.connect(ctx, &t.Options)
		if err == nil && s.barrier.Unconfirmed != "" {
			unconfirmed, tried = append(unconfirmed, s), append(tried, sourceFailure{s, s.barrier.errUnconfirmed()})
		} else if done, err := try(s, err); done {
			return err
		}
	}
	if t.firstBarrier == nil || t.firstBarrier.Unconfirmed != "" {
		slices.SortStableFunc(unconfirmed, func(a, b *backupSource) int { return cmp.Compare(b.barrier.Zxid, a.barrier.Zxid) })
		for _, s := range unconfirmed {
			if done, err := try(s, nil); done {
				return err
			}
		}
	}
	if len(t.servers) == 1 {
		return tried[len(tried)-1].err
	}
	return tried
}

// withServer runs the callback against a server, unless it belongs to another ensemble than the server that responded first.
func (t *run) withServer(ctx context.Context, s *backupSource, do func(context.Context) error) error {
	if t.firstBarrier == nil {
		t.firstBarrier = s.barrier
	}
	if first, its := t.firstBarrier.ClusterID, s.barrier.ClusterID; first != its && first != "" && its != "" {
		return fmt.Errorf("the server belongs to another ensemble: its cluster id is %s, and not %s", its, first)
	}
	t.backupSource = s
	return do(ctx)
}

// isPermanent reports whether trying another server is pointless: the backup's storage has failed, or the zoo.cfg's own
// server has refused the credentials. Another member may refuse a backup that the own server accepts as its OS user.
func (t *run) isPermanent(s *backupSource, err error) bool {
	_, storageFailed := errors.AsType[*fs.PathError](err)
	ownServerRefused := s == t.servers[0] && IsAuthError(err)
	return storageFailed || ownServerRefused
}

// allLackLog reports whether an error of tryEachServer says of every server that it lacks the log.
func allLackLog(err error) bool {
	tried, _ := errors.AsType[sourceFailures](err)
	return !slices.ContainsFunc(tried, func(f sourceFailure) bool {
		_, lacks := errors.AsType[*logGapError](f.err)
		return !lacks
	})
}

// unavailableError means that a server is not running, or does not serve clients.
type unavailableError struct{ error }

func (e *unavailableError) Unwrap() error { return e.error }

// authError means that a server has refused the credentials.
type authError struct{ error }

// IsAuthError reports whether an error of TakeBackup is a server's refusal of the credentials.
func IsAuthError(err error) bool {
	_, is := errors.AsType[*authError](err)
	return is
}

func (e *authError) Unwrap() error { return e.error }

// sourceFailure is the error with which one server failed as a backup source.
type sourceFailure struct {
	*backupSource
	err error
}

// sourceFailures are the errors of all servers that were asked.
type sourceFailures []sourceFailure

func (f sourceFailures) Error() string {
	all := make([]string, len(f))
	for i, one := range f {
		all[i] = one.name() + ": " + one.err.Error()
	}
	return strings.Join(all, "; ")
}

// Unwrap is for errors.Is and errors.As.
func (f sourceFailures) Unwrap() []error {
	all := make([]error, len(f))
	for i := range f {
		all[i] = f[i].err
	}
	return all
}
