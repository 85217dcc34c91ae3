package s3

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

const keyID, secretKey, token = "MOCKACCESSKEYID", "mock-secret-key", "mock-session-token"

// mock starts a loopback server that fakes EC2 instance metadata, STS, and an S3 store that refuses every request and
// echoes its headers. It points all AWS endpoint variables to that server, and returns a counter of metadata requests.
func mock(t *testing.T) *atomic.Int32 {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	asked := new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/latest/") {
			asked.Add(1)
		}
		switch {
		case r.URL.Path == "/latest/api/token", strings.HasSuffix(r.URL.Path, "/security-credentials/"):
			fmt.Fprint(w, "role")
		case strings.HasSuffix(r.URL.Path, "/role"):
			fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":%q,"Token":%q,"Expiration":"2100-01-01T00:00:00Z"}`, keyID, secretKey, token)
		case r.PostFormValue("WebIdentityToken") == "jwt":
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>%s</AccessKeyId>`+
				`<SecretAccessKey>%s</SecretAccessKey><SessionToken>%s</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, keyID, secretKey, token)
		default:
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, "<Error><Code>AccessDenied</Code><Message>signed: %t; %s %s</Message></Error>",
				strings.Contains(r.Header.Get("Authorization"), keyID), r.Header.Get("Authorization"), r.Header.Get("X-Amz-Security-Token"))
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", server.URL)
	return asked
}

func file(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestCredentials_UseOneAWSProviderAndAreRedactedFromErrors(t *testing.T) {
	for name, c := range map[string]struct {
		env      map[string]string
		metadata bool
		want     string
	}{
		"none": {want: "no credentials for S3"},
		"half": {env: map[string]string{"AWS_SECRET_ACCESS_KEY": secretKey}, want: "set both"},
		"variables": {env: map[string]string{"AWS_ACCESS_KEY_ID": keyID, "AWS_SECRET_ACCESS_KEY": secretKey + "\n", "AWS_SESSION_TOKEN": token},
			want: "signed: true"},
		"metadata":     {metadata: true, want: "signed: true"},
		"web identity": {env: map[string]string{"AWS_WEB_IDENTITY_TOKEN_FILE": file(t, "jwt"), "AWS_ROLE_ARN": "arn:aws:iam::1:role/r"}, want: "signed: true"},
		"profile": {env: map[string]string{"AWS_PROFILE": "p",
			"AWS_SHARED_CREDENTIALS_FILE": file(t, "[p]\naws_access_key_id="+keyID+"\naws_secret_access_key="+secretKey)}, want: "signed: true"},
		"config file": {env: map[string]string{"AWS_CONFIG_FILE": file(t, "[default]\naws_access_key_id="+keyID+"\naws_secret_access_key="+secretKey)},
			want: "signed: true"},
		"malformed config": {env: map[string]string{"AWS_CONFIG_FILE": file(t, "[default]\n"+secretKey+"\n")}, want: "is malformed"},
		"malformed file":   {env: map[string]string{"AWS_SHARED_CREDENTIALS_FILE": file(t, "[default]\n"+secretKey+"\n")}, want: "is malformed"},
	} {
		t.Run(name, func(t *testing.T) {
			asked := mock(t)
			for name, value := range c.env {
				t.Setenv(name, value)
			}
			b, err := Open("s3://bucket/prefix", Options{AllowInstanceMetadata: c.metadata})
			if err == nil {
				_, err = b.Get(t.Context(), "object")
			}
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			for _, secret := range []string{keyID, secretKey, token} {
				if strings.Contains(err.Error(), secret) {
					t.Errorf("the error contains %s: %v", secret, err)
				}
			}
			if got := asked.Load() > 0; got != c.metadata {
				t.Errorf("instance metadata was asked: %t, want %t", got, c.metadata)
			}
		})
	}
}

// Open sends no request, so none of these addresses is contacted.
func TestOpen_RefusesUnsafeLocations(t *testing.T) {
	mock(t)
	for _, c := range [][3]string{
		{"s3://key:" + secretKey + "@bucket/p", os.Getenv("AWS_ENDPOINT_URL"), "want s3://BUCKET/PREFIX"},
		{"s3:///p", os.Getenv("AWS_ENDPOINT_URL"), "cannot be empty"},
		{"s3://bucket", "https://key:" + secretKey + "@store.invalid", "without a user"},
		{"s3://bucket", "http://store.invalid", "--s3-allow-http"},
	} {
		t.Setenv("AWS_ENDPOINT_URL", c[1])
		if _, err := Open(c[0], Options{}); err == nil || !strings.Contains(err.Error(), c[2]) || strings.Contains(err.Error(), secretKey) {
			t.Errorf("%s at %s: got %v, want %q", c[0], c[1], err, c[2])
		}
	}
}

// The test only parses the endpoints, and contacts none of them.
func TestEndpoint_DefaultRegionAppliesOnlyToOtherStoresThanAmazon(t *testing.T) {
	mock(t)
	for endpoint, want := range map[string]string{"https://s3.eu-west-1.amazonaws.com": "", "https://s3.amazonaws.com": "",
		"https://store.invalid": "us-east-1"} {
		t.Setenv("AWS_ENDPOINT_URL", endpoint)
		if _, region, err := endpointOf(Options{}, profile{}); err != nil || region != want {
			t.Errorf("%s: region = %q, %v, want %q", endpoint, region, err, want)
		}
	}
}
