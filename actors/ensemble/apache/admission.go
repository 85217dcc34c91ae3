package apache

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/config"
	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/security/trust"
	"troupe/cluster/apache"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/peermsg"
	"troupe/wire/probe"
)

// The old leader accepts whatever a new server forwards, and does not tell what it requires of its own clients. So under
// each old leader, a new server tries the old client ports as the least authenticated client that it admits itself. It
// resumes a session that it has created through the leader, which no other ensemble knows.

// admissionTimeout limits one check of all old client ports.
const admissionTimeout = 8 * time.Second

// admissionRetryInterval is the time between two checks while the result keeps this server from serving.
const admissionRetryInterval = 10 * time.Second

// The client ports in ZooKeeper's documentation. Its membership names the real ones only if its server.N lines do.
const (
	usualClientPort = 2181
	usualSecurePort = 2281
)

// admission is the result of a check. All fields are empty if the old servers admit this server's clients.
type admission struct {
	Finding string `json:"finding"`
	// LacksAuth says that the old servers require authentication which this server does not. It then serves no client.
	LacksAuth bool `json:"lacks_auth"`

	foundOnlyTLS bool   // the finding holds only if the old servers have no plaintext port
	unchecked    string // why there is no result
}

// after returns the result that holds if a check yields a, given the earlier one, which may be nil.
func (a admission) after(earlier *admission) admission {
	switch {
	case earlier == nil || earlier.unchecked != "":
	case a.unchecked != "": // the operator has closed the old client ports
		return *earlier
	case a.foundOnlyTLS && !earlier.LacksAuth: // the operator has closed only the plaintext ones so far, after moving their clients here
		a.LacksAuth = false
	}
	return a
}

// testClient is the least authenticated client that this server admits.
type testClient struct {
	session     wire.SessionID // 0 for a new one
	Plaintext   bool           `json:"plaintext"` // it needs no TLS
	Certificate bool           `json:"certificate"`
	Digest      bool           `json:"digest"` // it authenticates with the digest scheme, which accepts any password
}

// weakestClient returns false if this server admits only clients that know a SASL credential.
func weakestClient(c *config.Config) (testClient, bool) {
	s := &c.Secure
	ip := net.ParseIP(c.ClientAddress)
	onlyLocalPlaintext := s.Port != 0 && ip.IsLoopback()
	weakest := testClient{Plaintext: !s.Only && !onlyLocalPlaintext}
	weakest.Certificate = !weakest.Plaintext && NeedsCertificate(c)
	switch required := s.Login.Required; {
	case len(required) == 0, slices.Contains(required, "ip"):
	case slices.Contains(required, "digest"):
		weakest.Digest = true
	case slices.Contains(required, "x509"):
		weakest = testClient{Certificate: true}
	default:
		return testClient{}, false
	}
	return weakest, true
}

// NeedsCertificate reports whether a server's TLS client port requires a certificate.
func NeedsCertificate(c *config.Config) bool {
	return c.Secure.ClientAuth == tls.RequireAndVerifyClientCert
}

// AdmitsAnonymous reports whether an old server lets a client read that shows nothing but the certificate which its port
// may need. It creates a session there.
func AdmitsAnonymous(ctx context.Context, c *config.Config, address string, isTLS bool) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	_, err := testClient{Certificate: NeedsCertificate(c)}.try(ctx, c, clientPort{address, isTLS})
	if errors.Is(err, wire.SessionClosedSasl) {
		return false, nil
	}
	return err == nil, err
}

// startAdmissionCheck begins a check, unless a cutover is in progress or there is no leader.
func (f *Follower) startAdmissionCheck(c actor.Context) (hasBegun bool) {
	_, needed := weakestClient(f.o.OldEnsemble.config)
	needed = needed && !f.isVoter && f.hasOldLeader()
	f.o.OldEnsemble.update(func(p *peermsg.Migration) { p.CheckingAdmission = needed })
	f.sinceAdmissionCheck = 0
	if needed {
		f.step(c, apache.OpenTestSession{})
		f.step(c, apache.Sync{Request: &testSessionOpened{}})
	}
	return needed
}

// repeatRefusedAdmissionCheck notices that the operator has changed the old servers, or has opened a port.
func (f *Follower) repeatRefusedAdmissionCheck(c actor.Context, elapsed time.Duration) {
	if p := f.o.OldEnsemble.Progress(); !p.AdmitsUnauthenticated || p.CheckingAdmission || f.acceptedConn != f.leaderConn {
		return
	}
	if f.sinceAdmissionCheck += elapsed; f.sinceAdmissionCheck >= admissionRetryInterval {
		f.startAdmissionCheck(c)
	}
}

