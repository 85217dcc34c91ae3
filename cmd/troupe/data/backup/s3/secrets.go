package s3

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
)

const (
	// maxSecrets covers the credentials of a chain of roles, before and after a renewal.
	maxSecrets = 64
	// minSecretLength keeps ordinary words from being redacted.
	minSecretLength = 8
)

// secrets remembers the latest secrets, in order to remove them from errors. A store, a proxy or a service for
// credentials may echo what it was sent. It is safe for concurrent use.
type secrets struct {
	mu     sync.Mutex
	latest []string // oldest first
}

func (s *secrets) add(values ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, value := range values {
		if value = strings.TrimSpace(value); len(value) >= minSecretLength {
			s.latest = append(slices.DeleteFunc(s.latest, func(known string) bool { return known == value }), value)
		}
	}
	s.latest = slices.Delete(s.latest, 0, max(0, len(s.latest)-maxSecrets))
}

// addFile adds a file's token, or the tokens in an entry of the SSO cache.
func (s *secrets) addFile(path string) {
	content, err := os.ReadFile(path)
	if err != nil {
		return // the SDK has not sent what cannot be read
	}
	var login struct{ AccessToken, RefreshToken, ClientSecret string }
	if json.Unmarshal(content, &login) == nil {
		s.add(login.AccessToken, login.RefreshToken, login.ClientSecret)
	} else {
		s.add(string(content))
	}
}

// recording returns a provider that adds the credentials that it gets from another.
func (s *secrets) recording(from aws.CredentialsProvider) aws.CredentialsProvider {
	return aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		c, err := from.Retrieve(ctx)
		s.add(c.AccessKeyID, c.SecretAccessKey, c.SessionToken)
		return c, err
	})
}

func (s *secrets) redact(text string) string {
	s.mu.Lock()
	all := slices.Clone(s.latest)
	s.mu.Unlock()
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN"} {
		if value := firstEnv(name); len(value) >= minSecretLength {
			all = append(all, value)
		}
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // one secret may contain another
	for _, secret := range all {
		text = strings.ReplaceAll(text, secret, "[redacted]")
	}
	return text
}
