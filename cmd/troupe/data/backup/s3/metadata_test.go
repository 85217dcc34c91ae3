package s3

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestCredentials_OfASlowInstanceMetadataService(t *testing.T) {
	const never, slow = time.Hour, 1100 * time.Millisecond
	for name, test := range map[string]struct {
		tokenDelay, roleDelay time.Duration
		requiresToken         bool
		config                string
	}{
		"slow credentials":             {roleDelay: slow},
		"a token beyond the hop limit": {tokenDelay: never},
		"a slow token that is needed":  {tokenDelay: slow, requiresToken: true},
		"a slow token without IMDSv1":  {tokenDelay: slow, requiresToken: true, config: "[default]\nec2_metadata_v1_disabled = true\n"},
	} {
		t.Run(name, func(t *testing.T) {
			c := mock(t)
			service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				var delay time.Duration
				switch {
				case r.Method == http.MethodPut:
					delay = test.tokenDelay
				case test.requiresToken && r.Header.Get("X-Aws-Ec2-Metadata-Token") == "":
					w.WriteHeader(http.StatusUnauthorized)
					return
				case r.URL.Path == "/latest/meta-data/iam/security-credentials/role":
					delay = test.roleDelay
				}
				select {
				case <-time.After(delay):
					c.ServeHTTP(w, r)
				case <-r.Context().Done():
				}
			}))
			defer service.Close()
			t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", service.URL)
			c.wantSigner(c.open(setup{metadata: true, config: test.config}), "INSTANCE")
		})
	}
}