func (f *Follower) onTestSessionOpened(c actor.Context) {
	e := f.o.OldEnsemble
	weakest, _ := weakestClient(e.config)
	weakest.session = f.learner.TestSession()
	from := f.leaderConn
	self := c.Self()
	root := c.ActorSystem().Root
	go func() {
		result := checkAdmission(f.lifetime, e.config, weakest, e.oldClientAddresses(f.lifetime))
		root.Send(self, &admissionChecked{from, e.recordAdmission(result)})
	}()
}

func (f *Follower) onAdmissionChecked(c actor.Context, m *admissionChecked) {
	if m.from != f.leaderConn && !f.isVoter {
		return // the next connection has its own check
	}
	f.o.OldEnsemble.setAdmission(m.result)
	if m.from == f.leaderConn {
		f.step(c, apache.CloseTestSession{})
		f.serveIfAdmitted(c)
	}
}

// serveIfAdmitted begins to serve clients, or turns them away if this server lacks authentication.
func (f *Follower) serveIfAdmitted(c actor.Context) {
	e := f.o.OldEnsemble
	switch a := e.admission(); {
	case !f.hasOldLeader(), f.acceptedConn != f.leaderConn, f.serving && !a.LacksAuth:
	case !a.LacksAuth:
		f.serve(c)
	default:
		f.suspend(c)
		c.Send(c.Parent(), &role.TurnAwayClients{})
		why := reason.TakeoverLacksAuth.New(a.Finding)
		if e.state.UnavailableReason().Code != why.Code {
			e.log.Warn().Str("code", why.Code).Msg(why.Text)
		}
		e.state.SetUnavailableReason(why)
	}
}

func (m *Migration) admission() admission {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lastAdmission == nil {
		return admission{}
	}
	return *m.lastAdmission
}

// recordAdmission returns the result that holds after a check, and writes it to disk.
func (m *Migration) recordAdmission(checked admission) admission {
	m.recording.Lock()
	defer m.recording.Unlock()
	result := checked.after(m.recordedAdmission)
	if result.unchecked != "" || m.recordedAdmission != nil && result == *m.recordedAdmission {
		return result
	}
	m.recordedAdmission = &result
	if err := saveAdmission(m.config, result); err != nil {
		m.log.Warn().Str("code", "takeover_admission_unrecorded").Err(err).Msg("cannot record which clients the old servers admit")
	}
	return result
}

// setAdmission ends a check.
func (m *Migration) setAdmission(a admission) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastAdmission = &a
	m.progress.CheckingAdmission = false
	m.progress.AdmitsUnauthenticated = a.LacksAuth
}

// hasAdmission reports whether a check has ended since the process has started.
func (m *Migration) hasAdmission() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lastAdmission != nil
}

