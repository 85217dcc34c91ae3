package kube

import (
	"context"
	"crypto/rand"
	"net/http"
)

const secretKey = "quorum"

type secret struct {
	Metadata metadata
	Data     map[string][]byte
}

// QuorumSecret returns the quorum secret from a Kubernetes Secret, and generates it if the Secret has none. The chart
// cannot generate it when it is rendered without access to the cluster, because every rendering would produce a new
// value.
//
// If Helm has installed the release before, the value in its Secret helmSecret is reused.
func (c *Client) QuorumSecret(ctx context.Context, name, helmSecret string) ([]byte, error) {
	for {
		var current, old secret
		if err := c.call(ctx, http.MethodGet, "secrets/"+name, nil, &current); err != nil {
			return nil, err
		}
		if value := current.Data[secretKey]; len(value) > 0 {
			return value, nil
		}
		if err := c.call(ctx, http.MethodGet, "secrets/"+helmSecret, nil, &old); err != nil && statusOf(err) != http.StatusNotFound {
			return nil, err
		}
		value := old.Data[secretKey]
		if len(value) == 0 {
			value = []byte(rand.Text())
		}
		// The resource version makes this a compare-and-swap: one pod wins, and all read the winner's value.
		patch := object{"metadata": object{"resourceVersion": current.Metadata.ResourceVersion}, "data": object{secretKey: value}}
		if err := c.call(ctx, http.MethodPatch, "secrets/"+name, patch, nil); err != nil && statusOf(err) != http.StatusConflict {
			return nil, err
		}
	}
}
