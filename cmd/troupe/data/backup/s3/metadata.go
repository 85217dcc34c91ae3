package s3

import (
	"errors"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
)

const (
	// metadataTimeout limits a request to the instance metadata service. The SDK would allow half a second, which is too
	// little for a busy instance, or for a proxy that first assumes a role.
	metadataTimeout = 10 * time.Second
	// optionalTokenTimeout limits the request for an IMDSv2 token while IMDSv1 may do instead. The answer never reaches a
	// container beyond the instance's hop limit.
	optionalTokenTimeout = time.Second
)

// metadataClient returns a client that the flag alone enables or disables.
func (s sdk) metadataClient(env config.EnvConfig) *imds.Client {
	return imds.NewFromConfig(aws.Config{ConfigSources: []any{env, s.profile.SharedConfig}}, func(o *imds.Options) {
		client := &metadataHTTPClient{
			usual:         s.httpClient(nil).WithTimeout(metadataTimeout),
			optionalToken: s.httpClient(nil).WithTimeout(optionalTokenTimeout),
		}
		client.needsToken.Store(o.EnableFallback == aws.FalseTernary)
		o.HTTPClient = client
		o.DisableDefaultTimeout = true
		o.Retryer = retry.NewStandard(func(o *retry.StandardOptions) {
			o.Retryables = append([]retry.IsErrorRetryable{retry.IsErrorRetryableFunc(noRetryAfterTimeout)}, o.Retryables...)
		})
		o.Endpoint = strings.TrimRight(strings.TrimSpace(o.Endpoint), "/")
		o.ClientEnableState = imds.ClientDisabled
		if s.options.AllowInstanceMetadata {
			o.ClientEnableState = imds.ClientEnabled
		}
	})
}

func noRetryAfterTimeout(err error) aws.Ternary {
	if failed, ok := errors.AsType[net.Error](err); ok && failed.Timeout() {
		return aws.FalseTernary
	}
	return aws.UnknownTernary
}

// metadataHTTPClient chooses each request's timeout.
type metadataHTTPClient struct {
	usual, optionalToken aws.HTTPClient
	needsToken           atomic.Bool
}

// Do implements imds.HTTPClient.
func (c *metadataHTTPClient) Do(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPut && !c.needsToken.Load() {
		return c.optionalToken.Do(r)
	}
	response, err := c.usual.Do(r)
	if err == nil && response.StatusCode == http.StatusUnauthorized { // the SDK now asks for a token again
		c.needsToken.Store(true)
	}
	return response, err
}
