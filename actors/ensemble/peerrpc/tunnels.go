package peerrpc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A backup reaches another member's admin API through that member's quorum port, because the admin port listens only on
// loopback by default, and the backup's own server may be down. Both sides send a NodeInfo
// with BackupTunnel set, and then the connection carries HTTP. The tunnel grants no right: the admin API authenticates
// and authorizes every request.

// BackupHandler is implemented by an AdminHandler that serves backups.
type BackupHandler interface {
	// BackupRefusal returns why this server accepts no tunnel, or "". hasSecret says that the caller has proved that it
	// knows the quorum secret.
	BackupRefusal(hasSecret bool) string
	// ServeBackup serves HTTP on a connection until that is closed.
	ServeBackup(net.Conn)
}

// OpenBackupTunnel returns a connection to a member's admin API.
func (c Client) OpenBackupTunnel(ctx context.Context, address string, timeout time.Duration) (net.Conn, error) {
	return c.openTunnel(ctx, address, "backup through its quorum port", newRequest(peermsg.NodeInfo{BackupTunnel: true}), timeout)
}

func serveBackupTunnel(c *call) {
	handler, started := c.handlers.Admin.(BackupHandler)
	refusal := "it is still starting"
	if started {
		refusal = handler.BackupRefusal(c.endpoint.Dialer.Security.UsesSecret())
	}
	if refusal != "" {
		refuseTunnel(c, errors.New(refusal))
		return
	}
	handler.ServeBackup(c.acceptTunnel(peermsg.NodeInfo{BackupTunnel: true}))
}

// OpenSideConnection returns a connection beside the link to a peer.
func (e *Endpoint) OpenSideConnection(ctx context.Context, id wire.ServerID, side peermsg.SideConnection, timeout time.Duration) (net.Conn, error) {
	// The peer's decoder might leave a final newline unread, which would then precede the connection's data.
	request := bytes.TrimSpace(newRequest(peermsg.NodeInfo{SideConnection: &side}))
	return e.openTunnel(ctx, e.links.Address(id), "side connection", request, timeout)
}

func serveSideConnection(c *call) {
	side := *c.Info.SideConnection
	c.handlers.SideConnection(c.acceptTunnel(peermsg.NodeInfo{SideConnection: &peermsg.SideConnection{Purpose: side.Purpose}}), side)
}

func (c Client) openTunnel(ctx context.Context, address, what string, request []byte, timeout time.Duration) (net.Conn, error) {
	conn, response, err := c.open(ctx, address, request, timeout)
	switch {
	case err != nil:
		return nil, err
	case response.BackupTunnel || response.SideConnection != nil:
		return conn, nil
	case response.PendingReason != "":
		err = fmt.Errorf("the server refuses a %s: %s", what, response.PendingReason)
	default:
		err = fmt.Errorf("the server serves no %s", what)
	}
	conn.discard()
	return nil, err
}

func (c *call) acceptTunnel(response peermsg.NodeInfo) net.Conn {
	c.conn.Trust()
	c.write(response.Pack())
	return c.conn.Stream
}

func refuseTunnel(c *call, why error) { c.write(peermsg.NodeInfo{PendingReason: why.Error()}.Pack()) }
