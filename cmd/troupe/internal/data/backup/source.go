package backup

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"troupe/actors/admin/httpapi/challenge"
	"troupe/actors/config"
	"troupe/actors/security/tlsserver"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
	"troupe/wire/probe"
)

// backupSource is a server from which a backup is copied. It finds the endpoint and the credentials that the server's
// admin API accepts.
type backupSource struct {
	cfg      *config.Config
	listed   *target.ListedServer // nil if cfg describes the server
	endpoint remote.Endpoint
	host     string // without the port
	auth     string // the Authorization header for --auth
	// isRemote means that the server runs on another machine, where its dataDir may have another path.
	isRemote bool
	// quorumAddress is where another member can be reached if its admin port cannot; "" for the zoo.cfg's own server.
	quorumAddress string
	localAddress  string // the source address of a connection to the quorum port
	tunneled      bool   // requests go through the quorum port
	sharesPort    bool   // the admin port belongs to another server on the same machine

	kerberosHeader func(of *config.Config, server string) (string, error) // returns a Kerberos Authorization header; may be nil
	usesKerberos   bool                                                   // requests carry a Kerberos ticket

	certificate    func(of *config.Config, host string) (*tls.Config, error) // returns TLS settings with the user's client certificate; may be nil
	usesClientCert bool                                                      // requests present the user's certificate

	nonce        string // the server's latest challenge
	nonceTime    time.Time
	secretsTried int // number of zoo.cfg secrets tried for authentication; the last one tried is in use

	checkTimeout time.Duration // how long the server may take to identify itself; 0 for the default

	barrier    *barrier  // nil until connect has succeeded
	connectErr error     // why connect has failed
	serverTime time.Time // the server's clock at its last response
}

const (
	// snapshotTimeout is how long a server may take to begin a snapshot, for which it first reads all data.
	snapshotTimeout = 10 * time.Minute
	// maxResponseBytes limits the size of JSON responses.
	maxResponseBytes = 1 << 20
)

// newSource returns the source for the server of cfg. newTLSConfig builds the TLS client settings from the server's own key
// and trust stores.
func newSource(cfg *config.Config, o *Options, newTLSConfig func(*tlsserver.HTTPS) (*tls.Config, error)) (*backupSource, error) {
	a := &cfg.Admin
	if !a.Enabled || a.Port == 0 || !a.Snapshot {
		return nil, errors.New("a backup needs the admin server: set admin.enableServer=true, admin.snapshot.enabled=true and admin.serverPort in zoo.cfg")
	}
	s := &backupSource{cfg: cfg, host: a.Address, auth: strings.TrimSpace(remote.AuthHeader(o.Auth)), kerberosHeader: o.KerberosHeader, certificate: o.TLS}
	if o.Interval > 0 {
		s.checkTimeout = remote.DialTimeout
	}
	if ip := net.ParseIP(s.host); s.host == "" || ip != nil && ip.IsUnspecified() {
		s.host = "localhost"
	}
	if a.HTTPS == nil || !a.HTTPS.Only {
		s.useTCPPort(nil)
		return s, nil
	}
	settings, unread := newTLSConfig(a.HTTPS)
	if unread == nil {
		s.useTCPPort(settings)
		return s, nil
	}
	if shown, err := s.useClientCert(); shown || err != nil {
		return s, err
	}
	return nil, fmt.Errorf("cannot connect to the admin server over HTTPS without a certificate: "+
		"pass --tls-ca and --tls-cert, or name the trust store and keystore in CLIENT_JVMFLAGS. Reading the server's own certificate failed: %w", unread)
}

// useTCPPort directs later requests to the admin server's TCP port, over HTTPS if settings is not nil and otherwise over
// HTTP.
func (s *backupSource) useTCPPort(settings *tls.Config) {
	s.endpoint = remote.TCPEndpoint(net.JoinHostPort(s.host, strconv.Itoa(s.cfg.Admin.Port)), s.cfg.Admin.CommandURL, settings)
}

