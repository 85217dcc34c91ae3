package s3

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

// Open sends no request, so none of these addresses is contacted.
func TestOpen_RefusesUnsafeLocations(t *testing.T) {
	c := mock(t)
	c.apply(setup{env: []string{withKeyID, withSecret}})
	for _, test := range []struct{ location, endpoint, want string }{
		{location: "s3://key:" + secretKey + "@bucket/p", endpoint: c.url, want: "want s3://BUCKET/PREFIX"},
		{location: "s3:///p", endpoint: c.url, want: "invalid bucket name"},
		{location: "s3://bucket", endpoint: "https://key:" + secretKey + "@store.invalid", want: "without a user"},
		{location: "s3://bucket", endpoint: "store.invalid:9000", want: "want https://HOST"},
		{location: "s3://bucket/p", endpoint: "https://store.invalid/bucket", want: "remove /bucket"},
		{location: "s3://bucket", endpoint: "https://store.invalid/s3/bucket/", want: "remove /bucket"},
		{location: "s3://bucket", endpoint: "http://store.invalid", want: "--s3-allow-http"},
	} {
		t.Setenv("AWS_ENDPOINT_URL", test.endpoint)
		_, err := Open(t.Context(), test.location, Options{})
		c.wantError(err, test.want)
	}
}

// The proxy on loopback refuses every request, so none of these hosts is contacted.
func TestEndpoint_IsTheOneThatTheSDKResolvesAndIsReported(t *testing.T) {
	const region = "[default]\nregion = eu-west-1\n"
	for want, s := range map[string]setup{
		"https://bucket.s3.eu-west-1.amazonaws.com":           {config: region},
		"https://bucket.s3.eusc-de-east-1.amazonaws.eu":       {env: []string{"AWS_REGION=eusc-de-east-1"}},
		"https://bucket.s3.cn-north-1.amazonaws.com.cn":       {env: []string{"AWS_REGION=cn-north-1"}},
		"https://bucket.s3-fips.us-east-2.amazonaws.com":      {env: []string{"AWS_REGION=us-east-2", "AWS_USE_FIPS_ENDPOINT=true"}},
		"https://bucket.s3.dualstack.eu-west-1.amazonaws.com": {config: region + "use_dualstack_endpoint = true\n"},
		"https://bucket.s3.eu-west-2.amazonaws.com":           {config: region + "endpoint_url = https://s3.eu-west-2.amazonaws.com\n"},
		"https://bucket.c.invalid":                            {config: region + "endpoint_url = https://c.invalid\n", virtualHost: true},
		"https://d.invalid/my-bucket/bucket":                  {config: "[default]\nregion = my_fips-region\nendpoint_url = https://d.invalid/my-bucket\n"},
		"https://a.invalid/bucket":                            {config: region + "endpoint_url = https://a.invalid\n"},
		"https://b.invalid/bucket":                            {config: region + "services = s\n[services s]\ns3 =\n  endpoint_url = https://b.invalid\n"},
	} {
		t.Run(want, func(t *testing.T) {
			c := mock(t)
			c.apply(setup{env: []string{"AWS_ENDPOINT_URL", withKeyID, withSecret}})
			b := c.open(s)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			onProxied.Store(strings.Split(want, "/")[2]+":443", cancel) // which also spares the SDK's retries
			if _, err := b.Get(ctx, "object"); ctx.Err() == nil {
				t.Errorf("the proxy was not asked for that host: %v", err)
			}
			if len(c.reported) != 1 || !strings.HasPrefix(c.reported[0], want+" ") {
				t.Errorf("reported %q, want the endpoint once", c.reported)
			}
		})
	}
}

func TestRegion_IsTheBucketsUnlessOneIsSet(t *testing.T) {
	c := mock(t)
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "/eu-north-1/s3/") {
			w.Header().Set("X-Amz-Bucket-Region", "eu-north-1")
			w.WriteHeader(http.StatusMovedPermanently)
			return
		}
		c.ServeHTTP(w, r)
	}))
	defer store.Close()
	c.wantSigner(c.open(setup{env: []string{withKeyID, withSecret, "AWS_ENDPOINT_URL=" + store.URL}}), "ENV")
	_, err := c.signer(c.open(setup{env: []string{"AWS_REGION=eu-west-1"}}))
	c.wantError(err, `"eu-north-1": set AWS_REGION`)
}

func TestEndpoint_IsCheckedAgainWithTheSettings(t *testing.T) {
	c := mock(t)
	b := c.open(setup{env: []string{withKeyID, withSecret, "AWS_ENDPOINT_URL"}, config: "[default]\nendpoint_url = MOCK\n"})
	if err := os.WriteFile(c.expand("~/.aws/config"), []byte("[default]\nendpoint_url = http://store.invalid\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := c.signer(b)
	c.wantError(err, "--s3-allow-http")
}

func TestIsAmazonS3_TellsItFromStoresBehindAmazonsLoadBalancers(t *testing.T) {
	for host, want := range map[string]bool{
		"s3.amazonaws.com":                                 true,
		"s3-eu-west-1.amazonaws.com:443":                   true,
		"s3-fips.dualstack.us-east-2.amazonaws.com":        true,
		"s3.cn-north-1.amazonaws.com.cn/":                  true,
		"bucket.vpce-1a2b.s3.eu-west-1.vpce.amazonaws.com": true,
		"s3-proxy-1.eu-west-1.elb.amazonaws.com":           false,
		"s3-proxy-1.elb.eu-west-1.amazonaws.com":           false,
		"s3.amazonaws.com.invalid":                         false,
		"store.invalid/s3.amazonaws.com":                   false,
	} {
		if got := isAmazonS3("https://" + host); got != want {
			t.Errorf("%s: got %t, want %t", host, got, want)
		}
	}
}

func TestRegion_OfAnotherStoreMayHaveAnyName(t *testing.T) {
	for _, region := range []string{"my_region", "zone:default-placement", "fips-1", "aws-global", "auto"} {
		c := mock(t)
		store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if signature := r.Header.Get("Authorization"); !strings.Contains(signature, "/"+region+"/") {
				t.Errorf("%s is signed with %q, want the region %s", serviceOf(r), signature, region)
			}
			c.ServeHTTP(w, r)
		}))
		defer store.Close()
		c.wantSigner(c.open(setup{env: []string{"AWS_REGION=" + region, "AWS_ENDPOINT_URL=" + store.URL},
			config: "[default]\nrole_arn = arn:aws:iam::1:role/r\nsource_profile = keys\n[profile keys]\n" + keys("ID")}), "ID+r")
	}
}

func TestOpen_RefusesAFileWithAByteOrderMark(t *testing.T) {
	for _, mark := range []string{"\ufeff", "\xff\xfe", "\xfe\xff"} {
		for file, s := range map[string]setup{"config": {config: mark + "[default]\n"}, "credentials": {credentials: mark + "[default]\n"}} {
			c := mock(t)
			s.env = []string{withKeyID, withSecret}
			c.apply(s)
			_, err := Open(t.Context(), "s3://bucket", Options{})
			c.wantError(err, "~/.aws/"+file+" begins with a byte order mark")
		}
	}
}
