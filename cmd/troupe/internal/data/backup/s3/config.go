// Package s3 is the client of an S3-compatible object store that backups use. AWS's SDK reads the AWS_* environment
// variables and the profile, resolves the endpoint, obtains the credentials and sends the requests.
//
// A missing object is fs.ErrNotExist. Every failure of the store is an *fs.PathError whose text has no credentials.
package s3

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
	"golang.org/x/term"
)

const (
	scheme = "s3://"
	// defaultRegion applies if neither the settings nor the store name a region.
	defaultRegion = "us-east-1"
	// renewalMargin keeps credentials from expiring between a request's signature and its arrival.
	renewalMargin = time.Minute
)

// Options are the settings that AWS's variables and files do not have.
type Options struct {
	AllowHTTP             bool // allow a remote endpoint without TLS
	AllowInstanceMetadata bool // allow credentials from EC2's instance metadata service
	VirtualHost           bool // put the bucket into the host name, also for a store other than Amazon's
	// OnConnect, if set, is called before the first request for an object, and again if the endpoint or the identity changes.
	OnConnect func(endpoint, identity string)
}

// IsURL reports whether a location starts with s3://.
func IsURL(location string) bool { return strings.HasPrefix(strings.ToLower(location), scheme) }

var bucketName = regexp.MustCompile(`^[[:alnum:]][\w.-]{1,61}[[:alnum:]]$`)

// ParseURL splits s3://bucket/prefix. A prefix that is not empty ends with a slash.
func ParseURL(location string) (bucket, prefix string, err error) {
	bucket, prefix, _ = strings.Cut(location[len(scheme):], "/")
	if strings.ContainsAny(bucket, ":@") || strings.Contains(prefix, "?") { // the error does not quote the URL, which may contain a secret
		return "", "", errors.New("invalid S3 URL: want s3://BUCKET/PREFIX; " +
			"set the endpoint and the credentials in the AWS_* environment variables, not in the URL")
	}
	if !bucketName.MatchString(bucket) {
		return "", "", fmt.Errorf("%s: invalid bucket name: want 3 to 63 letters, digits, dots and hyphens", location)
	}
	return bucket, strings.TrimPrefix(strings.Trim(path.Clean("/"+prefix), "/")+"/", "/"), nil
}

// Open returns a client for the objects below s3://bucket/prefix. It checks the AWS settings, but obtains no credentials
// and sends no request to the store.
func Open(ctx context.Context, location string, o Options) (*Bucket, error) {
	name, prefix, err := ParseURL(location)
	if err != nil {
		return nil, err
	}
	cfg, _, err := loadConfig(ctx, o)
	if err != nil {
		return nil, err
	}
	if _, err := endpointOf(ctx, newClient(cfg, o), name, o); err != nil {
		return nil, err
	}
	return &Bucket{name: name, prefix: prefix, options: o, writeSpacing: WriteSpacing}, nil
}

// loadConfig returns the SDK's configuration. hasRegion is false if its region is only the default.
func loadConfig(ctx context.Context, o Options) (cfg aws.Config, hasRegion bool, err error) {
	if err := refuseByteOrderMarks(); err != nil {
		return cfg, false, err
	}
	options := []func(*config.LoadOptions) error{
		config.WithLogger(logging.Nop{}),
		config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(stallTimeout)),
		config.WithDefaultsMode(aws.DefaultsModeLegacy), // the mode "auto" asks the instance metadata service
		config.WithCredentialsCacheOptions(func(c *aws.CredentialsCacheOptions) { c.ExpiryWindow = renewalMargin }),
		config.WithAssumeRoleCredentialOptions(func(r *stscreds.AssumeRoleOptions) { r.TokenProvider = askForMFACode }),
	}
	if !o.AllowInstanceMetadata {
		options = append(options, config.WithEC2IMDSClientEnableState(imds.ClientDisabled))
	}
	cfg, err = config.LoadDefaultConfig(ctx, options...)
	if hasRegion = cfg.Region != ""; err == nil {
		cfg, err = config.LoadDefaultConfig(ctx, append(options, config.WithDefaultRegion(defaultRegion), withSTSAt(cfg.BaseEndpoint))...)
	}
	if err != nil {
		// The error is not wrapped, because a missing file must not pass for a missing object.
		return cfg, false, fmt.Errorf("cannot load the AWS settings: %v", err)
	}
	sources, ok := cfg.Credentials.(aws.CredentialProviderSource)
	if ok && slices.Contains(sources.ProviderSources(), aws.CredentialSourceIMDS) && !o.AllowInstanceMetadata {
		return cfg, false, errors.New("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
			"AWS_WEB_IDENTITY_TOKEN_FILE or AWS_PROFILE, or pass --s3-instance-metadata on EC2")
	}
	return cfg, hasRegion, nil
}

