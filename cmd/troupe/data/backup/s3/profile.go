package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
)

// profile is the selected AWS profile, as the SDK has read it.
type profile struct {
	config.SharedConfig
	env                         Environment
	name                        string
	isNamed                     bool // the environment selects it
	exists                      bool
	isMissing                   bool // neither file has it. For an invalid or unreadable profile, both fields are false
	configFile, credentialsFile sharedFile
}

// loadProfile reads the profile that AWS_PROFILE selects. A missing file or profile is no error.
func loadProfile(env Environment) (profile, error) {
	named := env.first("AWS_PROFILE", "AWS_DEFAULT_PROFILE")
	keepsQuotes := strings.IndexAny(named, `'"`) == 0 // for 0.11.0, users had to repeat a header's quotation marks in the name
	p := profile{
		env:             env,
		name:            cmp.Or(named, "default"),
		isNamed:         named != "",
		configFile:      readSharedFile("config", env.sharedFilePath("AWS_CONFIG_FILE", "config"), keepsQuotes),
		credentialsFile: readSharedFile("credentials", env.sharedFilePath("AWS_SHARED_CREDENTIALS_FILE", "credentials"), keepsQuotes),
	}
	// A service may run with the HOME of another user.
	isAnothers := errors.Is(p.configFile.err, fs.ErrPermission) && !p.isNamed && p.env.first("AWS_CONFIG_FILE") == ""
	if p.configFile.err != nil && !isAnothers {
		return p, p.configFile.err
	}
	err := p.parse()
	// errors.As would also match the error of a missing source_profile.
	_, isMissing := err.(config.SharedConfigProfileNotExistError)
	if err != nil && !isMissing { // as for retry_mode = legacy, which the AWS CLI accepts
		p.configFile.ignore(tuning)
		p.credentialsFile.ignore(tuning)
		err = p.parse()
	}
	if err != nil && !isMissing {
		if reduced, ok := p.withoutUnusedSources(); ok {
			p, err = reduced, nil
		}
	}
	switch {
	case err == nil:
		p.exists = true
	case isMissing:
		p.isMissing = p.credentialsFile.err == nil
	case p.isDispensable():
	case p.credentialsFile.exists && p.credentialsFile.err != nil: // it may have the source_profile
		return p, p.credentialsFile.err
	default:
		return p, fmt.Errorf("the AWS profile %q is invalid: %s", p.name, strings.Join(strings.Fields(err.Error()), " "))
	}
	return p, nil
}

func (p *profile) parse() error {
	return p.withFiles(func(configs, credentials []string) (err error) {
		p.SharedConfig, err = config.LoadSharedConfigProfile(context.Background(), maskCommentSigns(p.name), func(o *config.LoadSharedConfigOptions) {
			o.ConfigFiles = configs
			o.CredentialsFiles = credentials
		})
		return err
	})
}

// withoutUnusedSources parses the profile without its references to sources of credentials, and reports whether the
// identity is decided without them. The SDK refuses a profile for any such reference that is broken or has no role_arn.
// The AWS CLI does not, and still applies the profile's region and endpoint.
func (p profile) withoutUnusedSources() (reduced profile, ok bool) {
	p.configFile.ignore(sourceReference)
	p.credentialsFile.ignore(sourceReference)
	if p.parse() != nil {
		return p, false
	}
	hasOwnCredentials := p.RoleARN == "" && (p.originSetting() == byKeys || p.originSetting() == byProcess)
	return p, hasOwnCredentials || p.hasIdentityInEnvironment()
}

func (p profile) hasIdentityInEnvironment() bool {
	return p.env.first("AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE") != ""
}

// sharedFilePath returns the path of one of AWS's shared files, which the environment variable overrides.
func (e Environment) sharedFilePath(variable, name string) string {
	home := e("HOME")
	if path := e.first(variable); path != "" || home == "" {
		return path
	}
	return filepath.Join(home, ".aws", name)
}

// withFiles calls use with the SDK's two lists of files. The credentials file is on both, so that its sections may be
// named [profile NAME] as well as [NAME].
func (p profile) withFiles(use func(configs, credentials []string) error) error {
	return withPaths([]sharedFile{p.configFile, p.credentialsFile, p.credentialsFile}, func(paths []string) error {
		return use(paths[:2], paths[2:])
	})
}

// isDispensable reports whether the environment decides both the identity and the store, whatever the profile says.
func (p profile) isDispensable() bool {
	hasEndpoint := p.env.first("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") != ""
	return p.hasIdentityInEnvironment() && (hasEndpoint || !strings.Contains(p.configFile.text, "endpoint_url"))
}

func (p profile) region() string {
	return cmp.Or(p.env.first("AWS_REGION", "AWS_DEFAULT_REGION"), p.Region)
}

