package s3

import (
	"os"
	"strings"
	"testing"
)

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
		if _, region, err := endpointOf(Options{}, profile{env: os.Getenv}); err != nil || region != want {
			t.Errorf("%s: region = %q, %v, want %q", endpoint, region, err, want)
		}
	}
}