// oldClientAddresses returns the addresses at which the old servers may serve clients.
func (e *OldEnsemble) oldClientAddresses(ctx context.Context) (addresses []string) {
	if p := e.preparation; p != nil { // the other addresses may have Troupe by now
		if p.Inspect(ctx, e.config).OldServerMode == "" {
			return nil
		}
		return []string{p.ClosedAddress()}
	}
	ports := []int{e.config.ClientPort, e.config.Secure.Port}
	for _, s := range e.oldMembership().servers {
		addresses = append(addresses, clientAddresses(s.Host, s.ClientPort, s.SecurePort)...)
		ports = append(ports, s.ClientPort, s.SecurePort)
	}
	for _, address := range e.servers {
		host, _, _ := net.SplitHostPort(address) // the configuration has validated it
		addresses = append(addresses, clientAddresses(host, ports...)...)
		if host != "localhost" && !net.ParseIP(host).IsLoopback() { // servers that share a machine cannot all have the usual ports
			addresses = append(addresses, clientAddresses(host, usualClientPort, usualSecurePort)...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(addresses)))
}

// checkAdmission tries addresses until an old server admits a client. It uses one at a time, because a session has one
// connection.
func checkAdmission(ctx context.Context, c *config.Config, weakest testClient, addresses []string) admission {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	var authenticationAt, certificateAt, tlsAt string
	var hasPlaintext bool // an old server has a plaintext port, but has not served the client there, as during its start
	for port := range findClientPorts(ctx, addresses) {
		offersTLS, err := weakest.try(ctx, c, port)
		switch {
		case err == nil && port.isTLS && weakest.Plaintext:
			tlsAt = cmp.Or(tlsAt, port.address)
		case err == nil:
			return admission{}
		case weakest.Certificate && !port.isTLS: // the certificate might have been enough
		case errors.Is(err, wire.SessionClosedSasl):
			authenticationAt = cmp.Or(authenticationAt, port.address)
		case !port.isTLS && !errors.Is(err, client.ErrSessionExpired):
			hasPlaintext = true
		case offersTLS && !weakest.Certificate && ctx.Err() == nil && !errors.Is(err, client.ErrSessionExpired):
			certificateAt = cmp.Or(certificateAt, port.address)
		}
	}
	switch {
	case authenticationAt != "":
		return admission{LacksAuth: true, Finding: fmt.Sprintf("the old server at %s requires clients to authenticate, but this server "+
			"does not: copy sessionRequireClientSASLAuth or enforce.auth.*, and the SASL settings, "+
			"from the old servers' zoo.cfg or JVM flags, and restart this server", authenticationAt)}
	case tlsAt != "":
		return admission{Finding: fmt.Sprintf("the old server at %s requires TLS, and no other old client port was found, "+
			"but this server admits clients without: copy the old servers' ssl.* settings, and remove clientPort", tlsAt)}
	case certificateAt != "" && !(hasPlaintext && weakest.Plaintext):
		return admission{LacksAuth: true, foundOnlyTLS: true, Finding: fmt.Sprintf("the old server at %s requires a client certificate, "+
			"but this server does not: copy the old servers' ssl.* settings, remove clientPort, and restart this server. "+
			"If the old servers also have a plaintext port, let this server reach it", certificateAt)}
	}
	return admission{unchecked: "No old client port could be tried: check yourself that the new servers require the same authentication as the old ones"}
}

// clientPort is an open port of a server other than Troupe.
type clientPort struct {
	address string
	isTLS   bool
}

// fifthByteDelay lets a plaintext port answer first. With unread input it would reset the connection, which can lose the
// answer.
const fifthByteDelay = 500 * time.Millisecond

// findClientPorts examines addresses in parallel, and closes the channel after the last.
func findClientPorts(ctx context.Context, addresses []string) <-chan clientPort {
	found := make(chan clientPort, len(addresses))
	var examining sync.WaitGroup
	for _, address := range addresses {
		examining.Go(func() {
			conn, err := (&net.Dialer{Timeout: askTimeout}).DialContext(ctx, "tcp", address)
			if err != nil {
				return
			}
			// A plaintext port answers. A TLS port waits for the fifth byte of a record's header, and then hangs up. Only such a
			// port may get a ClientHello, which a plaintext port would take for the length of a huge request.
			defer time.AfterFunc(fifthByteDelay, func() { _, _ = conn.Write([]byte("\n")) }).Stop() // if it fails, so does the read
			answer, _ := probe.Exchange(ctx, conn, []byte("srvr"), 4<<10)                           // either may end with a reset
			if ctx.Err() == nil && !troupeVersion.Match(answer) {
				found <- clientPort{address, len(answer) == 0 || answer[0] == tlsAlert}
			}
		})
	}
	go func() {
		examining.Wait()
		close(found)
	}()
	return found
}

// try makes one read at a port, and reports whether the server has shown a certificate.
func (t testClient) try(ctx context.Context, c *config.Config, port clientPort) (offersTLS bool, err error) {
	o := client.Options{Servers: []string{port.address}, SessionTimeout: 2 * admissionTimeout, ConnectTimeout: admissionTimeout}
	if t.session != 0 {
		o.Session = t.session
		o.Password = zookeeper.SessionPassword(t.session)
	}
	if t.Digest {
		o.Auth = []wire.Auth{{Scheme: "digest", Auth: []byte("troupe-probe:none")}}
	}
	if port.isTLS {
		// The server is not verified: the session has no rights, and gets no data.
		settings := &tls.Config{InsecureSkipVerify: true, CipherSuites: trust.ClientSuites(), VerifyConnection: func(tls.ConnectionState) error {
			offersTLS = true
			return nil
		}}
		if t.Certificate {
			if settings.Certificates, err = c.Secure.Stores().ForDialing().Key.Keys(); err != nil {
				return false, err
			}
		}
		o.TLS = func(string) *tls.Config { return settings }
	}
	conn, err := client.Dial(ctx, o)
	if err != nil {
		return offersTLS, err
	}
	defer conn.Abandon()
	_, err = conn.Exists(ctx, "/", false)
	if t.session == 0 {
		_ = conn.Close(ctx) // the session is empty, and may as well expire
	}
	if errors.Is(err, wire.NoAuth) { // the client is admitted, and the root has an ACL
		err = nil
	}
	return offersTLS, err
}
