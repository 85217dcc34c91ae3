// Package s3 is the client of an S3-compatible object store that backups use. It is configured by the AWS_* environment
// variables and by ~/.aws/config.
//
// A missing object is fs.ErrNotExist. Every failure of the store is an *fs.PathError whose text has no credentials.
package s3

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

const scheme = "s3://"

const (
	dialTimeout = 10 * time.Second
	// stallTimeout ends a request during which no byte has moved for this long. The request is then retried.
	stallTimeout = 20 * time.Second
	// maxAttempts is the maximum number of attempts per request.
	maxAttempts = 5
)

// Options enable S3 client features that are off by default for security.
type Options struct {
	AllowHTTP             bool // allow a remote endpoint without TLS
	AllowInstanceMetadata bool // allow credentials from EC2's instance metadata service
}

// IsURL reports whether a location starts with s3://.
func IsURL(location string) bool { return strings.HasPrefix(strings.ToLower(location), scheme) }

// ParseURL splits s3://bucket/prefix. A prefix that is not empty ends with a slash.
func ParseURL(location string) (bucket, prefix string, err error) {
	bucket, prefix, _ = strings.Cut(location[len(scheme):], "/")
	if strings.ContainsAny(bucket, ":@") || strings.Contains(prefix, "?") { // the error does not quote the URL, which may contain a secret
		return "", "", errors.New("invalid S3 URL: want s3://BUCKET/PREFIX; " +
			"set the endpoint and the credentials in the AWS_* environment variables, not in the URL")
	}
	if err := s3utils.CheckValidBucketName(bucket); err != nil {
		return "", "", fmt.Errorf("%s: %w", location, err)
	}
	return bucket, strings.TrimPrefix(strings.Trim(path.Clean("/"+prefix), "/")+"/", "/"), nil
}

// Open returns a client for the objects below s3://bucket/prefix. It sends no request.
func Open(location string, o Options) (*Bucket, error) {
	name, prefix, err := ParseURL(location)
	if err != nil {
		return nil, err
	}
	p, err := loadProfile()
	if err != nil {
		return nil, err
	}
	endpoint, region, err := endpointOf(o, p)
	if err != nil {
		return nil, err
	}
	transport, err := newTransport(cmp.Or(firstEnv("AWS_CA_BUNDLE"), p.caBundle))
	if err != nil {
		return nil, err
	}
	provider, err := credentialsOf(o, p, transport)
	if err != nil {
		return nil, err
	}
	b := &Bucket{name: name, prefix: prefix, writeSpacing: WriteSpacing}
	b.core, err = minio.NewCore(endpoint.Host, &minio.Options{Creds: credentials.New(recordingProvider{provider, b}),
		Secure: endpoint.Scheme == "https", Region: region, Transport: bareETagTransport{transport}, MaxRetries: maxAttempts})
	if err != nil {
		return nil, fmt.Errorf("cannot create a client for the S3 endpoint: %w", err)
	}
	// The client would otherwise replace any endpoint of Amazon's with the dual-stack one, which VPC endpoints do not serve.
	if given, _ := givenEndpoint(p); given != "" {
		b.core.SetS3EnableDualstack(strings.Contains(endpoint.Host, ".dualstack."))
	} else if strings.EqualFold(cmp.Or(firstEnv("AWS_USE_DUALSTACK_ENDPOINT"), p.dualStack), "false") {
		b.core.SetS3EnableDualstack(false)
	}
	return b, nil
}

// givenEndpoint returns the endpoint that the user has configured, or "", and the name of that setting.
func givenEndpoint(p profile) (endpoint, setting string) {
	endpoint = firstEnv("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")
	if endpoint != "" {
		return endpoint, "AWS_ENDPOINT_URL"
	}
	return p.endpoint, "endpoint_url in " + p.file
}

func firstEnv(names ...string) string {
	for _, name := range names {
		if value := strings.TrimSpace(os.Getenv(name)); value != "" {
			return value
		}
	}
	return ""
}

func endpointOf(o Options, p profile) (endpoint *url.URL, region string, err error) {
	region = cmp.Or(firstEnv("AWS_REGION", "AWS_DEFAULT_REGION"), p.region)
	given, setting := givenEndpoint(p)
	if given == "" {
		host := "s3.amazonaws.com" // the library finds the bucket's regional endpoint
		if strings.HasPrefix(region, "cn-") {
			host = "s3." + region + ".amazonaws.com.cn"
		}
		return &url.URL{Scheme: "https", Host: host}, region, nil
	}
	u, err := url.Parse(given)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") != "" {
		return nil, "", fmt.Errorf("invalid %s: want https://HOST or https://HOST:PORT, without a user or a path", setting)
	}
	if local := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback(); u.Scheme == "http" && !local && !o.AllowHTTP {
		return nil, "", fmt.Errorf("%s is %s, so the data of all znodes would travel unencrypted: use https, or pass --s3-allow-http", setting, u)
	}
	if s3utils.IsAmazonEndpoint(*u) { // the library finds the region in the host name, or asks for the bucket's location
		return u, region, nil
	}
	return u, cmp.Or(region, "us-east-1"), nil
}

