package s3

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheck_AnnouncesWhatIsRefused(t *testing.T) {
	const remote = "AWS_CONTAINER_CREDENTIALS_FULL_URI=http://agent.invalid/container"
	for name, test := range map[string]struct {
		setup   setup
		options Options
		refusal string
	}{
		"nothing":                           {},
		"keys":                              {setup: setup{credentials: "[default]\n" + keys("FILE")}},
		"only other profiles":               {setup: setup{credentials: "[other]\n" + keys("OTHER")}},
		"a role that keys override":         {setup: setup{env: []string{withKeyID, withSecret, remote}, config: "[default]\n" + role}},
		"a process":                         {setup: running("~/script o'brien # it's \"his\"")},
		"a quoted process":                  {setup: running(`"~/script" one`)},
		"AWS_PROFILE":                       {setup: setup{env: []string{"AWS_PROFILE=p"}, credentials: "[p]\n" + keys("P")}},
		"a process that keys override":      {setup: setup{config: "[default]\ncredential_process = ~/script \"a\"\n" + keys("FILE")}},
		"a container by name":               {setup: setup{env: []string{"AWS_CONTAINER_CREDENTIALS_FULL_URI=http://localhost/container"}}},
		"a remote container that is unused": {setup: setup{env: []string{remote, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=/container"}}},
		"SSO with an endpoint of its own":   {setup: setup{env: []string{"AWS_ENDPOINT_URL_SSO=MOCK/sso"}, config: "[default]\n" + ssoSession("valid")}},
		"a container on loopback":           {setup: setup{env: []string{withContainer}}},
		"a container with the flag":         {setup: setup{env: []string{remote}}, options: Options{AllowHTTP: true}},
		"SSO with the store's own URL":      {setup: setup{env: []string{"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3=MOCK"}, config: "[default]\n" + ssoSession("valid")}},

		"a role without a source": {setup: setup{env: []string{withContainer}, config: "[default]\n" + role}, refusal: "role_arn needs source_profile"},
		"an invalid profile":      {setup: setup{config: "[default]\nec2_metadata_service_endpoint_mode = many\n" + keys("FILE")}, refusal: "is invalid"},
		"an unclosed quote":       {setup: running(`~/script "a`), refusal: "closing quotation mark"},
		"a remote container":      {setup: setup{env: []string{remote}}, refusal: "--s3-allow-http"},
	} {
		t.Run(name, func(t *testing.T) {
			c := mock(t)
			test.setup.script = "touch ~/ran"
			c.apply(test.setup)
			err := Check(os.Getenv, test.options)
			if test.refusal != "" {
				c.wantError(err, test.refusal)
			} else if err != nil {
				t.Errorf("got the refusal %v, want none", err)
			}
			if _, err := os.Stat(filepath.Join(c.home, "ran")); err == nil || len(c.requests) > 0 {
				t.Errorf("the process has run: %t; requests: %v; want neither", err == nil, c.requests)
			}
		})
	}
}

func TestCredentials_OfARemoteContainerNeedTLSOrTheFlag(t *testing.T) {
	c := mock(t)
	// This address reaches the mock on loopback, but does not count as loopback.
	uri := strings.Replace(c.url, "127.0.0.1", "0.0.0.0", 1) + "/container"
	c.apply(setup{env: []string{"AWS_CONTAINER_CREDENTIALS_FULL_URI=" + uri, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=~/token"}})
	_, err := Open("s3://bucket", Options{})
	c.wantError(err, "unencrypted", "--s3-allow-http")
	b, err := Open("s3://bucket", Options{AllowHTTP: true})
	if err != nil {
		t.Fatal(err)
	}
	c.wantSigner(b, "CONTAINER-jwt")
}
