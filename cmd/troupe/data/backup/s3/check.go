package s3

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// Check compares what this release and 0.10.0 make of an environment and its AWS files. It returns the settings that now
// have another effect, and an error for one that is now refused. It runs no process, and sends no request.
func Check(env Environment, o Options) (changes []string, refusal error) {
	p, err := loadProfile(env)
	if err != nil {
		return nil, err
	}
	if err := p.checkIgnoredSettings(o); err != nil {
		return nil, err
	}
	if env.first("AWS_PROFILE") == "" && p.name != "default" {
		changes = append(changes, fmt.Sprintf(`AWS_DEFAULT_PROFILE now selects the profile %q: set AWS_PROFILE=default to keep the previous one`, p.name))
	}
	endpoint, _ := p.givenEndpoint("s3")
	if previous, _ := p.withStoreOfConfigFile().givenEndpoint("s3"); endpoint != previous {
		changes = append(changes, fmt.Sprintf("endpoint_url in %s now selects the store: remove it to keep the previous store", p.credentialsFile.path))
	}
	switch {
	case p.hasIdentityInEnvironment():
	case p.originSetting() != "", p.RoleARN != "":
		if err := p.checkOrigin(o); err != nil {
			return changes, fmt.Errorf("%v: %w", p, err)
		}
		changes = append(changes, p.changedCredentials()...)
	case !p.isSourceOfCredentials() && env.first("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") == "" && !o.AllowHTTP:
		if err := checkContainerURI(env.first("AWS_CONTAINER_CREDENTIALS_FULL_URI")); err != nil {
			return changes, fmt.Errorf("AWS_CONTAINER_CREDENTIALS_FULL_URI: %w", err)
		}
	}
	return changes, nil
}

// CheckComplete returns an error if an environment lacks credentials or a usable endpoint. Unlike Check, it is only for an
// environment that is known to be a backup's, with that backup's options.
func CheckComplete(env Environment, o Options) error {
	p, err := loadProfile(env)
	if err != nil {
		return err
	}
	if _, _, err := endpointOf(o, p); err != nil {
		return err
	}
	switch kind, err := chooseSource(o, p); {
	case err != nil:
		return err
	case kind == fromProfile:
		err := p.checkCredentials(o)
		if err == nil && p.originSetting() == byWebIdentity {
			err = checkExists(p.origin().WebIdentityTokenFile)
		}
		if err != nil {
			return fmt.Errorf("%v: %w", p, err)
		}
	case kind == fromWebIdentity:
		if err := checkExists(env.first("AWS_WEB_IDENTITY_TOKEN_FILE")); err != nil {
			return fmt.Errorf("AWS_WEB_IDENTITY_TOKEN_FILE: %w", err)
		}
	}
	return nil
}

// checkExists passes a file that this user may not see, because the backup can run as another.
func checkExists(path string) error {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (p profile) checkOrigin(o Options) error {
	if err := p.checkCredentials(o); err != nil || p.originSetting() != byProcess {
		return err
	}
	_, err := process(p.origin().CredentialProcess).args()
	return err
}

func (p profile) changedCredentials() (changes []string) {
	switch {
	case p.RoleARN != "":
		return []string{fmt.Sprintf("the role %s of the AWS profile %q is now assumed: give it the permissions for backups, "+
			"or select a profile without a role with AWS_PROFILE", p.RoleARN, p.name)}
	case p.originSetting() == byProcess && process(p.CredentialProcess).hadOtherArgs():
		return []string{fmt.Sprintf("%v: quotation marks and backslashes are no longer passed to the command: "+
			"put an argument that needs them in single quotes", p)}
	case p.originSetting() == bySSO:
		portal := sdk{profile: p}.endpoint("sso")
		if store, _ := p.givenEndpoint("s3"); portal != nil && *portal == store {
			return []string{fmt.Sprintf("%v: the store's endpoint now gets the requests for SSO too: set it with AWS_ENDPOINT_URL_S3 instead", p)}
		}
	}
	return nil
}

// hadOtherArgs reports whether 0.10.0, which split the command at white space only, could run it with other arguments.
func (p process) hadOtherArgs() bool {
	line := unmaskSyntax.Replace(string(p))
	if comment := strings.IndexAny(line, "#;"); comment >= 0 {
		line = line[:comment]
	}
	previous := strings.Fields(line)
	if len(previous) < 2 || !strings.ContainsAny(line, `"'\`) {
		return false
	}
	_, missing := exec.LookPath(previous[0])
	args, err := p.args()
	return missing == nil && err == nil && !slices.Equal(args, previous)
}