// useClientCert presents the user's certificate in later requests. It returns false if there is none, it is already in
// use, or the admin server has no HTTPS.
func (s *backupSource) useClientCert() (bool, error) {
	if s.usesClientCert || s.certificate == nil || s.cfg.Admin.HTTPS == nil {
		return false, nil
	}
	settings, err := s.certificate(s.cfg, s.host)
	if settings == nil || err != nil {
		return false, err
	}
	s.useTCPPort(settings)
	s.usesClientCert = true
	return true, nil
}

// verifyServer ensures that no impostor receives the password. A local server is reached through its Unix socket; a
// remote one must present a certificate.
func (s *backupSource) verifyServer(ctx context.Context) error {
	if s.isRemote || s.usesClientCert || s.cfg.DataDir == "" {
		return nil
	}
	socket, err := remote.SocketEndpoint(ctx, s.cfg)
	if err != nil {
		if s.exposesPassword() {
			return fmt.Errorf("refusing to send the password in clear text to %s: set admin.forceHttps=true on the server, or run the backup on "+
				"the server's machine with the same Troupe release, so that it can use the local admin socket. Connecting to that socket failed: %w",
				s.endpoint, err)
		}
		return nil // no password would be sent in clear text, so no verification is needed
	}
	s.endpoint = socket
	return nil
}

// authHeader returns the Authorization header for one request. Kerberos needs a new ticket each time.
func (s *backupSource) authHeader() (string, error) {
	if s.secretsTried > 0 {
		return s.challengeResponse(), nil
	}
	if !s.usesKerberos {
		return s.auth, nil
	}
	return s.kerberosHeader(s.cfg, net.JoinHostPort(s.host, strconv.Itoa(s.cfg.Admin.Port)))
}

// nextAuthMethod switches to an authentication method that was not tried yet, and returns false if none is left.
func (s *backupSource) nextAuthMethod() (bool, error) {
	if s.endpoint.Verified && s.kerberosHeader != nil && !s.usesKerberos {
		s.usesKerberos = true
		if header, err := s.authHeader(); header != "" || err != nil {
			return true, nil // the next request reports the error
		}
		s.usesKerberos = false
	}
	if shown, err := s.useClientCert(); shown || err != nil {
		return shown, err
	}
	return s.nextSecret(), nil
}

