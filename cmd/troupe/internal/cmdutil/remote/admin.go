package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"troupe/actors/config"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/probe"
)

const (
	// maxResponseBytes is the maximum size of an admin API response that is read into memory.
	maxResponseBytes = 16 << 20
	// A request is sent up to maxAttempts times while the server answers with a Retry-After of at most maxRetryAfter.
	maxAttempts, maxRetryAfter = 3, time.Minute
	// defaultCommandsPath is the default of admin.commandURL.
	defaultCommandsPath = "/commands"
)

// ErrNoAnswer means that a request got no response.
var ErrNoAnswer = errors.New("the admin server does not answer")

// AdminClient is the client of the admin API that all commands use. It follows no redirect, honours Retry-After, and
// maps HTTP statuses to error codes. The caller's context bounds each request.
type AdminClient struct {
	endpoint    Endpoint
	credentials Credentials
	memberRoute string // the route of another member, such as /members/2; "" for the server itself
}

// NewAdminClient returns a client that uses the connections of an endpoint.
func NewAdminClient(e Endpoint, c Credentials) *AdminClient {
	return &AdminClient{endpoint: e, credentials: c}
}

// LocalAdminClient connects to the server of a configuration through its local socket. The server's user and root need no credentials.
func (id *Identity) LocalAdminClient(ctx context.Context, cfg *config.Config) (*AdminClient, error) {
	e, err := SocketEndpoint(ctx, cfg)
	if err != nil {
		return nil, output.Errorf(output.NotRunning, "no server answers on the admin socket in the data directory %s: %w", cfg.DataDir, err)
	}
	return NewAdminClient(e, id.credentialsFor(e)), nil
}

// AdminClientAt returns a client of the admin server at host:port or at a URL. The URL's path is admin.commandURL, by default /commands.
func (id *Identity) AdminClientAt(address string) (*AdminClient, error) {
	if !strings.Contains(address, "://") {
		if id.TLS != nil {
			address = "https://" + address
		} else {
			address = "http://" + address
		}
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
		return nil, output.Usagef("invalid admin server address: want HOST:PORT, http://HOST:PORT or https://HOST:PORT")
	}
	if !id.mayReach(u.Hostname()) {
		return nil, output.Errorf(output.Unreachable, "the admin server is at %s, which is none of the hosts in the context %s", u.Host, id.context.Path)
	}
	var settings *tls.Config
	switch {
	case u.Scheme == "http":
	case id.TLS != nil:
		settings = id.TLS(u.Hostname())
	default:
		settings = new(tls.Config) // the system's CAs
	}
	e := TCPEndpoint(u.Host, cmp.Or(strings.TrimRight(u.Path, "/"), defaultCommandsPath), settings)
	return NewAdminClient(e, id.credentialsFor(e)), nil
}

// Member returns a client of another member's admin API, which this client's server reaches over the quorum port. It
// shares this client's connections. Snapshots and the WAL cannot be transferred that way.
func (a *AdminClient) Member(id wire.ServerID) *AdminClient {
	member := *a
	member.memberRoute = fmt.Sprint("/members/", id)
	member.endpoint.CommandsPath = defaultCommandsPath
	return &member
}

// Endpoint returns the way to the client's server, which shares the client's connections.
func (a *AdminClient) Endpoint() Endpoint { return a.endpoint }

// Close closes idle connections.
func (a *AdminClient) Close() { a.endpoint.Close() }

// URL returns the URL of a path, for messages.
func (a *AdminClient) URL(path string) string { return a.endpoint.Root + a.memberRoute + path }

// CommandPath returns the path of a command, which may have a query.
func (a *AdminClient) CommandPath(command string) string {
	return a.endpoint.CommandsPath + "/" + command
}

// Send sends an authenticated request for a path, and returns the response whatever its status is. The caller closes
// the body.
func (a *AdminClient) Send(ctx context.Context, method, path string) (*http.Response, error) {
	return a.do(ctx, method, path, func() (string, error) { return a.credentials.headerFor(a.endpoint) })
}

