package backup

import (
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/cmdutil/remote"
	"troupe/cmd/troupe/cmdutil/target"
	"troupe/wire"
	"troupe/wire/client"
)

// syncTimeout is how long a server may take to sync with its leader.
const syncTimeout = 10 * time.Second

// sessionTimeout is the timeout requested for SyncWithLeader's session. It is short, so that the session expires soon after a
// restore.
const sessionTimeout = 4 * time.Second

// UseIdentity sets the callbacks with which a backup authenticates to the servers, given the first zoo.cfg. With
// closeSessions, the backup closes its client sessions; otherwise they expire, which shows in the servers' metrics.
func (o *Options) UseIdentity(cfg *config.Config, id *remote.Identity, closeSessions bool) {
	own := func(of *config.Config) bool { return of == cfg || slices.Contains(o.OtherServers, of) }
	o.SyncWithLeader = func(ctx context.Context, of *config.Config) (string, func(), error) {
		list, conn, err := SyncWithLeader(ctx, of, own(of), o.Auth, id)
		switch {
		case conn == nil:
			return list, nil, err
		case !closeSessions:
			return list, conn.Abandon, err
		}
		return list, func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			_ = conn.Close(ctx) // if closing fails, the session expires
		}, err
	}
	o.KerberosHeader = func(of *config.Config, server string) (string, error) {
		return target.TicketHeader(of, own(of), server)
	}
	o.TLS = func(of *config.Config, host string) (*tls.Config, error) {
		return target.UserTLS(id, of, own(of), host), nil
	}
}

// SyncWithLeader syncs a server with its leader, and returns the membership if a reconfig has changed it. The boolean argument
// says whether cfg is that server's own zoo.cfg.
//
// The session stays open until the caller ends it, so the backup contains it. That is deliberate: a restored ensemble
// refuses clients that have seen later zxids until it commits a write, and this session's expiry is such a write.
func SyncWithLeader(ctx context.Context, cfg *config.Config, own bool, auth string, id *remote.Identity) (list string, conn *client.Conn, err error) {
	if !cfg.Ensemble() {
		return "", nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	address, settings, err := target.ClientEndpoint(cfg, own, new(remote.Identity))
	if err != nil { // only the server's user can read its key and trust stores
		address, settings, err = target.ClientEndpoint(cfg, own, id)
	}
	if err != nil {
		return "", nil, err
	}
	login, err := target.SASLLogin(cfg, own, auth)
	if err != nil {
		return "", nil, err
	}
	conn, err = client.Dial(ctx,
		client.Options{Servers: []string{address}, TLS: client.SameTLS(settings), SessionTimeout: sessionTimeout,
			ConnectTimeout: syncTimeout, Login: login})
	if err != nil {
		return "", nil, err
	}
	if err := conn.Sync(ctx, "/"); err != nil {
		return "", conn, err
	}
	data, stat, err := conn.Get(ctx, znode.ConfigPath, false)
	if errors.Is(err, wire.NoAuth) { // the ACL of /zookeeper/config was restricted, so the backup lacks the membership
		return "", conn, nil
	}
	if err == nil && stat.Mzxid != 0 && stat.Version == -1 {
		list = string(data)
	}
	return list, conn, err
}
