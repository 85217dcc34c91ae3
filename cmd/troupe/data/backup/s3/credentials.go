package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ssocreds"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	// undatedLifetime is how long credentials without an expiry are reused, since they may be rotated at any time.
	undatedLifetime = time.Minute
	// renewalRetryInterval is how long credentials that are still valid are reused after their renewal has failed.
	renewalRetryInterval = time.Minute
)

// provider gives the MinIO client the credentials of one source. It never falls back to another source, so that a mistake
// is reported instead of changing the identity. The client serializes its calls.
type provider struct {
	credentials.Expiry
	source  atomic.Value            // a string that names the source in errors; it changes if the profile is edited
	fetch   aws.CredentialsProvider // asks the source each time
	secrets secrets
	options Options
	latest  atomic.Pointer[aws.Credentials] // what the source has last returned, unless the store has rejected it
}

// sourceKind is a source of credentials.
type sourceKind int

const (
	fromKeys sourceKind = iota
	fromWebIdentity
	fromProfile
	fromContainerPath
	fromContainerURI
	fromInstance
)

// chooseSource returns the first source that is configured, in the order of AWS's SDKs.
func chooseSource(o Options, p profile) (sourceKind, error) {
	switch keys := p.env.keys(); {
	case keys.HasKeys():
		return fromKeys, nil
	case keys.AccessKeyID != "" || keys.SecretAccessKey != "":
		return 0, errors.New("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither")
	case p.env.first("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return fromWebIdentity, nil
	case p.isSourceOfCredentials():
		return fromProfile, nil
	case p.env.first("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "":
		return fromContainerPath, nil
	case p.env.first("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		return fromContainerURI, nil
	case o.AllowInstanceMetadata:
		return fromInstance, nil
	}
	return 0, errors.New("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
		"AWS_WEB_IDENTITY_TOKEN_FILE or AWS_PROFILE, or pass --s3-instance-metadata on EC2")
}

func newProvider(o Options, p profile, bundle caBundle) (*provider, error) {
	kind, err := chooseSource(o, p)
	if err != nil {
		return nil, err
	}
	v := &provider{Expiry: credentials.Expiry{CurrentTime: time.Now}, options: o}
	sdk := sdk{options: o, profile: p, bundle: bundle, secrets: &v.secrets}
	switch kind {
	case fromKeys:
		v.source.Store("AWS_ACCESS_KEY_ID")
		v.fetch = fixed(p.env.keys())
	case fromWebIdentity:
		v.source.Store("the web identity in AWS_WEB_IDENTITY_TOKEN_FILE")
		v.fetch = sdk.webIdentity()
	case fromProfile:
		v.source.Store(p.String())
		v.fetch = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) { return v.fetchFromProfile(ctx, sdk) })
		err = p.checkCredentials(o)
	case fromContainerPath:
		v.source.Store("the container's AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
		v.fetch, err = sdk.resolve()
	case fromContainerURI:
		v.source.Store("the container's AWS_CONTAINER_CREDENTIALS_FULL_URI")
		v.fetch, err = sdk.container()
	case fromInstance:
		v.source.Store("EC2 instance metadata")
		v.fetch, err = sdk.resolve()
	}
	if err != nil {
		return nil, v.failure(err)
	}
	return v, nil
}

// keys trims the keys, unlike the SDK, because a Kubernetes Secret often ends with a newline.
func (e Environment) keys() aws.Credentials {
	return aws.Credentials{
		AccessKeyID:     e.first("AWS_ACCESS_KEY_ID"),
		SecretAccessKey: e.first("AWS_SECRET_ACCESS_KEY"),
		SessionToken:    e.first("AWS_SESSION_TOKEN"),
	}
}

func fixed(c aws.Credentials) aws.CredentialsProvider {
	return aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return c, nil })
}

