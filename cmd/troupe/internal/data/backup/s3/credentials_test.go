package s3

import (
	"context"
	"encoding/pem"
	"errors"
	"io/fs"
	"net/http/httptest"
	"strings"
	"testing"
)

const (
	withContainer = "AWS_CONTAINER_CREDENTIALS_FULL_URI=MOCK/container"
	withToken     = "AWS_WEB_IDENTITY_TOKEN_FILE=~/token"
	withRole      = "AWS_ROLE_ARN=arn:aws:iam::123456789012:role/pod"
	withKeyID     = "AWS_ACCESS_KEY_ID=ENV"
	withSecret    = "AWS_SECRET_ACCESS_KEY=" + secretKey

	role         = "role_arn = arn:aws:iam::123456789012:role/backup\n"
	roleFromBase = "[default]\n" + role + "source_profile = base\n[profile base]\n"
	runScript    = "[default]\ncredential_process = ~/script\n"
)

func keys(id string) string {
	return "aws_access_key_id = " + id + "\naws_secret_access_key = " + secretKey + "\naws_session_token = " + secretKey + "-session\n"
}

func TestCredentials_ComeFromTheSDKsChainAndAreReported(t *testing.T) {
	for name, test := range map[string]struct {
		setup            setup
		signer, identity string
	}{
		"keys": {setup: setup{env: []string{withKeyID, withSecret}, config: roleFromBase + keys("BASE"), metadata: true},
			signer: "ENV", identity: "****ENV from EnvConfigCredentials"},
		"a web identity": {setup: setup{env: []string{withToken, withRole}}, signer: "WEB-jwt+pod", identity: "role/pod"},
		"a profile": {setup: setup{env: []string{"AWS_PROFILE=p"}, credentials: "[p]\n" + keys("LONGKEYID")},
			signer: "LONGKEYID", identity: `****EYID from SharedConfigCredentials: ~/.aws/credentials, profile "p"`},
		"a role": {setup: setup{config: roleFromBase + keys("BASE")}, signer: "BASE+backup", identity: `role/backup, profile "default"`},
		"a process": {setup: setup{config: runScript, script: `echo '{"Version":1,"AccessKeyId":"PROCESS","SecretAccessKey":"mock-secret"}'`},
			signer: "PROCESS", identity: `ProcessProvider, profile "default"`},
		"a container": {setup: setup{env: []string{withContainer}, config: "[default]\ndefaults_mode = auto\n"},
			signer: "CONTAINER", identity: `CredentialsEndpointProvider, profile "default"`},
		"an instance": {setup: setup{metadata: true}, signer: "INSTANCE", identity: "EC2RoleProvider"},
	} {
		t.Run(name, func(t *testing.T) {
			c := mock(t)
			b := c.open(test.setup)
			c.wantSigner(b, test.signer)
			c.wantSigner(b, test.signer)
			if len(c.reported) != 1 || !strings.HasSuffix(c.reported[0], c.expand(test.identity)) || strings.Contains(c.reported[0], secretKey) {
				t.Errorf("reported %q, want %q once, and no secret", c.reported, test.identity)
			}
			if asked, want := c.requestsTo("metadata") > 0, test.signer == "INSTANCE"; asked != want {
				t.Errorf("instance metadata was asked: %t, want %t", asked, want)
			}
		})
	}
}

func TestCredentials_FailureIsReportedAndNothingTakesItsPlace(t *testing.T) {
	for name, test := range map[string]struct {
		setup    setup
		refusing string
		want     string
	}{
		"a missing token":   {setup: setup{env: []string{withToken + "-gone", withRole}}, want: "no such file"},
		"a missing profile": {setup: setup{env: []string{"AWS_PROFILE=gone"}}, want: "gone"},
		"a missing bundle":  {setup: setup{env: []string{"AWS_CA_BUNDLE=~/gone"}}, want: "~/gone"},
		"a failing process": {setup: setup{config: runScript, script: "exit 3"}, want: "exit status 3"},
		"a process's junk":  {setup: setup{config: runScript, script: `echo '{"SecretAccessKey":"mock-secret-key"'`}, want: "want JSON"},
		"a refused role":    {setup: setup{config: roleFromBase + keys("BASE")}, refusing: "sts", want: "refused by the mock"},
		"a role with MFA":   {setup: setup{config: "[default]\nmfa_serial = m\n" + role + "source_profile = default\n" + keys("BASE")}, want: "not a terminal"},
	} {
		t.Run(name, func(t *testing.T) {
			c := mock(t)
			c.change(func() { c.refusing = test.refusing })
			c.apply(setup{env: []string{withContainer}})
			c.apply(test.setup)
			b, err := Open(t.Context(), "s3://bucket/prefix", Options{AllowInstanceMetadata: true})
			if err == nil {
				_, err = c.signer(b)
			}
			c.wantError(err, test.want)
			if errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%v passes for a missing object", err)
			}
			for _, service := range []string{"container", "metadata", "store"} {
				if n := c.requestsTo(service); n > 0 {
					t.Errorf("%s got %d requests, want none", service, n)
				}
			}
		})
	}
}

