package kube

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"troupe/wire/ctxtime"
)

// ServiceAccountDir is where Kubernetes mounts a pod's API credentials.
const ServiceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

const (
	requestTimeout = 5 * time.Second
	maxAttempts    = 3
	pollInterval   = time.Second
)

// Client calls the Kubernetes API in the pod's own namespace.
type Client struct {
	http                       *http.Client
	server, namespace, account string
}

// InCluster returns a client with the credentials in a service account directory.
func InCluster(account string) (*Client, error) {
	namespace, err := os.ReadFile(filepath.Join(account, "namespace"))
	if err != nil {
		return nil, fmt.Errorf("the pod has no service account token: %w", err)
	}
	ca, err := os.ReadFile(filepath.Join(account, "ca.crt"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("the service account's CA file %s has no certificate", filepath.Join(account, "ca.crt"))
	}
	return &Client{
		http:      &http.Client{Timeout: requestTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
		server:    "https://" + net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")),
		namespace: strings.TrimSpace(string(namespace)),
		account:   account,
	}, nil
}

// statusError is a failure that the API server has reported.
type statusError struct {
	Code    int
	Message string
}

func (e *statusError) Error() string {
	return fmt.Sprintf("Kubernetes API: %d %s: %s", e.Code, http.StatusText(e.Code), e.Message)
}

// statusOf returns the HTTP status of an API error, and 0 for any other error.
func statusOf(err error) int {
	if status, ok := errors.AsType[*statusError](err); ok {
		return status.Code
	}
	return 0
}

// IsTransient reports whether a retry may succeed.
func IsTransient(err error) bool {
	status := statusOf(err)
	return err != nil && (status == 0 || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError)
}

// isAccessDenied reports whether the API has rejected the pod's credentials or permissions.
func isAccessDenied(err error) bool {
	return statusOf(err) == http.StatusUnauthorized || statusOf(err) == http.StatusForbidden
}

// methodApply stands for a PATCH that is a server-side apply.
const methodApply = "APPLY"

// call sends a request for a resource such as "pods/zk-0", and retries transient failures. A PATCH is a JSON merge patch.
func (c *Client) call(ctx context.Context, method, resource string, in, out any) error {
	for attempt := 1; ; attempt++ {
		err := c.callOnce(ctx, method, resource, in, out)
		if !IsTransient(err) || attempt == maxAttempts || ctxtime.Sleep(ctx, pollInterval) != nil {
			return err
		}
	}
}

func (c *Client) callOnce(ctx context.Context, method, resource string, in, out any) error {
	group := "/api/v1"
	if strings.HasPrefix(resource, "statefulsets") {
		group = "/apis/apps/v1"
	}
	contentType := "application/json"
	switch method {
	case http.MethodPatch:
		contentType = "application/merge-patch+json"
	case methodApply:
		method, contentType = http.MethodPatch, "application/apply-patch+yaml"
	}
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, c.server+group+"/namespaces/"+c.namespace+"/"+resource, &body)
	if err != nil {
		return err
	}
	token, err := os.ReadFile(filepath.Join(c.account, "token")) // reread the token for each request, because the kubelet rotates it
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	request.Header.Set("User-Agent", "troupe") // the API server uses the user agent as the field manager's name
	request.Header.Set("Content-Type", contentType)
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(response.Body, 8<<20))
	if response.StatusCode >= http.StatusMultipleChoices {
		status := &statusError{}
		if err := decoder.Decode(status); err != nil {
			status.Message = resource
		}
		status.Code = response.StatusCode
		return status
	}
	if out == nil {
		return nil
	}
	return decoder.Decode(out)
}

// poll calls done until it reports true or fails.
func poll(ctx context.Context, done func() (bool, error)) error {
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := ctxtime.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}