// fetchFromProfile reads the profile again, because tools for temporary credentials rewrite the keys in it.
func (v *provider) fetchFromProfile(ctx context.Context, sdk sdk) (c aws.Credentials, err error) {
	p, err := loadProfile(os.Getenv)
	if err != nil {
		return c, err
	}
	v.source.Store(p.String())
	if err := p.checkCredentials(sdk.options); err != nil {
		return c, err
	}
	if p.RoleARN == "" && p.originSetting() == byKeys {
		c = p.Credentials
		c.CanExpire = true // at once: the file does not say how long its keys last, and is cheap to read
		return c, nil
	}
	sdk.profile = p
	resolved, err := sdk.resolve()
	if err != nil {
		return c, err
	}
	if c, err = resolved.Retrieve(ctx); err == nil {
		return c, nil
	}
	origin := p.origin()
	v.secrets.addFile(origin.WebIdentityTokenFile)
	if p.originSetting() == bySSO {
		if cached, err := ssocreds.StandardCachedTokenFilepath(cmp.Or(origin.SSOSessionName, origin.SSOStartURL)); err == nil {
			v.secrets.addFile(cached)
		}
		err = fmt.Errorf("%w. If the login has expired, run 'aws sso login'", err)
	}
	return c, err
}

// failure returns an error that names the source, and has no secret. It does not wrap err, because a source's missing file
// must not pass for a missing object.
func (v *provider) failure(err error) error {
	if failed, ok := errors.AsType[*processError](err); ok {
		err = failed // without the SDK's account of the request that it was about to sign
	}
	v.secrets.addFile(firstEnv("AWS_WEB_IDENTITY_TOKEN_FILE"))
	v.secrets.addFile(firstEnv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"))
	reason := strings.ReplaceAll(err.Error(), "failed to refresh cached credentials, ", "")
	return fmt.Errorf("cannot get credentials for S3 from %s: %s", v.source.Load(), v.secrets.redact(reason))
}

// RetrieveWithCredContext implements credentials.Provider.
func (v *provider) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	ctx := context.Background()
	if cc != nil && cc.Context != nil {
		ctx = cc.Context
	}
	c, err := v.renew(ctx)
	if err != nil {
		return credentials.Value{}, err
	}
	return credentials.Value{
		AccessKeyID:     c.AccessKeyID,
		SecretAccessKey: c.SecretAccessKey,
		SessionToken:    c.SessionToken,
		SignerType:      credentials.SignatureV4,
	}, nil
}

// renew asks the source, and sets the time of the next renewal.
func (v *provider) renew(ctx context.Context) (aws.Credentials, error) {
	c, err := v.secrets.recording(v.fetch).Retrieve(ctx)
	switch {
	case err != nil && ctx.Err() != nil:
		return aws.Credentials{}, ctx.Err()
	case err != nil:
		return v.keepLatest(v.failure(err))
	case !c.HasKeys(): // the client would send the request without a signature
		return v.keepLatest(v.failure(errors.New("the answer has no keys")))
	case !c.CanExpire:
		v.SetExpiration(time.Now().Add(undatedLifetime), 0)
	default:
		v.SetExpiration(c.Expires, credentials.DefaultExpiryWindow) // after four fifths of the remaining time
	}
	v.latest.Store(&c)
	return c, nil
}

// keepLatest returns the latest credentials if they are known to be valid still, and otherwise the renewal's failure.
func (v *provider) keepLatest(failure error) (aws.Credentials, error) {
	c, now := v.latest.Load(), v.CurrentTime()
	if c == nil || !c.CanExpire || !now.Before(c.Expires) {
		return aws.Credentials{}, failure
	}
	v.SetExpiration(now.Add(min(renewalRetryInterval, c.Expires.Sub(now))), 0)
	v.options.warnf("%v. The previous credentials stay in use, and are valid until %s", failure, c.Expires.UTC().Format(time.RFC3339))
	return *c, nil
}

// Retrieve implements credentials.Provider.
func (v *provider) Retrieve() (credentials.Value, error) { return v.RetrieveWithCredContext(nil) }
