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

// undatedLifetime is how long credentials without an expiry are reused, since they may be rotated at any time.
const undatedLifetime = time.Minute

// provider gives the MinIO client the credentials of one source. It never falls back to another source, so that a mistake
// is reported instead of changing the identity. The client serializes its calls.
type provider struct {
	credentials.Expiry
	source  atomic.Value            // a string that names the source in errors; it changes if the profile is edited
	fetch   aws.CredentialsProvider // asks the source each time
	secrets secrets
}

// newProvider chooses the first source that is configured, in the order of AWS's SDKs.
func newProvider(o Options, p profile, bundle caBundle) (*provider, error) {
	v := new(provider)
	sdk := sdk{options: o, profile: p, bundle: bundle, secrets: &v.secrets}
	var err error
	switch keys := keysInEnvironment(); {
	case keys.HasKeys():
		v.source.Store("AWS_ACCESS_KEY_ID")
		v.fetch = fixed(keys)
	case keys.AccessKeyID != "" || keys.SecretAccessKey != "":
		return nil, errors.New("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither")
	case firstEnv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		v.source.Store("the web identity in AWS_WEB_IDENTITY_TOKEN_FILE")
		v.fetch = sdk.webIdentity()
	case p.isSourceOfCredentials():
		v.source.Store(p.String())
		v.fetch = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) { return v.fetchFromProfile(ctx, sdk) })
		err = p.checkCredentials(o)
	case firstEnv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "":
		v.source.Store("the container's AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
		v.fetch, err = sdk.resolve()
	case firstEnv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		v.source.Store("the container's AWS_CONTAINER_CREDENTIALS_FULL_URI")
		v.fetch, err = sdk.container()
	case o.AllowInstanceMetadata:
		v.source.Store("EC2 instance metadata")
		v.fetch, err = sdk.resolve()
	default:
		return nil, errors.New("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
			"AWS_WEB_IDENTITY_TOKEN_FILE or AWS_PROFILE, or pass --s3-instance-metadata on EC2")
	}
	if err != nil {
		return nil, v.failure(err)
	}
	return v, nil
}

// keysInEnvironment trims the keys, unlike the SDK, because a Kubernetes Secret often ends with a newline.
func keysInEnvironment() aws.Credentials {
	return aws.Credentials{
		AccessKeyID:     firstEnv("AWS_ACCESS_KEY_ID"),
		SecretAccessKey: firstEnv("AWS_SECRET_ACCESS_KEY"),
		SessionToken:    firstEnv("AWS_SESSION_TOKEN"),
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
	c, err := v.secrets.recording(v.fetch).Retrieve(ctx)
	switch {
	case err != nil && ctx.Err() != nil:
		return credentials.Value{}, ctx.Err()
	case err != nil:
		return credentials.Value{}, v.failure(err)
	case !c.HasKeys(): // the client would send the request without a signature
		return credentials.Value{}, v.failure(errors.New("the answer has no keys"))
	case !c.CanExpire:
		v.SetExpiration(time.Now().Add(undatedLifetime), 0)
	default:
		v.SetExpiration(c.Expires, credentials.DefaultExpiryWindow) // after four fifths of the remaining time
	}
	return credentials.Value{
		AccessKeyID:     c.AccessKeyID,
		SecretAccessKey: c.SecretAccessKey,
		SessionToken:    c.SessionToken,
		SignerType:      credentials.SignatureV4,
	}, nil
}

// Retrieve implements credentials.Provider.
func (v *provider) Retrieve() (credentials.Value, error) { return v.RetrieveWithCredContext(nil) }
