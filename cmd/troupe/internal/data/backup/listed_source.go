package backup

import (
	"context"
	"errors"
	"strings"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

// canReachServers reports whether a zoo.cfg, which may be nil, or a context leads to the running ensemble.
func (o *Options) canReachServers(cfg *config.Config) bool { return cfg != nil || len(o.Listed) > 0 }

// newListedSources returns the sources of a command that has no zoo.cfg. They use neither a secret nor a quorum port.
func newListedSources(o *Options) (all []*backupSource) {
	for _, server := range o.Listed {
		all = append(all, &backupSource{cfg: new(config.Config), listed: &server, isRemote: true, auth: strings.TrimSpace(remote.AuthHeader(o.Auth))})
	}
	return all
}

// connectListed asks a server at its client port for its admin API.
func (s *backupSource) connectListed(ctx context.Context, server *target.ListedServer) error {
	admin, err := server.Admin(ctx)
	if err != nil {
		// Without its error code, since another server may fail differently, and on one line.
		return &unavailableError{errors.New(strings.ReplaceAll(err.Error(), "\n", ": "))}
	}
	s.endpoint = admin.Endpoint()
	if s.exposesPassword() {
		return errCleartextPassword
	}
	return nil
}
