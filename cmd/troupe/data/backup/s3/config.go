// Package s3 is the client of an S3-compatible object store that backups use. It is configured by the AWS_* environment
// variables and by a profile in ~/.aws. AWS's SDK reads the profile and obtains the credentials, and the MinIO client
// sends the requests.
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

// Options enable S3 client features that are off by default for security, and say where warnings go.
type Options struct {
	AllowHTTP             bool // allow a remote endpoint, of the store or of container credentials, without TLS
	AllowInstanceMetadata bool // allow credentials from EC2's instance metadata service
	// Warn, if set, is told of the problems that fail no request.
	Warn func(message string)
}

func (o Options) warnf(format string, args ...any) {
	if o.Warn != nil {
		o.Warn(fmt.Sprintf(format, args...))
	}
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
	p, err := loadProfile(os.Getenv)
	if err != nil {
		return nil, err
	}
	if err := p.checkIgnoredSettings(o); err != nil {
		return nil, err
	}
	endpoint, region, err := endpointOf(o, p)
	if err != nil {
		return nil, err
	}
	bundle, err := readCABundle(cmp.Or(firstEnv("AWS_CA_BUNDLE"), p.CustomCABundle))
	if err != nil {
		return nil, err
	}
	provider, err := newProvider(o, p, bundle)
	if err != nil {
		return nil, err
	}
	b := &Bucket{
		name:         name,
		prefix:       prefix,
		hasRegion:    region != "",
		provider:     provider,
		credentials:  credentials.New(provider),
		writeSpacing: WriteSpacing,
	}
	b.core, err = minio.NewCore(endpoint.Host, &minio.Options{Creds: b.credentials, Secure: endpoint.Scheme == "https", Region: region,
		Transport: bareETagTransport{newTransport(bundle)}, MaxRetries: maxAttempts})
	if err != nil {
		return nil, fmt.Errorf("cannot create a client for the S3 endpoint: %w", err)
	}
	// The client would otherwise replace any endpoint of Amazon's with the dual-stack one, which VPC endpoints do not serve.
	if given, _ := p.givenEndpoint("s3"); given != "" {
		b.core.SetS3EnableDualstack(strings.Contains(endpoint.Host, ".dualstack."))
	} else if p.disablesDualStack() {
		b.core.SetS3EnableDualstack(false)
	}
	return b, nil
}

// Environment looks up a variable, as os.Getenv does.
type Environment func(name string) string

func firstEnv(names ...string) string { return Environment(os.Getenv).first(names...) }

func (e Environment) first(names ...string) string {
	for _, name := range names {
		if value := strings.TrimSpace(e(name)); value != "" {
			return value
		}
	}
	return ""
}

func endpointOf(o Options, p profile) (endpoint *url.URL, region string, err error) {
	// A region in the credentials file is only a last resort. It may be meant for other buckets, and unlike the AWS CLI,
	// the MinIO client does not follow a redirect from the region that it is given.
	region = p.withStoreOfConfigFile().region()
	given, setting := p.givenEndpoint("s3")
	if given == "" {
		host := "s3.amazonaws.com" // the library finds the bucket's regional endpoint
		if strings.HasPrefix(cmp.Or(region, p.region()), "cn-") {
			region = cmp.Or(region, p.region())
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
	return u, cmp.Or(region, p.region(), "us-east-1"), nil
}

// caBundle holds CA certificates in PEM format. If it is nil, the system's certificates apply.
type caBundle []byte

func readCABundle(path string) (caBundle, error) {
	if path == "" {
		return nil, nil
	}
	pem, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("AWS_CA_BUNDLE: %s has no certificate in PEM format", path)
	}
	return pem, nil
}

func (b caBundle) roots() *x509.CertPool {
	if b == nil {
		return nil
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(b)
	return pool
}

func newTransport(bundle caBundle) *http.Transport {
	return &http.Transport{
		Proxy:              http.ProxyFromEnvironment,
		TLSClientConfig:    &tls.Config{RootCAs: bundle.roots()},
		DisableCompression: true,
		IdleConnTimeout:    stallTimeout / 2,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return stallConn{c}, nil
		},
	}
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
