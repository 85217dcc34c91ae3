package remote

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
)

// maxAnswer is the maximum size of an admin API response that is read into memory.
const maxAnswer = 16 << 20

// AdminClient is a client of one server's admin API. The caller's context bounds each request.
type AdminClient struct {
	id       *Identity
	root     string // scheme and host
	commands string // URL path of the admin commands, such as /commands
	verified bool   // the server is authenticated, by TLS or by its local socket
	client   http.Client
}

// LocalAdminClient connects to the server of a configuration through its local socket. The server's user and root need no credentials.
func (id *Identity) LocalAdminClient(ctx context.Context, cfg *config.Config) (*AdminClient, error) {
	transport, err := local.NewTransport(ctx, cfg.DataDir, 0)
	if err != nil {
		return nil, Errorf(NotRunning, "no server answers on the admin socket in the data directory %s: %w", cfg.DataDir, err)
	}
	return &AdminClient{id: id, root: "http://localhost", commands: cfg.Admin.CommandURL, verified: true, client: http.Client{Transport: transport}}, nil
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
		return nil, Errorf(Usage, "invalid admin server address: want HOST:PORT, http://HOST:PORT or https://HOST:PORT")
	}
	transport := &http.Transport{}
	if id.TLS != nil {
		transport.TLSClientConfig = id.TLS(u.Hostname())
	}
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &AdminClient{id: id, root: u.Scheme + "://" + u.Host, commands: cmp.Or(strings.TrimRight(u.Path, "/"), "/commands"),
		verified: u.Scheme == "https", client: http.Client{Transport: transport, CheckRedirect: noRedirects}}, nil
}

// Close closes idle connections.
func (a *AdminClient) Close() { a.client.CloseIdleConnections() }

// GetUnauthenticated requests a path that needs no authentication, such as /health, and returns the body whatever the status is.
func (a *AdminClient) GetUnauthenticated(ctx context.Context, path string) (status int, body []byte, err error) {
	r, err := a.send(ctx, http.MethodGet, path, "")
	if err != nil {
		return 0, nil, err
	}
	defer r.Body.Close()
	body, err = io.ReadAll(io.LimitReader(r.Body, maxAnswer))
	return r.StatusCode, body, err
}

// Fetch sends an authenticated request for a path, and returns the body. A status other than 200 is an error.
func (a *AdminClient) Fetch(ctx context.Context, method, path string) ([]byte, error) {
	authorization, err := a.authorization()
	if err != nil {
		return nil, err
	}
	r, err := a.send(ctx, method, path, authorization)
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(io.LimitReader(r.Body, maxAnswer+1))
	switch {
	case err != nil:
		return nil, err
	case len(body) > maxAnswer:
		return nil, fmt.Errorf("the admin server's response to %s is larger than %d MiB", path, maxAnswer>>20)
	case r.StatusCode == http.StatusOK:
		return body, nil
	}
	why := cmp.Or(errorIn(body), r.Status)
	switch r.StatusCode {
	case http.StatusUnauthorized, http.StatusTooManyRequests:
		return nil, Errorf(AuthFailed, "%s; check the credentials given with --auth", why)
	case http.StatusForbidden:
		return nil, Errorf(NoAuth, "%s; run the command as the server's user with its zoo.cfg, or pass --auth for an identity with all permissions on /", why)
	case http.StatusConflict:
		return nil, Errorf(PreconditionFailed, "%s", why)
	case http.StatusServiceUnavailable:
		return nil, Errorf(Unavailable, "%s", why)
	}
	return nil, fmt.Errorf("%s: %s", path, why)
}

// CommandPath returns the path of a command, which may have a query.
func (a *AdminClient) CommandPath(command string) string { return a.commands + "/" + command }

// Command runs a command, which may have a query, and decodes its JSON into answer.
func (a *AdminClient) Command(ctx context.Context, method, command string, answer any) error {
	body, err := a.Fetch(ctx, method, a.CommandPath(command))
	if err != nil {
		return err
	}
	switch why := errorIn(body); { // as in ZooKeeper, these errors have status 200
	case strings.HasPrefix(why, "Unknown command"):
		return Errorf(PreconditionFailed, "%s: the server runs an earlier release, which lacks this command; upgrade the server", why)
	case strings.Contains(why, "not currently serving"):
		return Errorf(Unavailable, "the server is unavailable: run 'troupe status' on its machine for the reason")
	case why != "":
		return fmt.Errorf("%s", why)
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("cannot parse the response from %s, which may not be a Troupe admin server: %w", a.root, err)
	}
	return nil
}

// errorIn returns the "error" field of a JSON object, or "" if there is none.
func errorIn(body []byte) string {
	var answer struct{ Error string }
	if json.Unmarshal(body, &answer) != nil {
		return ""
	}
	return answer.Error
}

func (a *AdminClient) send(ctx context.Context, method, path, authorization string) (*http.Response, error) {
	q, err := http.NewRequestWithContext(ctx, method, a.root+path, nil)
	if err != nil {
		return nil, err
	}
	if authorization != "" {
		q.Header.Set("Authorization", authorization)
	}
	r, err := a.client.Do(q)
	if err != nil {
		return nil, Errorf(Unreachable, "the admin server does not answer: %w", err)
	}
	return r, nil
}

// authorization returns the value of the Authorization header: the first credential of --auth, or a Kerberos ticket
// over HTTPS, or else "ip", which makes the server identify the caller by its address and certificate.
func (a *AdminClient) authorization() (string, error) {
	if len(a.id.Auth) > 0 {
		auth := a.id.Auth[0]
		if hasPassword(auth) && !a.verified {
			a.id.warnCleartext()
		}
		return strings.Replace(auth, ":", " ", 1), nil
	}
	host, secure := strings.CutPrefix(a.root, "https://")
	if a.id.jaas == nil || !secure {
		return "ip", nil
	}
	login, err := a.id.jaas(host)
	if err != nil {
		return "", WithCode(AuthFailed, err)
	}
	token, _, err := login.Step(nil)
	if err != nil || len(token) == 0 { // an empty first token means DIGEST-MD5 rather than Kerberos
		return "ip", WithCode(AuthFailed, err)
	}
	return "Negotiate " + base64.StdEncoding.EncodeToString(token), nil
}
