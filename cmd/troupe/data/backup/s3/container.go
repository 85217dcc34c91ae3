package s3

import (
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
)

// localHosts are the hosts besides loopback addresses that the SDK asks with plain HTTP: the agents of ECS and EKS.
var localHosts = []string{"localhost", "169.254.170.2", "169.254.170.23", "fd00:ec2::23"}

// checkContainerURI returns an error if container credentials would cross the network unencrypted. It resolves no name.
func checkContainerURI(uri string) error {
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "http" || slices.Contains(localHosts, u.Hostname()) {
		return nil // the SDK reports an invalid URI
	}
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil && ip.IsLoopback() {
		return nil
	}
	return fmt.Errorf("the credentials would travel unencrypted from %s: use https or loopback, or pass --s3-allow-http", u.Hostname())
}

// container returns the provider for AWS_CONTAINER_CREDENTIALS_FULL_URI.
func (s sdk) container() (aws.CredentialsProvider, error) {
	uri := firstEnv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	unencrypted := checkContainerURI(uri)
	if unencrypted != nil && s.options.AllowHTTP {
		return endpointcreds.New(uri, func(o *endpointcreds.Options) {
			o.HTTPClient = s.httpClient(nil)
			o.AuthorizationTokenProvider = endpointcreds.TokenProviderFunc(containerToken)
		}), nil
	}
	resolved, err := s.resolve() // which accepts any name of a local address
	if err != nil && unencrypted != nil {
		return nil, fmt.Errorf("%w (%v)", unencrypted, err)
	}
	return resolved, err
}

func containerToken() (string, error) {
	if path := firstEnv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); path != "" {
		token, err := os.ReadFile(path)
		return string(token), err
	}
	return firstEnv("AWS_CONTAINER_AUTHORIZATION_TOKEN"), nil
}
