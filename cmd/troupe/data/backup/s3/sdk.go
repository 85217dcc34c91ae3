package s3

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/ssocreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/ssooidc"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
	"golang.org/x/term"
)

// sdk sets up AWS's SDK, and overrides those of its defaults that differ from the AWS CLI's or from the manual.
type sdk struct {
	options Options
	profile profile
	bundle  caBundle
	secrets *secrets
}

// resolve returns the SDK's provider for the profile or, if that has no credentials, for the container or the instance.
// The provider does not cache.
func (s sdk) resolve() (aws.CredentialsProvider, error) {
	p := s.profile
	if p.RoleARN == "" && p.originSetting() == byProcess {
		return process(p.CredentialProcess), nil
	}
	// The SDK refuses this mode of the AWS CLI, and has no option that keeps it from reading the variable.
	if strings.EqualFold(firstEnv("AWS_RETRY_MODE"), "legacy") {
		if err := os.Unsetenv("AWS_RETRY_MODE"); err != nil {
			return nil, err
		}
	}
	env, err := config.NewEnvConfig()
	if err != nil {
		return nil, err
	}
	options := s.loadOptions(env)
	if !p.exists && env.Credentials.HasKeys() {
		// Unless it is given a profile, the SDK prefers AWS_ACCESS_KEY and AWS_SECRET_KEY, which are meant for other programs.
		p.configFile = sharedFile{path: p.configFile.path, text: "[default]", needsCopy: true}
		p.exists = true
	}
	if p.exists {
		options = append(options, config.WithSharedConfigProfile(p.name))
	}
	var loaded aws.Config
	err = p.withFiles(func(configs, credentials []string) (err error) {
		options = append(options, config.WithSharedConfigFiles(configs), config.WithSharedCredentialsFiles(credentials))
		loaded, err = config.LoadDefaultConfig(context.Background(), options...)
		return err
	})
	if err != nil {
		return nil, err
	}
	return aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		if cache, ok := loaded.Credentials.(*aws.CredentialsCache); ok {
			cache.Invalidate()
		}
		return loaded.Credentials.Retrieve(ctx)
	}), nil
}

func (s sdk) loadOptions(env config.EnvConfig) []func(*config.LoadOptions) error {
	options := []func(*config.LoadOptions) error{
		config.WithRegion(s.region()),
		config.WithHTTPClient(s.httpClient(http.ProxyFromEnvironment)),
		config.WithLogger(logging.Nop{}),
		config.WithDefaultsMode(aws.DefaultsModeLegacy), // the mode "auto" asks the instance metadata service
		// The SDK would report a container's credentials as expiring five minutes early.
		config.WithCredentialsCacheOptions(func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = 0 }),
		config.WithEC2RoleCredentialOptions(func(o *ec2rolecreds.Options) { o.Client = s.metadataClient(env) }),
		config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = s.httpClient(nil) }),

		// The SDK calls these two once without a client, to validate the options.
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) {
			o.TokenProvider = askForMFACode
			if client, ok := o.Client.(*sts.Client); ok {
				o.Client = sts.New(client.Options(), s.setSTSEndpoint, func(c *sts.Options) { c.Credentials = s.credentialsToAssume(o.RoleARN, c.Credentials) })
			}
		}),
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			if client, ok := o.Client.(*sts.Client); ok {
				o.Client = sts.New(client.Options(), s.setSTSEndpoint)
			}
		}),
		config.WithSSOProviderOptions(func(o *ssocreds.Options) {
			if client, ok := o.Client.(*sso.Client); ok {
				o.Client = sso.New(client.Options(), func(o *sso.Options) { o.BaseEndpoint = s.endpoint("sso") })
			}
		}),
		config.WithSSOTokenProviderOptions(func(o *ssocreds.SSOTokenProviderOptions) {
			o.ClientOptions = append(o.ClientOptions, func(o *ssooidc.Options) { o.BaseEndpoint = s.endpoint("sso_oidc") })
		}),
	}
	if s.bundle != nil {
		options = append(options, config.WithCustomCABundle(bytes.NewReader(s.bundle)))
	}
	return options
}

// webIdentity returns the provider for AWS_WEB_IDENTITY_TOKEN_FILE. Unlike the one that the SDK resolves, it needs
// neither a valid profile nor AWS_ROLE_ARN, which MinIO's STS does without.
func (s sdk) webIdentity() aws.CredentialsProvider {
	client := sts.New(sts.Options{Region: s.region(), HTTPClient: s.httpClient(http.ProxyFromEnvironment)}, s.setSTSEndpoint)
	token := stscreds.IdentityTokenFile(firstEnv("AWS_WEB_IDENTITY_TOKEN_FILE"))
	return stscreds.NewWebIdentityRoleProvider(client, firstEnv("AWS_ROLE_ARN"), token, func(o *stscreds.WebIdentityRoleOptions) {
		o.RoleSessionName = firstEnv("AWS_ROLE_SESSION_NAME")
	})
}

// region returns the region of STS, for which the SDK has no default.
func (s sdk) region() string {
	if s.endpoint("sts") != nil {
		return cmp.Or(s.profile.region(), "us-east-1")
	}
	if region := s.profile.region(); amazonRegion.MatchString(region) {
		return region
	}
	return "aws-global"
}

// amazonRegion matches the names of Amazon's regions, and not those of other stores, such as "auto" or "us-west-004".
var amazonRegion = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-\d$`)

// endpoint returns the configured endpoint of a service for credentials, or nil. The SDK applies AWS_ENDPOINT_URL and
// endpoint_url only after it has set up these services' clients, so it would ask Amazon instead of the store's own STS.
func (s sdk) endpoint(service string) *string {
	given, _ := s.profile.givenEndpoint(service)
	if given == "" || isAmazons(given) { // Amazon S3 serves nothing else
		return nil
	}
	return &given
}

func (s sdk) setSTSEndpoint(o *sts.Options) {
	if o.BaseEndpoint = s.endpoint("sts"); o.BaseEndpoint != nil { // the SDK refuses to combine these with an endpoint
		o.EndpointOptions.UseDualStackEndpoint = aws.DualStackEndpointStateDisabled
		o.EndpointOptions.UseFIPSEndpoint = aws.FIPSEndpointStateDisabled
	}
}

// credentialsToAssume returns the credentials with which a role is assumed, given those that the SDK has chosen.
func (s sdk) credentialsToAssume(role string, chosen aws.CredentialsProvider) aws.CredentialsProvider {
	origin := s.profile.origin()
	if aws.IsCredentialsProvider(chosen, (*processcreds.Provider)(nil)) {
		chosen = process(origin.CredentialProcess)
	}
	// If a source_profile has both keys and a role, the AWS CLI uses the keys, but the SDK assumes that role first.
	for c := &s.profile.SharedConfig; c.Source != nil; c = c.Source {
		if c.Source == origin && c.RoleARN == role && origin.Credentials.HasKeys() {
			chosen = fixed(origin.Credentials)
		}
	}
	return aws.NewCredentialsCache(s.secrets.recording(chosen)) // cached for the retries of one request
}

// httpClient returns a client for occasional requests. proxy is nil for the metadata services, which are link-local.
func (s sdk) httpClient(proxy func(*http.Request) (*url.URL, error)) *awshttp.BuildableClient {
	return awshttp.NewBuildableClient().WithTimeout(stallTimeout).WithTransportOptions(func(t *http.Transport) {
		t.Proxy = proxy
		t.TLSClientConfig.RootCAs = s.bundle.roots()
		t.DisableKeepAlives = true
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
