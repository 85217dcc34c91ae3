package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"troupe/actors"
	"troupe/actors/ensemble/peerrpc"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/wire/probe"
)

// askTimeout is how long the former members have to answer. It allows for two lost SYNs.
const askTimeout = 4 * time.Second

// proxyCloseWait is how long a proxy may take to close a connection that it cannot forward.
const proxyCloseWait = askTimeout / 2

// answer is what is known of the server at an address.
type answer int

const (
	noLeader     answer = iota // it is down, has no leader, or belongs to another ensemble
	hasLeader                  // it serves the former ensemble
	hasSuccessor               // it serves after a recovery or a restore, and the new zoo.cfg does not list it
	unclear                    // its quorum port is open, but it hangs or rejects this server
)

// checkNoLeader returns an error if a server of the former ensemble has a leader. It also asks at the new addresses,
// since the disk may have missed a change of the membership.
func (c *Command) checkNoLeader(ctx context.Context, d *disk, clusterID string) error {
	var servers []membership.Server
	for _, s := range slices.Concat(d.Members.Servers, d.lastFile.Servers, c.Config.OtherServers()) {
		if !slices.ContainsFunc(servers, s.SharesAddress) {
			servers = append(servers, s)
		}
	}
	client, err := actors.NewPeerClient(c.Config)
	if err != nil {
		return err
	}
	defer client.Resolver().Close()
	answers := make([]answer, len(servers))
	var all sync.WaitGroup
	for i, s := range servers {
		all.Go(func() { answers[i] = c.ask(ctx, client, s, clusterID) })
	}
	all.Wait()
	if i := slices.Index(answers, hasLeader); i >= 0 {
		return fmt.Errorf("the former ensemble still has a leader, says server %d at %s. To change its members, use 'troupe ensemble add', "+
			"'remove' or 'replace'. To move it, stop all its servers first. For a test system, add --copy. "+
			"If a start script runs this command, remove it there", servers[i].ID, servers[i].QuorumAddress())
	}
	if i := slices.Index(answers, hasSuccessor); i >= 0 {
		return fmt.Errorf("the former server %d at %s serves with a leader, after a recovery or a restore without this disk. "+
			"To join that ensemble, move this server's data aside. For an independent one, add --copy", servers[i].ID, servers[i].QuorumAddress())
	}
	if i := slices.Index(answers, unclear); i >= 0 {
		return fmt.Errorf("a process listens at %s, but does not say whether it has a leader, so the former ensemble may still serve. "+
			"If that server is starting, repeat the command. Otherwise stop it, or power its machine off. "+
			"If the address now belongs to another service, block it on this machine while the command runs", servers[i].QuorumAddress())
	}
	return ctx.Err()
}

// ask gives each step its own timeout, since a process that hangs would otherwise pass for one that is down.
func (c *Command) ask(ctx context.Context, client *peerrpc.Client, s membership.Server, clusterID string) answer {
	healthCtx, cancelHealth := context.WithTimeout(ctx, askTimeout)
	defer cancelHealth()
	if h, err := client.Health(healthCtx, s.QuorumAddress()); err == nil && h != nil {
		if h.Serving && h.ClusterID == clusterID {
			return hasLeader
		}
		members, _ := membership.Parse(h.Membership) // an invalid one lists nobody
		isJoined := slices.ContainsFunc(c.Config.OtherServers(), func(o membership.Server) bool {
			return o.SharesAddress(s) || slices.ContainsFunc(members.Servers, o.SharesAddress)
		})
		if h.Serving && strings.HasPrefix(h.ClusterID, node.ImportedClusterID) && !isJoined {
			return hasSuccessor
		}
		return noLeader
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	conn, err := client.Resolver().Dial(ctx, s.FirstQuorumAddress())
	if err != nil {
		return noLeader
	}
	// A server waits for its peer to speak. A proxy accepts for one that is down, and then hangs up.
	silent := unclear
	if err = conn.SetReadDeadline(time.Now().Add(proxyCloseWait)); err == nil {
		if _, err = conn.Read(make([]byte, 1)); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			silent = noLeader
		}
	}
	_ = conn.Close() // nothing was sent
	// The new zoo.cfg may have another quorum secret, or none. The client port needs none.
	conn, err = client.Resolver().Dial(ctx, net.JoinHostPort(s.Host, strconv.Itoa(cmp.Or(s.ClientPort, c.Config.ClientPort))))
	if err != nil {
		return silent
	}
	text, _ := probe.Exchange(ctx, conn, []byte("srvr"), 64<<10) // an error leaves the text empty
	switch status := string(text); {
	case strings.Contains(status, "\nMode: leader\n"), strings.Contains(status, "\nMode: follower\n"):
		return hasLeader
	case probe.RefusalOf(status) == probe.NotServing:
		return noLeader
	case status == "":
		return silent
	}
	return unclear
}