func newTransport(bundle string) (*http.Transport, error) {
	t := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableCompression: true, IdleConnTimeout: stallTimeout / 2,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return stallConn{c}, nil
		}}
	if bundle != "" {
		pem, err := os.ReadFile(bundle)
		if err != nil {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
		t.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %s has no certificate in PEM format", bundle)
		}
	}
	return t, nil
}

// stallConn fails when no byte has moved in either direction for stallTimeout.
type stallConn struct{ net.Conn }

func (c stallConn) Read(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // fails only on a closed connection, as Read does
	return c.Conn.Read(b)
}

func (c stallConn) Write(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout))
	return c.Conn.Write(b)
}

// credentialsOf chooses one source of credentials, in the order of AWS's SDKs. It never falls back to another one, so that
// a mistake is reported instead of changing the identity.
func credentialsOf(o Options, p profile, transport *http.Transport) (credentials.Provider, error) {
	direct := transport.Clone()
	direct.Proxy = nil // metadata services are link-local
	file := awsFile("AWS_SHARED_CREDENTIALS_FILE", "credentials")
	_, missing := os.Stat(file)
	hasContainerCredentials := firstEnv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI") != ""
	switch id, secret := firstEnv("AWS_ACCESS_KEY_ID"), firstEnv("AWS_SECRET_ACCESS_KEY"); {
	case id != "" && secret != "":
		return &credentials.Static{Value: credentials.Value{AccessKeyID: id, SecretAccessKey: secret,
			SessionToken: firstEnv("AWS_SESSION_TOKEN"), SignerType: credentials.SignatureV4}}, nil
	case id != "" || secret != "":
		return nil, errors.New("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither")
	case firstEnv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return &credentials.IAM{Endpoint: firstEnv("AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"), Client: &http.Client{Transport: transport}}, nil
	case p.assumesRole && missing != nil && !o.AllowInstanceMetadata && !hasContainerCredentials:
		return nil, fmt.Errorf("the AWS profile %q assumes a role, which is not supported: set credential_process in the profile", p.name)
	case p.hasCredentials: // the client merges both files, as AWS's SDKs do
		return sharedFile{&credentials.FileAWSCredentials{}, p.file}, nil
	case missing == nil || firstEnv("AWS_SHARED_CREDENTIALS_FILE") != "" || firstEnv("AWS_PROFILE") != "" && !p.isConfigured():
		return sharedFile{&credentials.FileAWSCredentials{Filename: file}, file}, nil
	case hasContainerCredentials:
		return &credentials.IAM{Client: &http.Client{Transport: direct}}, nil
	case o.AllowInstanceMetadata:
		return &credentials.IAM{Endpoint: strings.TrimRight(firstEnv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/"), Client: &http.Client{Transport: direct}}, nil
	}
	return nil, errors.New("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
		"AWS_WEB_IDENTITY_TOKEN_FILE or AWS_PROFILE, or pass --s3-instance-metadata on EC2")
}

// sharedFile provides credentials from an AWS credentials file. It replaces parse errors with a generic one, because
// the parser's error quotes the offending line, which may hold a secret.
type sharedFile struct {
	*credentials.FileAWSCredentials
	path string
}

// RetrieveWithCredContext implements credentials.Provider.
func (f sharedFile) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	v, err := f.FileAWSCredentials.RetrieveWithCredContext(c)
	if _, unreadable := errors.AsType[*os.PathError](err); !unreadable && (err != nil || v.AccessKeyID == "" || v.SecretAccessKey == "") {
		err = fmt.Errorf("the AWS credentials file %s is malformed, or has no keys for the profile %q", f.path, cmp.Or(firstEnv("AWS_PROFILE"), "default"))
	}
	return v, err
}

// recordingProvider is a credentials provider that remembers the latest credentials in its Bucket, so that they can be redacted
// from error messages.
type recordingProvider struct {
	credentials.Provider
	bucket *Bucket
}

// RetrieveWithCredContext implements credentials.Provider.
func (r recordingProvider) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	v, err := r.Provider.RetrieveWithCredContext(c)
	if err != nil {
		return v, fmt.Errorf("cannot get credentials for S3: %w", err)
	}
	r.bucket.lastCredentials.Store(&v)
	return v, nil
}