// withStoreOfConfigFile returns the profile without a region or an endpoint in the credentials file, as 0.10.0 read it.
func (p profile) withStoreOfConfigFile() profile {
	reduced := p
	reduced.credentialsFile.ignore(storeSetting)
	if reduced.credentialsFile.text == p.credentialsFile.text || reduced.parse() != nil { // p is then missing or dispensable
		return p
	}
	return reduced
}

// givenEndpoint returns the endpoint that the user has configured for a service such as "s3" or "sso_oidc", or "", and
// the name of that setting.
func (p profile) givenEndpoint(service string) (endpoint, setting string) {
	for _, variable := range []string{"AWS_ENDPOINT_URL_" + strings.ToUpper(service), "AWS_ENDPOINT_URL"} {
		if endpoint = p.env.first(variable); endpoint != "" {
			return endpoint, variable
		}
	}
	if p.ignoresConfiguredEndpoints() {
		return "", ""
	}
	return cmp.Or(p.Services.ServiceValues[service]["endpoint_url"], p.BaseEndpoint), "endpoint_url in " + p.configFile.path
}

func (p profile) ignoresConfiguredEndpoints() bool {
	if value := p.env.first("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"); value != "" {
		return strings.EqualFold(value, "true")
	}
	return aws.ToBool(p.IgnoreConfiguredEndpoints)
}

func (p profile) disablesDualStack() bool {
	if value := p.env.first("AWS_USE_DUALSTACK_ENDPOINT"); value != "" {
		return strings.EqualFold(value, "false")
	}
	return p.UseDualStackEndpoint == aws.DualStackEndpointStateDisabled
}

// origin returns the profile at the end of the chain of source_profile settings.
func (p profile) origin() *config.SharedConfig {
	c := &p.SharedConfig
	for c.Source != nil {
		c = c.Source
	}
	return c
}

// The settings that a profile can get its first credentials from.
const (
	byKeys             = "aws_access_key_id"
	byCredentialSource = "credential_source"
	byWebIdentity      = "web_identity_token_file"
	bySSO              = "SSO"
	byLogin            = "login_session"
	byProcess          = "credential_process"
)

// originSetting returns the setting that the SDK gets the profile's first credentials from, or "" if there is none.
func (p profile) originSetting() string {
	switch c := p.origin(); {
	case c.Credentials.HasKeys():
		return byKeys
	case c.CredentialSource != "":
		return byCredentialSource
	case c.WebIdentityTokenFile != "":
		return byWebIdentity
	case c.SSOSessionName+c.SSOStartURL+c.SSORegion+c.SSOAccountID+c.SSORoleName != "":
		return bySSO
	case c.LoginSession != "":
		return byLogin
	case c.CredentialProcess != "":
		return byProcess
	}
	return ""
}

// isSourceOfCredentials reports whether the user means the profile to have the credentials, even if it lacks them.
func (p profile) isSourceOfCredentials() bool {
	switch {
	case p.originSetting() != "", p.RoleARN != "":
		return true
	case p.credentialsFile.exists, p.env.first("AWS_SHARED_CREDENTIALS_FILE") != "":
		return true
	}
	return p.isNamed && !p.exists
}

// checkCredentials returns an error if the SDK would pass over the profile, or would need what the options forbid.
func (p profile) checkCredentials(o Options) error {
	switch {
	case p.credentialsFile.exists && p.credentialsFile.err != nil:
		return p.credentialsFile.err
	case p.originSetting() == "" && p.RoleARN != "":
		return errors.New("role_arn needs source_profile, credential_source or web_identity_token_file")
	case p.originSetting() == "" && p.credentialsFile.err != nil:
		return p.credentialsFile.err
	case p.originSetting() == "":
		return fmt.Errorf("neither %s has credentials for it", p.bothPaths())
	case p.originSetting() == byCredentialSource && p.origin().CredentialSource == "Ec2InstanceMetadata" && !o.AllowInstanceMetadata:
		return errors.New("Ec2InstanceMetadata is used only with --s3-instance-metadata")
	}
	return nil
}

// bothPaths returns the words that follow "neither" in a message about the two files.
func (p profile) bothPaths() string {
	return cmp.Or(p.credentialsFile.path, "~/.aws/credentials") + " nor " + cmp.Or(p.configFile.path, "~/.aws/config")
}

// String names the profile and how it gets credentials.
func (p profile) String() string {
	name, how := fmt.Sprintf("the AWS profile %q", p.name), p.originSetting()
	switch {
	case how == "", how == byKeys && p.RoleARN == "":
		return name
	case p.RoleARN == "":
		return fmt.Sprintf("%s (%s)", name, how)
	case p.Source == nil:
		return fmt.Sprintf("%s (role %s, assumed with %s)", name, p.RoleARN, how)
	}
	return fmt.Sprintf("%s (role %s, assumed with %s of the profile %q)", name, p.RoleARN, how, p.origin().Profile)
}