// getWhenFree sends an admin command, and retries while the server is busy running the same command for another client.
func (s *backupSource) getWhenFree(ctx context.Context, command string) (*http.Response, error) {
	const maxAttempts, retryDelay = 25, 200 * time.Millisecond
	for attempt := 1; ; attempt++ {
		r, err := s.get(ctx, command)
		if _, is := errors.AsType[*busyError](err); !is || attempt == maxAttempts {
			return r, err
		}
		select {
		case <-time.After(retryDelay):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// busyError means that the server is streaming the same command to another client.
type busyError struct{ error }

// get sends a command. The caller closes the answer's body. If the server wants authentication, and no credentials were given, get
// tries Kerberos, the user's certificate, and the secrets of the zoo.cfg.
func (s *backupSource) get(ctx context.Context, command string) (*http.Response, error) {
	timeout := remote.StallTimeout
	if command == "snapshot" {
		timeout = snapshotTimeout
	}
	return remote.WatchForStall(ctx, timeout, func(ctx context.Context) (*http.Response, error) { return s.authenticated(ctx, command) })
}

func (s *backupSource) authenticated(ctx context.Context, command string) (*http.Response, error) {
	var header string
	admin := remote.NewAdminClient(s.endpoint, remote.Credentials{Header: func() (_ string, err error) {
		if header, err = s.authHeader(); err != nil {
			err = fmt.Errorf("cannot authenticate to the admin server with Kerberos: %w", err)
		}
		return header, err
	}})
	path := admin.CommandPath(command)
	r, err := admin.Send(ctx, http.MethodGet, path)
	interrupted := err != nil && ctx.Err() != nil
	if errors.Is(err, remote.ErrNoAnswer) || interrupted {
		return nil, &unavailableError{errors.New(err.Error())} // without its error code: another server may fail differently
	}
	if err != nil {
		return nil, err
	}
	refused := r.StatusCode == http.StatusUnauthorized || r.StatusCode == http.StatusForbidden
	if nonce := r.Header.Get(challenge.NonceHeader); nonce != "" {
		s.nonce, s.nonceTime = nonce, time.Now()
	}
	if refused && s.auth == "ip" {
		// the request had no proof, and only fetched a new challenge
		again := s.secretsTried > 0 && header == s.auth && r.Header.Get(challenge.NonceHeader) != ""
		if !again {
			again, err = s.nextAuthMethod()
		}
		if again || err != nil {
			_ = r.Body.Close() // the request is retried
			if err != nil {
				return nil, err
			}
			return s.authenticated(ctx, command)
		}
	}
	if date, err := http.ParseTime(r.Header.Get("Date")); err == nil {
		s.serverTime = date
	}
	if r.StatusCode == http.StatusOK {
		return r, nil
	}
	defer r.Body.Close()
	return nil, sourceError(admin.URL(path), r)
}

// sourceError returns the error for a response whose status is not 200. Its type tells the failover what to try next.
func sourceError(url string, r *http.Response) error {
	reason := remote.ReadReason(r)
	why := cmp.Or(reason, r.Status)
	switch r.StatusCode {
	case http.StatusUnauthorized, http.StatusForbidden:
		return &authError{fmt.Errorf("%s: %s; pass --auth for an administrator, or %s", url, why, remote.AdviceForRefusal(r))}
	case http.StatusTooManyRequests:
		why = cmp.Or(reason, "another snapshot is being taken: try again") // Apache ZooKeeper's answer gives no reason
		if r.Header.Get("Retry-After") == "" {
			return &busyError{fmt.Errorf("%s: %s", url, why)}
		}
	case http.StatusServiceUnavailable:
		if reason != "" && probe.RefusalOf(reason) != probe.DisabledByKey {
			return &unavailableError{fmt.Errorf("%s: %s", url, why)}
		}
		why = cmp.Or(reason, "the server does not export data over HTTP: admin.snapshot.enabled=false") // likewise
	case http.StatusGone:
		return &logGapError{why: "this server's transaction log does not reach back to the last backup"}
	}
	return fmt.Errorf("%s: %s", url, why)
}

// callJSON sends an admin command, and decodes the JSON response.
func (s *backupSource) callJSON(ctx context.Context, command string, answer any) error {
	r, err := s.get(ctx, command)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	var failed struct{ Error string }
	b, err := io.ReadAll(io.LimitReader(r.Body, maxResponseBytes))
	if err == nil {
		err = errors.Join(json.Unmarshal(b, &failed), json.Unmarshal(b, answer))
	}
	if err == nil && failed.Error != "" { // a server that does not serve clients says so with status 200
		err = &unavailableError{fmt.Errorf("cannot back up from this server: %s; run 'troupe status' on the server for the reason", failed.Error)}
	}
	if err != nil {
		return fmt.Errorf("%s/%s: %w", s.endpoint, command, err)
	}
	return nil
}

// check returns an error if another server answers on the admin port, as happens when servers on one machine share it.
func (s *backupSource) check(ctx context.Context) error {
	var its struct {
		ID   wire.ServerID `json:"server_id"`
		Port int           `json:"client_port"`
		Data string        `json:"data_dir"`
	}
	if err := s.callJSON(ctx, "configuration", &its); err != nil {
		return err
	}
	s.learnID(its.ID)
	otherPort := its.Port != s.cfg.ClientPort && !s.tunneled // the membership need not have the other members' client ports
	if otherPort || its.Port == 0 && !s.isRemote && its.Data != s.cfg.StateDir() || s.cfg.Ensemble() && its.ID != s.cfg.MyID {
		return fmt.Errorf("the admin server at %s belongs to a different server (clientPort=%d, data in %s), not to the one to back up: "+
			"give each server its own admin.serverPort", s.endpoint, its.Port, its.Data)
	}
	return nil
}

// voters returns the addresses of the ensemble's voters, by server id.
func (s *backupSource) voters(ctx context.Context) (map[string]string, error) {
	var view struct {
		Servers map[string]struct {
			Addresses []string `json:"server_addresses"`
		} `json:"current_config"`
	}
	err := s.callJSON(ctx, "voting_view", &view)
	all := make(map[string]string)
	for id, one := range view.Servers {
		all[id] = strings.Join(one.Addresses, "|")
	}
	return all, err
}
