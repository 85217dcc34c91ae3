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

// The client ports in ZooKeeper's documentation. Its membership names the real ones only if its server.N lines do.
const (
	usualClientPort = 2181
	usualSecurePort = 2281
)

// admission is the result of a check. All fields are empty if the old servers admit this server's clients.
type admission struct {
	finding         string
	unauthenticated bool   // the finding is that an old server has required authentication
	unchecked       string // why there is no result
}

// testClient is the least authenticated client that this server admits.
type testClient struct {
	session     wire.SessionID // 0 for a new one
	plaintext   bool           // it needs no TLS
	certificate bool
	digest      bool // it authenticates with the digest scheme, which accepts any password
}

// weakestClient returns false if this server admits only clients that know a SASL credential.
func weakestClient(c *config.Config) (testClient, bool) {
	s := &c.Secure
	ip := net.ParseIP(c.ClientAddress)
	onlyLocalPlaintext := s.Port != 0 && ip.IsLoopback()
	weakest := testClient{plaintext: !s.Only && !onlyLocalPlaintext}
	weakest.certificate = !weakest.plaintext && NeedsCertificate(c)
	switch required := s.Login.Required; {
	case len(required) == 0, slices.Contains(required, "ip"):
	case slices.Contains(required, "digest"):
		weakest.digest = true
	case slices.Contains(required, "x509"):
		weakest = testClient{certificate: true}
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
	_, err := testClient{certificate: NeedsCertificate(c)}.try(ctx, c, clientPort{address, isTLS})
	if errors.Is(err, wire.SessionClosedSasl) {
		return false, nil
	}
	return err == nil, err
}

// startAdmissionCheck begins a check, unless a cutover is in progress or there is no leader.
func (f *Follower) startAdmissionCheck(c actor.Context) {
	_, needed := weakestClient(f.o.OldEnsemble.config)
	needed = needed && !f.isVoter && f.hasOldLeader()
	f.o.OldEnsemble.update(func(p *peermsg.Migration) { p.CheckingAdmission = needed })
	if needed {
		f.step(c, apache.OpenTestSession{})
		f.step(c, apache.Sync{Request: &testSessionOpened{}})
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
		root.Send(self, &admissionChecked{from, checkAdmission(f.lifetime, e.config, weakest, e.oldClientAddresses(f.lifetime))})
	}()
}

func (f *Follower) onAdmissionChecked(c actor.Context, m *admissionChecked) {
	if m.from != f.leaderConn && !f.isVoter {
		return // the next connection has its own check
	}
	f.o.OldEnsemble.setAdmission(m.result)
	if m.from == f.leaderConn {
		f.step(c, apache.CloseTestSession{})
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

// setAdmission ends a check. An earlier result still holds once the old client ports are closed.
func (m *Migration) setAdmission(a admission) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if a.unchecked == "" || m.lastAdmission == nil {
		m.lastAdmission = &a
	}
	m.progress.CheckingAdmission = false
	m.progress.AdmitsUnauthenticated = m.lastAdmission.unauthenticated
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
	var authenticationAt, tlsAt string
	for port := range findClientPorts(ctx, addresses) {
		offersTLS, err := weakest.try(ctx, c, port)
		switch {
		case err == nil && port.isTLS && weakest.plaintext:
			tlsAt = cmp.Or(tlsAt, port.address)
		case err == nil:
			return admission{}
		case weakest.certificate && !port.isTLS: // the certificate might have been enough
		case errors.Is(err, wire.SessionClosedSasl):
			authenticationAt = cmp.Or(authenticationAt, port.address)
		case offersTLS && !weakest.certificate && ctx.Err() == nil && !errors.Is(err, client.ErrSessionExpired):
			tlsAt = cmp.Or(tlsAt, port.address)
		}
	}
	switch {
	case authenticationAt != "":
		return admission{unauthenticated: true, finding: fmt.Sprintf("the old server at %s requires clients to authenticate, but this server "+
			"admits anonymous clients, and forwards their writes: copy sessionRequireClientSASLAuth or enforce.auth.*, and the SASL settings, "+
			"from the old servers' zoo.cfg or JVM flags", authenticationAt)}
	case tlsAt != "":
		return admission{finding: fmt.Sprintf("the old server at %s requires TLS or a client certificate, and no other old client port was found, "+
			"but this server admits clients without: copy the old servers' ssl.* settings, and remove clientPort", tlsAt)}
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
	if t.digest {
		o.Auth = []wire.Auth{{Scheme: "digest", Auth: []byte("troupe-probe:none")}}
	}
	if port.isTLS {
		// The server is not verified: the session has no rights, and only a warning depends on the answer.
		settings := &tls.Config{InsecureSkipVerify: true, CipherSuites: trust.ClientSuites(), VerifyConnection: func(tls.ConnectionState) error {
			offersTLS = true
			return nil
		}}
		if t.certificate {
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
