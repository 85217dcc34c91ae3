package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

// Every secret in these tests begins with secretKey.
const secretKey = "mock-secret"

var isolateNetwork = func() error { return nil }

// onProxied has a context.CancelFunc for each host that a test expects the proxy to be asked for. The proxy refuses every
// request, so none leaves the machine.
var onProxied sync.Map

func TestMain(m *testing.M) {
	if err := isolateNetwork(); err != nil {
		log.Fatal(err)
	}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cancel, ok := onProxied.Load(r.Host); ok {
			cancel.(context.CancelFunc)()
		}
		w.WriteHeader(http.StatusForbidden)
	}))
	// net/http reads these variables only once.
	err := errors.Join(os.Setenv("HTTP_PROXY", proxy.URL), os.Setenv("HTTPS_PROXY", proxy.URL), os.Unsetenv("NO_PROXY"), os.Unsetenv("no_proxy"))
	if err != nil {
		log.Fatal(err)
	}
	firstBackoff = time.Millisecond
	os.Exit(m.Run())
}

// cloud mocks STS, the two metadata services, and a store whose every object holds the access key id that has
// signed the request for it. Each service issues ids that show how they were obtained.
type cloud struct {
	*testing.T
	url, home string
	reported  []string // the arguments of Options.OnConnect

	mu       sync.Mutex
	requests map[string]int // by service
	lifetime time.Duration  // of the credentials that are issued
	refusing string         // the service that refuses every request; the store echoes it
	refusal  string         // the store's error
}

// mock starts a cloud, points the AWS_* variables to it, and sets an empty HOME.
func mock(t *testing.T) *cloud {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
			_ = os.Unsetenv(name) // cannot fail after Setenv has succeeded
		}
	}
	c := &cloud{T: t, home: t.TempDir(), requests: map[string]int{}, lifetime: time.Hour, refusal: "<Code>AccessDenied</Code>"}
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	c.url = server.URL
	t.Setenv("HOME", c.home)
	// The SDK has read HOME when the process started.
	t.Setenv("AWS_CONFIG_FILE", c.expand("~/.aws/config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", c.expand("~/.aws/credentials"))
	t.Setenv("AWS_ENDPOINT_URL", c.url)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", c.url)
	return c
}

func (c *cloud) change(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

func (c *cloud) requestsTo(service string) (n int) {
	c.change(func() { n = c.requests[service] })
	return n
}

func serviceOf(r *http.Request) string {
	switch {
	case strings.HasPrefix(r.URL.Path, "/latest/"):
		return "metadata"
	case r.URL.Path == "/container":
		return "container"
	case r.URL.Path == "/":
		return "sts"
	}
	return "store"
}

var signedBy = regexp.MustCompile(`Credential=([^/]+)/`)

func (c *cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	service, signer := serviceOf(r), "nobody"
	c.requests[service]++
	if found := signedBy.FindStringSubmatch(r.Header.Get("Authorization")); found != nil {
		signer = found[1]
	}
	if service == c.refusing {
		c.refuse(w, r, service)
		return
	}
	expiry := time.Now().Add(c.lifetime).UTC()
	inJSON := func(id string) {
		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"mock-secret-key","Token":"mock-secret-token","Expiration":%q}`,
			id, expiry.Format(time.RFC3339))
	}
	switch service {
	case "metadata":
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "21600")
		if strings.HasSuffix(r.URL.Path, "/role") {
			inJSON("INSTANCE")
		} else {
			fmt.Fprint(w, "role")
		}
	case "container":
		inJSON("CONTAINER" + strings.TrimPrefix(r.Header.Get("Authorization"), secretKey))
	case "sts":
		if token := r.PostFormValue("WebIdentityToken"); token != "" {
			signer = "WEB" + strings.TrimPrefix(token, secretKey)
		}
		fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>mock-secret-key</SecretAccessKey>`+
			`<SessionToken>mock-secret-token</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`,
			r.PostFormValue("Action"), signer+"+"+path.Base(r.PostFormValue("RoleArn"))+r.PostFormValue("ExternalId"), expiry.Format(time.RFC3339))
	default:
		w.Header().Set("ETag", `"1"`)
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		fmt.Fprint(w, signer)
	}
}

func (c *cloud) refuse(w http.ResponseWriter, r *http.Request, service string) {
	w.WriteHeader(http.StatusForbidden)
	if service == "sts" {
		fmt.Fprint(w, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>refused by the mock</Message></Error></ErrorResponse>")
		return
	}
	fmt.Fprintf(w, "<Error><Message>refused by the mock: %s %s</Message>%s</Error>",
		r.Header.Get("Authorization"), r.Header.Get("X-Amz-Security-Token"), c.refusal)
}

// expand replaces ~ with the home directory, and MOCK with the cloud's URL.
func (c *cloud) expand(text string) string {
	return strings.NewReplacer("~", c.home, "MOCK", c.url).Replace(text)
}

// write creates an executable file in the home directory.
func (c *cloud) write(name, content string) {
	c.Helper()
	name = filepath.Join(c.home, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(c.expand(content)), 0o700)); err != nil {
		c.Fatal(err)
	}
}

// setup is what a user has configured.
type setup struct {
	env                 []string // NAME=VALUE, or NAME to unset it
	config, credentials string   // the files in ~/.aws
	script              string   // the body of ~/script
	metadata            bool     // --s3-instance-metadata
	virtualHost         bool     // --s3-virtual-host
}

// apply also creates a web identity token.
func (c *cloud) apply(s setup) {
	c.Helper()
	for _, variable := range s.env {
		name, value, isSet := strings.Cut(variable, "=")
		if c.Setenv(name, c.expand(value)); !isSet {
			_ = os.Unsetenv(name) // cannot fail after Setenv has succeeded
		}
	}
	for name, content := range map[string]string{".aws/config": s.config, ".aws/credentials": s.credentials} {
		if content != "" {
			c.write(name, content)
		}
	}
	c.write("script", "#!/bin/sh\n"+s.script)
	c.write("token", secretKey+"-jwt")
}

func (c *cloud) open(s setup) *Bucket {
	c.Helper()
	c.apply(s)
	report := func(endpoint, identity string) { c.reported = append(c.reported, endpoint+" "+identity) }
	b, err := Open(c.Context(), "s3://bucket/prefix", Options{AllowInstanceMetadata: s.metadata, VirtualHost: s.virtualHost, OnConnect: report})
	if err != nil {
		c.Fatal(err)
	}
	return b
}

// signer returns the access key id with which a request is signed.
func (c *cloud) signer(b *Bucket) (string, error) {
	o, err := b.Get(c.Context(), "object")
	if err != nil {
		return "", err
	}
	defer o.Close()
	id, err := io.ReadAll(o)
	return string(id), err
}

func (c *cloud) wantSigner(b *Bucket, want string) {
	c.Helper()
	if got, err := c.signer(b); got != want || err != nil {
		c.Fatalf("signed by %q, %v; want %q", got, err, want)
	}
}

func (c *cloud) wantError(err error, want ...string) {
	c.Helper()
	for _, part := range want {
		if err == nil || !strings.Contains(err.Error(), c.expand(part)) {
			c.Fatalf("got the error %v, want one with %q", err, part)
		}
	}
	if strings.Contains(err.Error(), secretKey) || strings.Contains(err.Error(), "\n") {
		c.Errorf("got the error %q, want one line without a secret", err)
	}
	c.Log(err)
}