// withSTSAt applies AWS_ENDPOINT_URL to STS. The SDK sets up its STS client before it reads that setting, so Amazon would
// get a token that is meant for the store's own STS.
func withSTSAt(endpoint *string) config.LoadOptionsFunc {
	redirect := func(c *sts.Client) *sts.Client {
		return sts.New(c.Options(), func(o *sts.Options) {
			o.BaseEndpoint = cmp.Or(o.BaseEndpoint, endpoint)
			sts.WithSigV4SigningRegion(o.Region)(o) // as in newClient
			o.Region = defaultRegion
		})
	}
	return func(o *config.LoadOptions) error {
		if endpoint == nil || isAmazonS3(*endpoint) {
			return nil
		}
		// The SDK calls these two once without a client, to validate the options.
		o.AssumeRoleCredentialOptions = func(r *stscreds.AssumeRoleOptions) {
			r.TokenProvider = askForMFACode
			if client, ok := r.Client.(*sts.Client); ok {
				r.Client = redirect(client)
			}
		}
		o.WebIdentityRoleCredentialOptions = func(r *stscreds.WebIdentityRoleOptions) {
			if client, ok := r.Client.(*sts.Client); ok {
				r.Client = redirect(client)
			}
		}
		return nil
	}
}

// amazonS3Host matches hosts such as s3.eu-west-1.amazonaws.com and bucket.vpce-1a2b.s3.eu-west-1.vpce.amazonaws.com, but not
// a load balancer in front of another store, such as s3-proxy-1.eu-west-1.elb.amazonaws.com.
var amazonS3Host = regexp.MustCompile(`(?i)(^|\.)s3(-[\w-]+)?(\.dualstack)?(\.[\w-]+)?(\.vpce)?\.amazonaws\.(com|com\.cn|eu)$`)

// isAmazonS3 reports whether an endpoint is one of Amazon S3, which has a DNS name for each bucket, and does not serve STS.
func isAmazonS3(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && amazonS3Host.MatchString(u.Hostname())
}

// refuseByteOrderMarks returns an error if one of AWS's files begins with a byte order mark. The SDK would skip the first
// profile of such a file, or all of UTF-16, without an error.
func refuseByteOrderMarks() error {
	for _, path := range []string{
		cmp.Or(os.Getenv("AWS_CONFIG_FILE"), config.DefaultSharedConfigFilename()),
		cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), config.DefaultSharedCredentialsFilename()),
	} {
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
			continue
		}
		content, _ := os.ReadFile(path) // the SDK decides about a file that cannot be read
		if HasByteOrderMark(content) {
			return fmt.Errorf("%s begins with a byte order mark (BOM), so AWS's SDK would ignore its settings: save it as UTF-8 without a BOM", path)
		}
	}
	return nil
}

// HasByteOrderMark reports whether a file of settings begins with the byte order mark of UTF-8 or UTF-16.
func HasByteOrderMark(content []byte) bool {
	return slices.ContainsFunc([]string{"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"}, func(mark string) bool {
		return bytes.HasPrefix(content, []byte(mark))
	})
}

// askForMFACode prompts on standard error, because standard output may be JSON.
func askForMFACode() (code string, err error) {
	if !term.IsTerminal(int(os.Stdin.Fd())) {
		return "", errors.New("mfa_serial needs a code, but standard input is not a terminal: use a role without MFA, or credential_process")
	}
	fmt.Fprint(os.Stderr, "MFA code for AWS: ")
	_, err = fmt.Fscanln(os.Stdin, &code)
	return code, err
}

// endpointOf returns the URL at which a client reaches a bucket, or an error if that URL is unsafe.
func endpointOf(ctx context.Context, client *s3.Client, bucket string, o Options) (string, error) {
	c := client.Options()
	if c.BaseEndpoint != nil {
		u, err := url.Parse(*c.BaseEndpoint)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil { // not quoted, since it may contain a secret
			return "", errors.New("invalid S3 endpoint in AWS_ENDPOINT_URL or the profile: want https://HOST or https://HOST:PORT, without a user")
		}
		if path.Base(u.Path) == bucket {
			return "", fmt.Errorf("the S3 endpoint in AWS_ENDPOINT_URL or the profile ends with the bucket's name, so listings would miss the backup: "+
				"remove /%[1]s from it. What was written through that endpoint is in s3://%[1]s/%[1]s/PREFIX", bucket)
		}
		isLocal := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
		if u.Scheme == "http" && !isLocal && !o.AllowHTTP {
			return "", fmt.Errorf("the S3 endpoint is %s, so the data of all znodes would travel unencrypted: use https, or pass --s3-allow-http", u)
		}
	}
	endpoint, err := c.EndpointResolverV2.ResolveEndpoint(ctx, s3.EndpointParameters{
		Bucket:         &bucket,
		Region:         &c.Region,
		Endpoint:       c.BaseEndpoint,
		ForcePathStyle: &c.UsePathStyle,
		UseFIPS:        new(c.EndpointOptions.UseFIPSEndpoint == aws.FIPSEndpointStateEnabled),
		UseDualStack:   new(c.EndpointOptions.UseDualStackEndpoint == aws.DualStackEndpointStateEnabled),
	})
	if err != nil {
		return "", fmt.Errorf("cannot resolve the S3 endpoint: %w", err)
	}
	return endpoint.URI.String(), nil
}
