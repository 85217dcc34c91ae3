package link

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"troupe/wire/peermsg"
)

// A backup reaches another member's admin API through that member's quorum port, because the admin port listens only on
// loopback by default, and the backup's own server may be down. It opens a discovery connection, both sides send a NodeInfo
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

// serveBackupTunnel accepts or refuses a tunnel, and serves it. Without a quorum secret, the caller must have a member's
// address: the quorum's CA may sign the certificates of clients too.
func (n *Network) serveBackupTunnel(a *inboundConn, c net.Conn) {
	var handler BackupHandler
	if h := n.relay.handler.Load(); h != nil {
		handler, _ = (*h).(BackupHandler)
	}
	from, _ := netip.ParseAddrPort(a.RemoteAddr().String()) // after a parse error, the zero address matches no member
	var refusal string
	switch hasSecret := n.o.Security.secrets != nil; {
	case handler == nil:
		refusal = "it is still starting"
	case !hasSecret && !n.fromServer(from.Addr(), n.memberHosts.isMemberIP(from.Addr(), false)):
		refusal = "without a quorum secret, a backup must run on a member's machine"
	default:
		refusal = handler.BackupRefusal(hasSecret)
	}
	_, err := c.Write(peermsg.NodeInfo{BackupTunnel: refusal == "", PendingReason: refusal}.Pack())
	if err != nil || refusal != "" {
		return // the caller reports it
	}
	a.markAuthenticated()
	handler.ServeBackup(c)
}

// OpenBackupTunnel turns a TCP connection to a member's quorum address into one to its admin API. It closes the connection
// if that fails.
func OpenBackupTunnel(ctx context.Context, raw net.Conn, address string, security Security) (net.Conn, error) {
	interrupt := context.AfterFunc(ctx, func() { _ = raw.SetDeadline(time.Unix(1, 0)) }) // fails only on a closed connection
	c, err := secureDiscovery(ctx, raw, address, security)
	if err != nil {
		interrupt()
		return nil, err
	}
	var answer peermsg.NodeInfo
	// HealthCheck keeps earlier releases, which ignore BackupTunnel, from taking the message for a request to join.
	if _, err = c.Write(peermsg.NodeInfo{HealthCheck: true, BackupTunnel: true}.Pack()); err == nil {
		answer, err = readNodeInfoLine(c)
	}
	switch {
	case !interrupt():
		err = ctx.Err()
	case err != nil:
		err = fmt.Errorf("the server is starting, or has other quorum security settings: %w", err)
	case answer.PendingReason != "":
		err = fmt.Errorf("the server refuses a backup through its quorum port: %s", answer.PendingReason)
	case !answer.BackupTunnel:
		err = errors.New("the server runs an earlier release, which serves no backup through its quorum port")
	default:
		return c, nil
	}
	return nil, errors.Join(err, c.Close())
}

// readNodeInfoLine reads a NodeInfo including its newline, and nothing after it.
func readNodeInfoLine(c io.Reader) (peermsg.NodeInfo, error) {
	var line []byte
	for next := make([]byte, 1); next[0] != '\n' && len(line) < peermsg.MaxNodeInfoBytes; line = append(line, next[0]) {
		if _, err := io.ReadFull(c, next); err != nil {
			return peermsg.NodeInfo{}, err
		}
	}
	return peermsg.ReadNodeInfo(bytes.NewReader(line))
}