// do follows no redirect, which would carry the credentials elsewhere. It calls authorization for each attempt, because a
// Kerberos ticket can be presented only once.
func (a *AdminClient) do(ctx context.Context, method, path string, authorization func() (string, error)) (*http.Response, error) {
	client := http.Client{Transport: a.endpoint.Transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	for attempt := 1; ; attempt++ {
		if method != http.MethodGet && a.credentials.OnChange != nil {
			a.credentials.OnChange()
		}
		var wasSent atomic.Bool
		trace := &httptrace.ClientTrace{WroteHeaders: func() { wasSent.Store(true) }}
		q, err := http.NewRequestWithContext(httptrace.WithClientTrace(ctx, trace), method, a.URL(path), nil)
		if err != nil {
			return nil, err
		}
		header, err := authorization()
		if err != nil {
			return nil, err
		}
		if header != "" {
			q.Header.Set("Authorization", header)
		}
		r, err := client.Do(q)
		if err != nil {
			return nil, noAnswerError(method, wasSent.Load(), err)
		}
		delay, retry := retryDelay(ctx, r)
		if !retry || attempt == maxAttempts {
			return r, nil
		}
		_ = r.Body.Close() // the server has not executed the request, so its response is discarded
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// noAnswerError tells the user if a change may have been applied. Such a request is not sent again, to any member.
func noAnswerError(method string, wasSent bool, cause error) error {
	if wasSent && method != http.MethodGet {
		return output.Errorf(output.Unreachable, "%w, so the request may or may not have been applied: %w", ErrNoAnswer, cause)
	}
	return output.Errorf(output.Unreachable, "%w: %w", ErrNoAnswer, cause)
}

// retryDelay returns the delay after which the server wants a request repeated. If the context ends earlier, the
// server's refusal says more than a timeout would, so there is no retry.
func retryDelay(ctx context.Context, r *http.Response) (delay time.Duration, retry bool) {
	seconds, err := strconv.ParseUint(r.Header.Get("Retry-After"), 10, 16)
	delay = time.Duration(seconds) * time.Second
	deadline, limited := ctx.Deadline()
	refused := r.StatusCode == http.StatusTooManyRequests || r.StatusCode == http.StatusServiceUnavailable
	return delay, err == nil && refused && delay <= maxRetryAfter && (!limited || delay < time.Until(deadline))
}

// GetUnauthenticated requests a public path, such as /health, and returns the body whatever the server's status is. It
// authenticates only if the server demands that. A refusal, and a relayed request that did not reach the member, are errors.
func (a *AdminClient) GetUnauthenticated(ctx context.Context, path string) (status int, body []byte, err error) {
	r, err := a.do(ctx, http.MethodGet, path, func() (string, error) { return "", nil })
	if err == nil && r.StatusCode == http.StatusUnauthorized { // admin.probesOnly
		if header, failed := a.credentials.Header(); failed != nil || header != AuthHeader("") {
			_ = r.Body.Close() // it has only the refusal
			r, err = a.Send(ctx, http.MethodGet, path)
		}
	}
	if err != nil {
		return 0, nil, err
	}
	defer r.Body.Close()
	if a.relayFailed(r) {
		return 0, nil, a.StatusError(r)
	}
	if r.StatusCode == http.StatusUnauthorized || r.StatusCode == http.StatusForbidden {
		return r.StatusCode, nil, a.StatusError(r)
	}
	body, err = io.ReadAll(io.LimitReader(r.Body, maxResponseBytes))
	return r.StatusCode, body, err
}

func (a *AdminClient) relayFailed(r *http.Response) bool {
	return a.memberRoute != "" && (r.StatusCode == http.StatusBadGateway || r.StatusCode == http.StatusNotFound)
}

// Health returns the ensemble's health as the server sees it.
func (a *AdminClient) Health(ctx context.Context) (r health.Report, err error) {
	status, body, err := a.GetUnauthenticated(ctx, "/health")
	if err == nil && (json.Unmarshal(body, &r) != nil || r.Status == "") {
		err = fmt.Errorf("the admin server answered /health with HTTP status %d and no health report: it may not be a Troupe server", status)
	}
	return r, err
}

// Fetch sends an authenticated request for a path, and returns the body. A status other than 200 is an error.
func (a *AdminClient) Fetch(ctx context.Context, method, path string) ([]byte, error) {
	r, err := a.Send(ctx, method, path)
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		return nil, a.StatusError(r)
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxResponseBytes+1))
	if err == nil && len(body) > maxResponseBytes {
		err = fmt.Errorf("the admin server's response to %s is larger than %d MiB", path, maxResponseBytes>>20)
	}
	return body, err
}

// StatusError reads a response whose status is not 200, and returns the server's reason with the matching error code.
func (a *AdminClient) StatusError(r *http.Response) error {
	why := cmp.Or(ReadReason(r), r.Status)
	if a.relayFailed(r) {
		return output.Errorf(output.Unreachable, "%s", why)
	}
	switch r.StatusCode {
	case http.StatusUnauthorized, http.StatusTooManyRequests:
		return output.Errorf(output.AuthFailed, "%s; check the credentials given with --auth", why)
	case http.StatusForbidden:
		return output.Errorf(output.NoAuth, "%s; run the command as the server's user with its zoo.cfg, or pass --auth for an administrator "+
			"('troupe help access-control'), or %s", why, AdviceForRefusal(r))
	case http.StatusConflict:
		return output.Errorf(output.PreconditionFailed, "%s", why)
	case http.StatusServiceUnavailable:
		return output.Errorf(output.Unavailable, "%s", why)
	}
	return fmt.Errorf("%s: %s", r.Request.URL.Path, why)
}

// Command runs a command, which may have a query, and decodes its JSON into answer.
func (a *AdminClient) Command(ctx context.Context, method, command string, answer any) error {
	body, err := a.Fetch(ctx, method, a.CommandPath(command))
	if err != nil {
		return err
	}
	switch why := errorField(body); { // as in ZooKeeper, these errors have status 200
	case probe.RefusalOf(why) == probe.UnknownCommand:
		return output.Errorf(output.PreconditionFailed, "%s: the server is not a Troupe server of this release, and lacks this command", why)
	case probe.RefusalOf(why) == probe.NotServing:
		return output.Errorf(output.Unavailable, "the server is unavailable: run 'troupe status' on its machine for the reason")
	case why != "":
		return fmt.Errorf("%s", why)
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("cannot parse the response from %s, which may not be a Troupe admin server: %w", a.endpoint.Root, err)
	}
	return nil
}

// ReadReason returns the reason in the body of a response whose status is not 200, or "" if it has none.
func ReadReason(r *http.Response) string {
	body, _ := io.ReadAll(io.LimitReader(r.Body, 1<<16)) // an unreadable body has no reason either
	return errorField(body)
}

// errorField returns the "error" field of a JSON object, or "" if there is none.
func errorField(body []byte) string {
	var answer struct{ Error string }
	if json.Unmarshal(body, &answer) != nil {
		return ""
	}
	return answer.Error
}
