package server

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"troupe/actors"
	"troupe/actors/config"
	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	rootACLTimeout    = 10 * time.Second
	rootACLRetryPause = time.Second / 4
)

// holdClientsForRootACL keeps clients out of a container's new tree until restrictRootACL has run. An anonymous client
// that waits for the server could otherwise write first, or take the root for itself.
func holdClientsForRootACL(cfg *config.Config, published *state.Server) {
	if imageconfig.RestrictsRoot() && imageconfig.RootACLPending(cfg.DataDir) {
		published.SetRootACLPending(reason.RootACLPending.New("it waits for a leader"))
	}
}

// restrictRootACL restricts the root ACL if ZOO_ENABLE_AUTH asks for that, and returns a channel that is closed when the
// server first serves clients. It uses an in-process connection, so ports, TLS and required authentication do not matter.
func (p *Process) restrictRootACL(ctx context.Context, cfg *config.Config, s *actors.Server, published *state.Server) <-chan struct{} {
	if !imageconfig.RestrictsRoot() {
		return s.Serving()
	}
	serving := make(chan struct{})
	go func() {
		select {
		case <-s.Serving():
		case <-ctx.Done():
			return
		}
		for lastError := ""; published.RootACLPending(); {
			err := setRootACL(ctx, cfg, s)
			if err == nil {
				p.log.Info().Str("code", "root_acl_restricted").Msg("the root ACL is restricted, as ZOO_ENABLE_AUTH asks")
				published.SetRootACLPending(health.Reason{})
				close(serving)
				return
			}
			if ctx.Err() == nil && err.Error() != lastError {
				lastError = err.Error()
				published.SetRootACLPending(reason.RootACLPending.New(err))
				p.log.Warn().Str("code", "root_acl_pending").Err(err).Msg("cannot restrict the root ACL yet, so no client is admitted; retrying")
			}
			select {
			case <-time.After(rootACLRetryPause):
			case <-ctx.Done():
				return
			}
		}
		close(serving)
		p.warnIfRootIsOpen(s)
	}()
	return serving
}

func setRootACL(ctx context.Context, cfg *config.Config, s *actors.Server) error {
	ctx, cancel := context.WithTimeout(ctx, rootACLTimeout)
	defer cancel()
	var ids []wire.ID
	for _, scheme := range cfg.Secure.Login.Required {
		ids = append(ids, wire.ID{Scheme: scheme, ID: "ZOO_ENABLE_AUTH"})
	}
	if cfg.Grants != nil {
		ids = append(ids, wire.ID{Scheme: "super"})
	}
	dial := func(context.Context, string) (net.Conn, error) {
		return s.Enter(netip.MustParseAddrPort("127.0.0.1:0"), ids)
	}
	return imageconfig.RestrictRootACL(ctx, cfg.DataDir,
		client.Options{Servers: []string{"this server"}, SessionTimeout: rootACLTimeout, ConnectTimeout: rootACLTimeout, Dial: dial})
}

// warnIfRootIsOpen reports a tree that is older than its ZOO_ENABLE_AUTH.
func (p *Process) warnIfRootIsOpen(s *actors.Server) {
	tree, err := s.Describe(false, rootACLTimeout)
	if err != nil || tree == nil {
		return // the server has stopped serving, and says why
	}
	isOpen := func(acl wire.ACL) bool { return acl.ID.Scheme == "world" && acl.Perms&^wire.PermRead != 0 }
	if slices.ContainsFunc(tree.RootACL, isOpen) {
		p.log.Warn().Str("code", "root_acl_open").Msg("anonymous clients can write, because ZOO_ENABLE_AUTH restricts only a new tree: " +
			"once all clients authenticate, run 'zkCli.sh setAcl / sasl:USER:cdrwa'")
	}
}
