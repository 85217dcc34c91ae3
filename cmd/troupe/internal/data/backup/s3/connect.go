package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
)

const (
	dialTimeout = 10 * time.Second
	// maxAttempts is the maximum number of attempts per request.
	maxAttempts = 5
)

// These are variables for the tests.
var (
	// stallTimeout ends a request during which no byte has moved for this long. The request is then retried.
	stallTimeout = 20 * time.Second
	// firstBackoff is the wait before a request's second attempt.
	firstBackoff = 200 * time.Millisecond
)

// backoff returns the wait after a failed attempt: 0.2, 0.4, 0.8 and 1 s, and up to a quarter more. That outlasts a short
// outage, and stays well within the interval of a continuous backup. The SDK's own jitter may not wait at all.
func backoff(attempt int, _ error) (time.Duration, error) {
	wait := min(firstBackoff<<min(attempt-1, 3), 5*firstBackoff)
	return wait + rand.N(wait/4), nil
}

// transientStatuses are retried besides the SDK's 500, 502, 503 and 504. nginx sends 499, and Cloudflare 520.
var transientStatuses = map[int]struct{}{http.StatusRequestTimeout: {}, http.StatusTooManyRequests: {}, 499: {}, 520: {}}

// connection is a client with the settings and the credentials that were last loaded.
type connection struct {
	client      *s3.Client
	credentials aws.Credentials
	identity    string
	region      string
}

// request sends requests for an object, and converts their error to an *fs.PathError.
func (b *Bucket) request(ctx context.Context, op operation, name string, send func(*s3.Client) error) error {
	c, err := b.connect(ctx)
	if err != nil {
		return b.toPathError(op, name, cmp.Or(ctx.Err(), err))
	}
	err = send(c.client)
	switch statusOf(err) {
	case http.StatusMovedPermanently, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden:
		b.mu.Lock()
		b.cfg = nil // the next request loads the settings again, because another program may have rotated the keys
		b.mu.Unlock()
	}
	return b.toPathError(op, name, c.explain(op, err))
}

// connect returns a client whose credentials are valid.
func (b *Bucket) connect(ctx context.Context) (c connection, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.cfg != nil {
		if c.credentials, err = retrieveCredentials(ctx, *b.cfg); err != nil {
			b.cfg = nil
			return c, err
		}
		c.client, c.identity = b.client, identityOf(*b.cfg, c.credentials)
		c.region = b.cfg.Region
		return c, nil
	}
	cfg, hasRegion, err := loadConfig(ctx, b.options)
	if err != nil {
		return c, err
	}
	c.client = newClient(cfg, b.options)
	endpoint, err := endpointOf(ctx, c.client, b.name, b.options)
	if err != nil {
		return c, err
	}
	if c.credentials, err = retrieveCredentials(ctx, cfg); err != nil {
		return c, err
	}
	if !hasRegion {
		if cfg.Region, err = askForRegion(ctx, c.client, b.name); err != nil {
			return c, err
		}
		c.client = newClient(cfg, b.options)
		if endpoint, err = endpointOf(ctx, c.client, b.name, b.options); err != nil {
			return c, err
		}
	}
	c.identity = identityOf(cfg, c.credentials)
	c.region = cfg.Region
	if inUse := endpoint + c.identity; inUse != b.reported && b.options.OnConnect != nil {
		b.reported = inUse
		b.options.OnConnect(endpoint, c.identity)
	}
	b.cfg, b.client = &cfg, c.client
	return c, nil
}

func retrieveCredentials(ctx context.Context, cfg aws.Config) (aws.Credentials, error) {
	c, err := cfg.Credentials.Retrieve(ctx)
	if err == nil {
		return c, nil
	}
	// The SDK goes on to quote what a credential_process has printed, which is the secret.
	reason, _, _ := strings.Cut(err.Error(), " of process output: ")
	if reason != err.Error() {
		reason += ": want JSON from the credential_process"
	}
	return c, errors.New("cannot get credentials for S3: " + reason)
}

// identityOf describes credentials without their secrets. Like 'aws configure list', it shows the end of the key id.
func identityOf(cfg aws.Config, c aws.Credentials) string {
	text := fmt.Sprintf("the access key ****%s from %s", c.AccessKeyID[max(0, len(c.AccessKeyID)-4):], c.Source)
	var role, profile string
	for _, source := range cfg.ConfigSources {
		switch s := source.(type) {
		case config.EnvConfig:
			if s.Credentials.HasKeys() {
				return text
			}
			if s.WebIdentityTokenFilePath != "" {
				return text + ", role " + s.RoleARN
			}
		case config.SharedConfig:
			role, profile = s.RoleARN, s.Profile
		}
	}
	if role != "" {
		text += ", role " + role
	}
	if profile != "" {
		text += fmt.Sprintf(", profile %q", profile)
	}
	return text
}

// askForRegion returns a bucket's region. Amazon S3 names it in every response to HeadBucket, even in a refusal.
func askForRegion(ctx context.Context, client *s3.Client, bucket string) (string, error) {
	found, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &bucket})
	switch {
	case err == nil:
		return cmp.Or(aws.ToString(found.BucketRegion), defaultRegion), nil
	case statusOf(err) == 0:
		return "", err
	}
	return cmp.Or(regionOf(err), defaultRegion), nil
}

func newClient(cfg aws.Config, options Options) *s3.Client {
	return s3.NewFromConfig(cfg, func(o *s3.Options) {
		if o.BaseEndpoint != nil && !isAmazonS3(*o.BaseEndpoint) {
			o.UsePathStyle = !options.VirtualHost // few other stores have a DNS name for each bucket
			// Such a store's region is only a part of the signature, but the SDK refuses one that is no DNS label.
			s3.WithSigV4SigningRegion(o.Region)(o)
			o.Region = defaultRegion
		}
		// Few stores besides Amazon's know its newer checksums. Uploads carry an MD5.
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
		o.APIOptions = append(o.APIOptions, setAcceptEncodingAfterSigning, requireResults)
		o.Retryer = retry.NewStandard(func(r *retry.StandardOptions) {
			r.MaxAttempts = maxAttempts
			r.Backoff = retry.BackoffDelayerFunc(backoff)
			r.RateLimiter = ratelimit.None
			r.Retryables = append(r.Retryables, retry.RetryableHTTPStatusCode{Codes: transientStatuses})
		})
		// A large object may take any time. The client from loadConfig has the CA bundle.
		o.HTTPClient = cfg.HTTPClient.(*awshttp.BuildableClient).WithTimeout(0).WithTransportOptions(failWhenStalled).Freeze()
	})
}

// setAcceptEncodingAfterSigning keeps that header out of the signature, because proxies rewrite it.
func setAcceptEncodingAfterSigning(stack *middleware.Stack) error {
	setHeader, err := stack.Finalize.Remove("DisableAcceptEncodingGzip")
	if err != nil {
		return err
	}
	return stack.Finalize.Add(setHeader, middleware.After)
}

// failWhenStalled makes a transport give up a request after stallTimeout. It uses HTTP/1.1, because the pings and the
// other streams of HTTP/2 keep a connection busy while one request stalls.
func failWhenStalled(t *http.Transport) {
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP1(true)
	t.TLSClientConfig.NextProtos = nil // the SDK has copied a transport that offers HTTP/2
	t.IdleConnTimeout = stallTimeout / 2
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return stallConn{c}, nil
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
