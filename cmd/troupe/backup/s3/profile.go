package s3

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gopkg.in/ini.v1"

	"troupe/wire/properties"
)

// maxConfigBytes limits the size of the AWS config file.
const maxConfigBytes = 4 << 20

// profile holds the settings that the AWS config file has for the selected profile.
type profile struct {
	file, name                 string
	region, endpoint, caBundle string
	dualStack                  string // use_dualstack_endpoint
	hasCredentials             bool   // keys, a credential process or single sign-on
	assumesRole                bool
}

// isConfigured reports whether the config file has settings for the profile, which then need not have credentials.
func (p profile) isConfigured() bool { return p.region != "" || p.endpoint != "" }

// awsFile returns the path of one of AWS's shared files, which the environment variable overrides.
func awsFile(variable, name string) string {
	home, err := os.UserHomeDir()
	if path := firstEnv(variable); path != "" || err != nil {
		return path
	}
	return filepath.Join(home, ".aws", name)
}

// loadProfile reads the profile that AWS_PROFILE selects. As for AWS's SDKs, a missing file or profile is no error.
func loadProfile() (p profile, err error) {
	p.file, p.name = awsFile("AWS_CONFIG_FILE", "config"), cmp.Or(firstEnv("AWS_PROFILE"), "default")
	config, err := readConfig(p.file)
	// A service may run with the HOME of another user.
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) && firstEnv("AWS_CONFIG_FILE", "AWS_PROFILE") == "" {
		return p, nil
	}
	if err != nil {
		return p, fmt.Errorf("cannot read the AWS config file %s: %w", p.file, err)
	}
	value := func(key string) string {
		text := config.Section("profile " + p.name).Key(key).Value()
		if p.name == "default" {
			return cmp.Or(text, config.Section(p.name).Key(key).Value())
		}
		return text
	}
	p.region, p.caBundle, p.dualStack = value("region"), value("ca_bundle"), value("use_dualstack_endpoint")
	p.hasCredentials = value("aws_access_key_id")+value("credential_process")+value("sso_role_name") != ""
	p.assumesRole = value("role_arn") != ""
	if strings.EqualFold(cmp.Or(firstEnv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), value("ignore_configured_endpoint_urls")), "true") {
		return p, nil
	}
	p.endpoint = value("endpoint_url")
	for _, line := range config.Section("services " + value("services")).Key("s3").NestedValues() {
		if key, url, _ := strings.Cut(line, "="); strings.TrimSpace(key) == "endpoint_url" {
			p.endpoint = strings.TrimSpace(url)
		}
	}
	return p, nil
}

func readConfig(path string) (*ini.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxConfigBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxConfigBytes {
		return nil, fmt.Errorf("it exceeds the limit of %d MiB", maxConfigBytes>>20)
	}
	text, err := properties.Decode(data)
	if err != nil {
		return nil, err
	}
	config, err := ini.LoadSources(ini.LoadOptions{AllowNestedValues: true, SpaceBeforeInlineComment: true}, []byte(text.Content))
	if err != nil {
		return nil, errors.New("it is malformed") // the parser's error quotes the line, which may hold a secret
	}
	return config, nil
}