func TestCredentials_InstanceMetadataNeedsTheFlag(t *testing.T) {
	for _, config := range []string{
		"",
		"[default]\ndefaults_mode = auto\n",
		"[default]\n" + role + "credential_source = Ec2InstanceMetadata\n",
		roleFromBase + role + "credential_source = Ec2InstanceMetadata\n",
	} {
		c := mock(t)
		c.apply(setup{config: config})
		_, err := Open(t.Context(), "s3://bucket", Options{})
		c.wantError(err, "--s3-instance-metadata")
		if n := c.requestsTo("metadata"); n > 0 {
			t.Errorf("%q: instance metadata got %d requests, want none", config, n)
		}
	}
}

func TestCredentials_AreRenewedShortlyBeforeTheyExpire(t *testing.T) {
	c := mock(t)
	c.change(func() { c.lifetime = renewalMargin / 2 })
	b := c.open(setup{config: roleFromBase + keys("BASE")})
	c.wantSigner(b, "BASE+backup")
	c.change(func() { c.lifetime = 100 * renewalMargin })
	before := c.requestsTo("sts")
	c.wantSigner(b, "BASE+backup")
	c.wantSigner(b, "BASE+backup")
	if n := c.requestsTo("sts") - before; n != 1 {
		t.Errorf("the role was assumed %d more times, want once", n)
	}
}

func TestCredentials_AreLoadedAgainWhenTheStoreRejectsThem(t *testing.T) {
	c := mock(t)
	b := c.open(setup{credentials: "[default]\n" + keys("OLD")})
	c.wantSigner(b, "OLD")
	c.write(".aws/credentials", "[default]\n"+keys("NEW"))
	c.change(func() { c.refusing, c.refusal = "store", "<Code>InvalidAccessKeyId</Code>" })
	_, err := c.signer(b)
	c.wantError(err, "InvalidAccessKeyId", "****OLD")
	c.change(func() { c.refusing = "" })
	c.wantSigner(b, "NEW")
	if len(c.reported) != 2 || !strings.Contains(c.reported[1], "****NEW") {
		t.Errorf("reported %q, want both identities", c.reported)
	}
}

func TestCredentials_ServicesAreVerifiedWithTheCABundle(t *testing.T) {
	c := mock(t)
	server := httptest.NewTLSServer(c)
	defer server.Close()
	c.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	c.wantSigner(c.open(setup{env: []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_CA_BUNDLE=~/ca.pem", withToken, withRole}}), "WEB-jwt+pod")
}

// The proxy on loopback refuses every request, so none of these hosts is contacted.
func TestCredentials_ComeFromAmazonsSTSUnlessTheEndpointIsAnotherStores(t *testing.T) {
	for _, variable := range []string{"AWS_ENDPOINT_URL_S3=MOCK", "AWS_ENDPOINT_URL=https://s3.eu-west-1.amazonaws.com"} {
		c := mock(t)
		b := c.open(setup{env: []string{"AWS_ENDPOINT_URL", variable, withToken, withRole, "AWS_REGION=eu-west-1"}})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		onProxied.Store("sts.eu-west-1.amazonaws.com:443", cancel)
		if _, err := b.Get(ctx, "object"); ctx.Err() == nil {
			t.Errorf("%s: the proxy was not asked for Amazon's STS: %v", variable, err)
		}
	}
}
