package s3

import (
	"context"
	"encoding/pem"
	"errors"
	"io/fs"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const (
	withContainer = "AWS_CONTAINER_CREDENTIALS_FULL_URI=MOCK/container"
	withToken     = "AWS_WEB_IDENTITY_TOKEN_FILE=~/token"
	withRole      = "AWS_ROLE_ARN=arn:aws:iam::123456789012:role/pod"
	withKeyID     = "AWS_ACCESS_KEY_ID=ENV"
	withSecret    = "AWS_SECRET_ACCESS_KEY=" + secretKey

	role         = "role_arn = arn:aws:iam::123456789012:role/backup\n"
	roleFromBase = "[default]\n" + role + "source_profile = base\n[profile base]\n"
	ssoRole      = "sso_account_id = 123456789012\nsso_role_name = backup\n"
	ssoPortal    = "sso_region = eu-west-1\nsso_start_url = https://start.invalid\n"
	runScript    = "credential_process = ~/script\n"
)

func keys(id string) string {
	return "aws_access_key_id = " + id + "\naws_secret_access_key = " + secretKey + "\naws_session_token = " + secretKey + "-session\n"
}

func ssoSession(name string) string {
	return ssoRole + "sso_session = " + name + "\n[sso-session " + name + "]\n" + ssoPortal
}

func running(command string) setup {
	return setup{config: "[default]\ncredential_process = " + command + "\n"}
}

var workingSetups = map[string]struct {
	setup setup
	want  string // the access key id that signs
}{
	"keys come first": {setup{env: []string{withKeyID, withSecret, withToken, withRole, withContainer}, config: "[default]\n" + keys("FILE"), metadata: true}, "ENV"},
	"web identity comes second": {setup{env: []string{withToken, withRole, withContainer}, config: "[default]\n" + keys("FILE"), metadata: true},
		"WEB-jwt+pod"},
	"the profile comes third":    {setup{env: []string{withContainer}, config: "[default]\n" + keys("FILE"), metadata: true}, "FILE"},
	"the container comes fourth": {setup{env: []string{withContainer}, config: "[default]\nregion = eu-west-1\n", metadata: true}, "CONTAINER"},
	"the instance comes last":    {setup{metadata: true}, "INSTANCE"},

	"keys that end with a newline":       {setup{env: []string{withKeyID + "\n", withSecret + "\n"}}, "ENV"},
	"keys beside a missing profile":      {setup{env: []string{withKeyID, withSecret, "AWS_PROFILE=gone"}}, "ENV"},
	"keys beside an invalid profile":     {setup{env: []string{withKeyID, withSecret}, config: "[default]\n" + role + "source_profile = gone\n"}, "ENV"},
	"keys beside malformed credentials":  {setup{env: []string{withKeyID, withSecret}, credentials: "junk"}, "ENV"},
	"web identity beside a lost profile": {setup{env: []string{withToken, withRole, "AWS_PROFILE=gone"}}, "WEB-jwt+pod"},
	"web identity without a role":        {setup{env: []string{withToken}}, "WEB-jwt+."},
	"the Java SDK's variables":           {setup{env: []string{"AWS_ACCESS_KEY=JAVA", "AWS_SECRET_KEY=" + secretKey}, metadata: true}, "INSTANCE"},
	"a container's token file":           {setup{env: []string{withContainer, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=~/token"}}, "CONTAINER-jwt"},
	"an instance with a named profile":   {setup{env: []string{"AWS_PROFILE=p"}, config: "[profile p]\nregion = eu-west-1\n", metadata: true}, "INSTANCE"},
	"defaults_mode asks no metadata":     {setup{env: []string{withContainer}, config: "[default]\ndefaults_mode = auto\n"}, "CONTAINER"},

	"a named profile":           {setup{env: []string{"AWS_PROFILE=p"}, credentials: "[default]\n" + keys("OTHER") + "[p]\n" + keys("P")}, "P"},
	"AWS_DEFAULT_PROFILE":       {setup{env: []string{"AWS_DEFAULT_PROFILE=p"}, credentials: "[default]\n" + keys("OTHER") + "[p]\n" + keys("P")}, "P"},
	"[profile] in credentials":  {setup{env: []string{"AWS_PROFILE=p"}, credentials: "[profile p]\n" + keys("P")}, "P"},
	"credentials before config": {setup{config: "[default]\n" + keys("CONFIG"), credentials: "[default]\n" + keys("FILE")}, "FILE"},
	"files from Windows": {setup{config: "\ufeff" + strings.ReplaceAll(roleFromBase, "\n", "\r\n"),
		credentials: "\ufeff[base]\r\n" + keys("BASE")}, "BASE+backup"},
	"comments and nested settings": {setup{config: "# a\n[default] ; b\n  ; c\ns3 =\n  addressing_style = path\n" + keys("FILE")}, "FILE"},

	"a quoted profile":     {setup{env: []string{"AWS_PROFILE=night backup"}, config: "[profile 'night backup'] # it's [new]\r\n" + keys("P")}, "P"},
	"a quoted apostrophe":  {setup{env: []string{"AWS_PROFILE=bob's backup"}, config: `[profile 'bob'"'"'s backup']` + "\n" + keys("P")}, "P"},
	"a quoted source":      {setup{config: "[default]\n" + role + "source_profile = a b\n[ profile \"a b\" ]\n" + keys("BASE")}, "BASE+backup"},
	"a quoted SSO session": {setup{config: "[default]\n" + ssoRole + "sso_session = My Company\n[sso-session 'My Company']\n" + ssoPortal}, "SSO-cached"},
	"quoted services": {setup{env: []string{"AWS_ENDPOINT_URL"},
		config: "[default]\nservices = my own\n" + keys("FILE") + "[services 'my own']\ns3 =\n  endpoint_url = MOCK\n"}, "FILE"},
	"a name with a comment sign": {setup{env: []string{"AWS_PROFILE=team #1"}, config: "[profile 'team #1']\n" + keys("P")}, "P"},
	"a name as 0.11.0 needed it": {setup{env: []string{"AWS_PROFILE='a b'", "AWS_ENDPOINT_URL"},
		config: "[profile 'a b']\nendpoint_url = MOCK\n", credentials: "['a b']\n" + keys("P")}, "P"},
	"quotes in the credentials file": {setup{credentials: "[default]\n" + keys("FILE") + "['default']\n" + keys("OTHER")}, "FILE"},
	"a quoted comment sign":          {setup{config: "[default]\n" + keys("FILE") + "[profile 'team #1']\n" + keys("OTHER")}, "FILE"},

	"the CLI's retry mode": {setup{config: "[default]\nretry_mode = legacy\n" + keys("FILE")}, "FILE"},
	"invalid tuning": {setup{config: "[default]\nmax_attempts =\ndefaults_mode = x\nrequest_checksum_calculation = x\ndisable_request_compression = x\n" +
		role + "source_profile = default\n" + keys("BASE")}, "BASE+backup"},
	"the CLI's retry mode variable":   {setup{env: []string{withContainer, "AWS_RETRY_MODE=legacy"}}, "CONTAINER"},
	"keys with an unused source":      {setup{config: "[default]\nsource_profile = default\n", credentials: "[default]\n" + keys("FILE")}, "FILE"},
	"keys with an unused session":     {setup{config: "[default]\nsso_session = gone\n" + ssoRole, credentials: "[default]\n" + keys("FILE")}, "FILE"},
	"a process with an unused source": {setup{config: "[default]\nsource_profile = gone\ncredential_process = ~/process\n"}, "PROCESS"},
	"the endpoint of an unused role": {setup{env: []string{withKeyID, withSecret, "AWS_ENDPOINT_URL"},
		config: "[default]\nendpoint_url = MOCK\n" + role + "source_profile = gone\n"}, "ENV"},
	"both names of the default": {setup{env: []string{"AWS_ENDPOINT_URL"}, config: "[default]\nendpoint_url = MOCK\n[profile default]\n" + keys("FILE")}, "FILE"},

	"a process without arguments":     {running("~/process"), "PROCESS"},
	"a process with arguments":        {running(`~/process one a\ b $HOME;x`), "PROCESS(one)(a b)($HOME;x)"},
	"a process as AWS documents it":   {running(`"~/my tools/process" one "with spaces"`), "PROCESS(one)(with spaces)"},
	"a process in single quotes":      {running(`'~/my tools/process' '' 'a b'`), "PROCESS()(a b)"},
	"a quoted process alone":          {running(`"~/my tools/process"`), "PROCESS"},
	"a quoted process with arguments": {running(`"~/process one"`), "PROCESS(one)"},
	"a process with comment signs":    {running(`~/process "a ; b" 'c #d' # a comment`), "PROCESS(a ; b)(c #d)"},
	"a process without sh in PATH":    {setup{env: []string{"PATH=~"}, credentials: "[default]\ncredential_process = process one\n"}, "PROCESS(one)"},

	"a process without a version": {setup{config: "[default]\n" + runScript,
		script: `echo '{"AccessKeyId":"UNVERSIONED","SecretAccessKey":"mock-secret-key"}'`}, "UNVERSIONED"},
	"a process with an apostrophe":      {running(`~/process o'brien one`), "PROCESS(o'brien)(one)"},
	"a process with a final apostrophe": {running(`~/process james' one`), "PROCESS(james')(one)"},
	"a process with two apostrophes":    {running(`~/process o'brien d'arcy # it's theirs`), "PROCESS(o'brien)(d'arcy)"},
	"a process with other names":        {running(`~/process r2'd2 é'é`), "PROCESS(r2'd2)(é'é)"},
	"a process with quotes at the end":  {running(`~/process -p'a b'`), "PROCESS(-pa b)"},
	"a process with a quoted prefix":    {running(`~/process 'a b'c`), "PROCESS(a bc)"},
	"a process with quotes in a word":   {running(`~/process -p'a b' --user='c' 'it'\''s'`), "PROCESS(-pa b)(--user=c)(it's)"},
	"a process with a domain's user": {setup{config: "[default]\ncredential_process = ~/script CORP\\bob\n",
		script: `[ "$1" = 'CORP\bob' ] && exec ~/process`}, "PROCESS"},
	"indented keys below an empty one": {setup{credentials: "[default]\n  output =\n  aws_access_key_id = FILE\n\taws_secret_access_key = " + secretKey}, "FILE"},
	"an indented role below an empty key": {setup{config: "[default]\n output =\n " + role + " source_profile = default\n",
		credentials: "[default]\n" + keys("BASE")}, "BASE+backup"},

	"a role with its own keys": {setup{config: "[default]\n" + role + "source_profile = default\n", credentials: "[default]\n" + keys("BASE")}, "BASE+backup"},
	"a role with an external id": {setup{config: "[default]\nexternal_id = -ext\n" + role + "source_profile = base\n", credentials: "[base]\n" + keys("BASE")},
		"BASE+backup-ext"},
	"a chain of roles": {setup{config: roleFromBase + "role_arn = arn:aws:iam::123456789012:role/first\nsource_profile = user\n",
		credentials: "[user]\n" + keys("USER")}, "USER+first+backup"},
	"a source with keys and a role": {setup{config: roleFromBase + "role_arn = arn:aws:iam::123456789012:role/other\nsource_profile = base\n",
		credentials: "[base]\n" + keys("BASE")}, "BASE+backup"},
	"a role from a process":      {setup{config: roleFromBase + `credential_process = "~/my tools/process" "a b"`}, "PROCESS(a b)+backup"},
	"a role from SSO":            {setup{config: roleFromBase + ssoSession("valid")}, "SSO-cached+backup"},
	"a role from the container":  {setup{env: []string{withContainer}, config: "[default]\n" + role + "credential_source = EcsContainer\n"}, "CONTAINER+backup"},
	"a role from the instance":   {setup{config: "[default]\n" + role + "credential_source = Ec2InstanceMetadata\n", metadata: true}, "INSTANCE+backup"},
	"a role from a web identity": {setup{config: "[default]\n" + role + "web_identity_token_file = ~/token\n"}, "WEB-jwt+backup"},

	"an SSO session":           {setup{config: "[default]\n" + ssoSession("valid")}, "SSO-cached"},
	"an SSO session's refresh": {setup{config: "[default]\n" + ssoSession("refreshable")}, "SSO-refreshed"},
	"SSO without a session":    {setup{config: "[default]\n" + ssoRole + ssoPortal}, "SSO-cached"},

	"endpoint_url": {setup{env: []string{"AWS_ENDPOINT_URL"}, config: "[default]\nendpoint_url = MOCK\n" + role + "source_profile = base\n",
		credentials: "[base]\n" + keys("BASE")}, "BASE+backup"},
	"endpoints under services": {setup{env: []string{"AWS_ENDPOINT_URL"}, credentials: "[base]\n" + keys("BASE"),
		config: "[default]\nservices = own\n" + role + "source_profile = base\n[services own]\ns3 =\n  endpoint_url = MOCK\nsts =\n  endpoint_url = MOCK\n"},
		"BASE+backup"},
	"an endpoint and dual-stack": {setup{env: []string{"AWS_USE_DUALSTACK_ENDPOINT=true"}, config: roleFromBase + keys("BASE")}, "BASE+backup"},
}

func TestCredentials_ComeFromTheFirstConfiguredSource(t *testing.T) {
	for name, test := range workingSetups {
		t.Run(name, func(t *testing.T) {
			c := mock(t)
			c.wantSigner(c.open(test.setup), test.want)
			if asked, want := c.requestsTo("metadata") > 0, strings.Contains(test.want, "INSTANCE"); asked != want {
				t.Errorf("instance metadata was asked: %t, want %t", asked, want)
			}
		})
	}
}

func TestCredentials_FailureNamesTheSourceAndNothingTakesItsPlace(t *testing.T) {
	const profile = `from the AWS profile "default"`
	script := func(body string) setup { return setup{config: "[default]\n" + runScript, script: body} }
	for name, test := range map[string]struct {
		setup    setup
		refusing string
		want     []string
	}{
		"half of the keys":    {setup: setup{env: []string{withSecret}}, want: []string{"set both"}},
		"a missing token":     {setup: setup{env: []string{withToken + "-gone", withRole}}, want: []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "no such file"}},
		"a refused token":     {setup: setup{env: []string{withToken, withRole}}, refusing: "sts", want: []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "refused by the mock"}},
		"a missing profile":   {setup: setup{env: []string{"AWS_PROFILE=gone"}}, want: []string{`profile "gone"`, "~/.aws/config"}},
		"a missing file":      {setup: setup{env: []string{"AWS_SHARED_CREDENTIALS_FILE=~/gone"}}, want: []string{profile, "~/gone"}},
		"only other profiles": {setup: setup{credentials: "[other]\n" + keys("OTHER")}, want: []string{profile, "~/.aws/credentials"}},
		"an unreadable file":  {setup: setup{env: []string{"AWS_SHARED_CREDENTIALS_FILE=~"}}, want: []string{profile, "is a directory"}},
		"a malformed config":  {setup: setup{config: "[default]\n" + secretKey}, want: []string{"~/.aws/config", "malformed: line 2"}},
		"malformed keys":      {setup: setup{credentials: "[default]\n" + secretKey}, want: []string{"~/.aws/credentials", "malformed: line 2"}},
		"a broken header":     {setup: setup{credentials: "[default]\n" + keys("A") + "[other\n" + keys("B")}, want: []string{"malformed: line 5"}},
		"half of a profile":   {setup: setup{config: "[default]\naws_secret_access_key = " + secretKey}, want: []string{`profile "default"`, "partial"}},
		"an invalid profile that has the endpoint": {setup: setup{env: []string{withKeyID, withSecret, "AWS_ENDPOINT_URL"},
			config: "[default]\nendpoint_url = MOCK\nec2_metadata_service_endpoint_mode = many\n"}, want: []string{`profile "default" is invalid`}},

		"a process fails":      {setup: script("echo the login; echo the login >&2; echo has expired >&2; exit 3"), want: []string{profile, "credential_process", "exit status 3", "the login has expired"}},
		"a process is missing": {setup: running("~/gone"), want: []string{profile, "~/gone", "no such file"}},
		"a process is traced":  {setup: script(`set -x; echo '{"SecretAccessKey": "mock-secret-key"}'; exit 1`), want: []string{profile, "[redacted]"}},
		"a process prints junk": {setup: script(`echo '{"Version":1,"AccessKeyId":"A","SecretAccessKey":"mock-secret-key"'`),
			want: []string{profile, "did not print valid credentials"}},
		"a process prints forever": {setup: script("exec yes"), want: []string{profile, "more than 1 MiB"}},
		"an unclosed quote":        {setup: running(`~/process "a`), want: []string{profile, "closing quotation mark"}},

		"a role is refused": {setup: setup{config: roleFromBase + keys(secretKey+"-id")}, refusing: "sts", want: []string{profile, "role/backup", "refused by the mock"}},
		"a role's process fails": {setup: setup{config: roleFromBase + runScript, script: "echo mock-secret; echo has expired >&2; exit 1"},
			want: []string{profile, `credential_process of the profile "base"`, "has expired"}},
		"a role's source is missing": {setup: setup{config: "[default]\n" + role + "source_profile = gone\n"}, want: []string{`profile "default"`, "gone"}},
		"a role has no source":       {setup: setup{config: "[default]\n" + role}, want: []string{profile, "role_arn needs source_profile"}},
		"a role needs MFA": {setup: setup{config: "[default]\nmfa_serial = arn:aws:iam::123456789012:mfa/u\n" + role + "source_profile = base\n[profile base]\n" + keys("BASE")},
			want: []string{profile, "not a terminal"}},
		"a role's token is refused": {setup: setup{config: "[default]\n" + role + "web_identity_token_file = ~/token\n"}, refusing: "sts",
			want: []string{profile, "refused by the mock"}},

		"an SSO login has expired":  {setup: setup{config: "[default]\n" + ssoSession("expired")}, want: []string{profile, "expired", "aws sso login"}},
		"an SSO login is missing":   {setup: setup{config: "[default]\n" + ssoSession("none")}, want: []string{profile, "aws sso login"}},
		"an SSO login is refused":   {setup: setup{config: "[default]\n" + ssoSession("valid")}, refusing: "sso", want: []string{profile, "refused by the mock"}},
		"an SSO refresh is refused": {setup: setup{config: "[default]\n" + ssoSession("refreshable")}, refusing: "oidc", want: []string{profile, "refused by the mock"}},

		"the container refuses": {setup: setup{env: []string{"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=~/token"}}, refusing: "container",
			want: []string{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "refused by the mock"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := mock(t)
			c.change(func() { c.refusing = test.refusing })
			c.apply(setup{env: []string{withContainer}})
			c.apply(test.setup)
			b, err := Open("s3://bucket/prefix", Options{AllowInstanceMetadata: true})
			if err == nil {
				if _, err = c.signer(b); errors.Is(err, fs.ErrNotExist) {
					t.Errorf("%v passes for a missing object", err)
				}
			}
			c.wantError(err, test.want...)
			for _, service := range []string{"container", "metadata", "store"} {
				if n := c.requestsTo(service); n > 0 && service != test.refusing {
					t.Errorf("%s got %d requests, want none", service, n)
				}
			}
		})
	}
}

func TestProfile_KeepsItsRegionIfItsRoleIsUnused(t *testing.T) {
	mock(t).apply(setup{env: []string{withKeyID, withSecret}, config: "[default]\nregion = eu-west-1\n" + role + "source_profile = gone\n"})
	if p, err := loadProfile(os.Getenv); err != nil || p.region() != "eu-west-1" {
		t.Errorf("got the region %q and the error %v, want eu-west-1", p.region(), err)
	}
}

func TestProfile_RegionInTheCredentialsFileIsALastResort(t *testing.T) {
	for name, test := range map[string]struct {
		setup setup
		want  string
	}{
		"the config file has one":          {setup: setup{config: "[default]\nregion = eu-west-1\n"}, want: "eu-west-1"},
		"Amazon tells the bucket's region": {setup: setup{env: []string{"AWS_ENDPOINT_URL"}}, want: ""},
		"China has its own endpoint":       {setup: setup{env: []string{"AWS_ENDPOINT_URL"}, credentials: "region = cn-north-1\n"}, want: "cn-north-1"},
		"another store does not":           {want: "eu-north-1"},
	} {
		t.Run(name, func(t *testing.T) {
			test.setup.credentials = "[default]\nregion = eu-north-1\n" + keys("FILE") + test.setup.credentials
			mock(t).apply(test.setup)
			p, err := loadProfile(os.Getenv)
			if err != nil {
				t.Fatal(err)
			}
			if _, got, err := endpointOf(Options{}, p); got != test.want || err != nil {
				t.Errorf("got the region %q and the error %v, want %q", got, err, test.want)
			}
		})
	}
}

func TestCredentials_InstanceMetadataNeedsTheFlag(t *testing.T) {
	for config, want := range map[string]string{
		"":                                  "no credentials for S3",
		"[default]\ndefaults_mode = auto\n": "no credentials for S3",
		"[default]\n" + role + "credential_source = Ec2InstanceMetadata\n": "only with --s3-instance-metadata",
		roleFromBase + role + "credential_source = Ec2InstanceMetadata\n":  "only with --s3-instance-metadata",
	} {
		c := mock(t)
		c.apply(setup{config: config})
		_, err := Open("s3://bucket", Options{})
		c.wantError(err, want)
		if n := c.requestsTo("metadata"); n > 0 {
			t.Errorf("%q: instance metadata got %d requests, want none", config, n)
		}
	}
}

func TestCredentials_AreRenewedBeforeTheyExpire(t *testing.T) {
	for service, s := range map[string]setup{
		"sts":       {config: roleFromBase + keys("BASE")},
		"sso":       {config: "[default]\n" + ssoSession("valid")},
		"container": {env: []string{withContainer}},
		"metadata":  {metadata: true},
	} {
		t.Run(service, func(t *testing.T) {
			c := mock(t)
			b, now := c.open(s), time.Now()
			b.provider.CurrentTime = func() time.Time { return now }
			asksAfter := func(d time.Duration) bool {
				now = now.Add(d)
				before := c.requestsTo(service)
				if _, err := c.signer(b); err != nil {
					t.Fatal(err)
				}
				return c.requestsTo(service) > before
			}
			if first, early, late := asksAfter(0), asksAfter(30*time.Minute), asksAfter(25*time.Minute); !first || early || !late {
				t.Errorf("credentials for an hour were requested at first: %t, after 30 minutes: %t, after 55: %t; want true, false, true", first, early, late)
			}
		})
	}
}

func TestCredentials_OutlastAFailedRenewalWhileTheyAreValid(t *testing.T) {
	for service, s := range map[string]setup{
		"sts":       {config: roleFromBase + keys("BASE")},
		"sso":       {config: "[default]\n" + ssoSession("valid")},
		"container": {env: []string{withContainer}},
		"metadata":  {metadata: true},
	} {
		t.Run(service, func(t *testing.T) {
			c := mock(t)
			c.apply(s)
			var warnings []string
			b, err := Open("s3://bucket", Options{AllowInstanceMetadata: s.metadata, Warn: func(message string) { warnings = append(warnings, message) }})
			if err != nil {
				t.Fatal(err)
			}
			first, err := c.signer(b)
			if err != nil {
				t.Fatal(err)
			}
			issued := time.Now()
			setAge := func(age time.Duration) { b.provider.CurrentTime = func() time.Time { return issued.Add(age) } }
			c.change(func() { c.refusing = service })
			for _, step := range []struct {
				age      time.Duration
				failures int
			}{{age: 50 * time.Minute, failures: 1}, {age: 50*time.Minute + 30*time.Second, failures: 1}, {age: 59*time.Minute + 30*time.Second, failures: 2}} {
				setAge(step.age)
				if c.wantSigner(b, first); len(warnings) != step.failures {
					t.Fatalf("after %v: got the warnings %q, want %d", step.age, warnings, step.failures)
				}
			}
			c.wantError(errors.New(warnings[0]), "cannot get credentials", "valid until")

			setAge(time.Hour + time.Second)
			_, err = c.signer(b)
			c.wantError(err, "cannot get credentials")
			c.change(func() { c.refusing = "" })
			c.wantSigner(b, first)
		})
	}
}

func TestCredentials_ThatTheStoreRejectsDoNotOutlastAFailedRenewal(t *testing.T) {
	c := mock(t)
	b := c.open(setup{config: roleFromBase + keys("BASE")})
	c.change(func() { c.refusing, c.refusal = "store", "<Code>InvalidToken</Code>" })
	_, err := c.signer(b)
	c.wantError(err, "InvalidToken")
	c.change(func() { c.refusing = "sts" })
	_, err = c.signer(b)
	c.wantError(err, "cannot get credentials")
}

func TestCredentials_FollowARewrittenFileButNeverFallBack(t *testing.T) {
	c := mock(t)
	b := c.open(setup{env: []string{withContainer}, credentials: "[default]\n" + keys("OLD")})
	c.wantSigner(b, "OLD")
	c.write(".aws/credentials", "[default]\n"+keys("NEW"))
	c.wantSigner(b, "NEW")
	if err := os.Remove(filepath.Join(c.home, ".aws/credentials")); err != nil {
		t.Fatal(err)
	}
	_, err := c.signer(b)
	c.wantError(err, `profile "default"`)
	c.write(".aws/credentials", "[default]\n"+keys("BACK"))
	c.wantSigner(b, "BACK")
}

func TestCredentials_OfAProcessAreRenewedWhenRejectedOrExpired(t *testing.T) {
	c := mock(t)
	b := c.open(setup{config: "[default]\n" + runScript, script: "exec ~/process 1"})
	c.wantSigner(b, "PROCESS(1)")
	c.write("script", `#!/bin/sh
echo '{"Version":1,"AccessKeyId":"EXPIRED","SecretAccessKey":"mock-secret-key","Expiration":"2001-01-01T00:00:00Z"}'`)
	c.change(func() { c.refusing, c.refusal = "store", "<Code>InvalidAccessKeyId</Code>" })
	_, err := c.signer(b)
	c.wantError(err, "InvalidAccessKeyId", "credential_process")
	c.change(func() { c.refusing = "" })
	c.wantSigner(b, "EXPIRED")
	c.write("script", "#!/bin/sh\nexec ~/process 2")
	c.wantSigner(b, "PROCESS(2)")
}

func TestCredentials_ServicesAreVerifiedWithTheCABundle(t *testing.T) {
	for want, s := range map[string]setup{
		"BASE+backup": {env: []string{"AWS_CA_BUNDLE=~/ca.pem\n"}, config: roleFromBase + keys("BASE")},
		"WEB-jwt+pod": {env: []string{"AWS_CA_BUNDLE=~/ca.pem", withToken, withRole}},
		"SSO-cached":  {config: "[default]\nca_bundle = ~/ca.pem\n" + ssoSession("valid")},
	} {
		t.Run(want, func(t *testing.T) {
			c := mock(t)
			server := httptest.NewTLSServer(c)
			defer server.Close()
			t.Setenv("AWS_ENDPOINT_URL", server.URL)
			c.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
			c.wantSigner(c.open(s), want)
		})
	}
}

func TestCredentials_OnlyMetadataBypassesTheProxy(t *testing.T) {
	for host, s := range map[string]setup{
		"sts.amazonaws.com:443":                                 {config: roleFromBase + keys("BASE")},
		"sts.eu-west-1.amazonaws.com:443":                       {env: []string{withToken, withRole, "AWS_REGION=eu-west-1"}},
		"sts.amazonaws.com:443 for the region of another store": {env: []string{withToken, withRole}, config: "[default]\nregion = auto\n"},
		"portal.sso.eu-west-1.amazonaws.com:443":                {config: "[default]\n" + ssoSession("valid")},
	} {
		t.Run(host, func(t *testing.T) {
			c := mock(t)
			c.apply(setup{env: []string{"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3=MOCK"}})
			b := c.open(s)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			onProxied.Store(strings.Fields(host)[0], cancel) // the SDK's retries would take seconds
			if _, err := b.provider.fetch.Retrieve(ctx); ctx.Err() == nil {
				t.Errorf("the proxy was not asked for %s: %v", host, err)
			}
		})
	}
	c := mock(t)
	// This address reaches the mock on loopback, but net/http does not exempt it from the proxy.
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", strings.Replace(c.url, "127.0.0.1", "0.0.0.0", 1)+"/")
	c.wantSigner(c.open(setup{metadata: true}), "INSTANCE")
}
