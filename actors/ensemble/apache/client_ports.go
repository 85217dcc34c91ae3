package apache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/cluster/apache"
	"troupe/wire"
)

// An old server whose client port is still open would keep accepting writes after the takeover. The operator lists the
// closed ports, but may forget or mistype one. So the list is checked against the old ensemble's membership, and
// against recent client activity.

// recentWriteWindow is how long a client's write at a server of the old ZooKeeper ensemble counts as evidence that this
// server's client port is still open.
const recentWriteWindow = time.Minute

// clientActivity is the most recent client write seen at a server of the old ZooKeeper ensemble.
type clientActivity struct {
	apache.OldClientWrite
	at time.Time // when this server saw the write
}

// record stores a client write with the current time, unless it is the one already stored.
func (a *clientActivity) record(o apache.OldClientWrite) {
	if o.Zxid != a.Zxid {
		*a = clientActivity{o, time.Now()}
	}
}

// openPortReason returns a reason to refuse the takeover if a client has recently written through an old server in the
// given epoch, and otherwise "". Earlier epochs do not count: if the old leader was restarted last, all client ports
// were closed when the current epoch began.
func (a *clientActivity) openPortReason(epoch wire.Epoch) string {
	if a.Zxid == 0 || a.Zxid.Epoch() != epoch || time.Since(a.at) > recentWriteWindow {
		return ""
	}
	return fmt.Sprintf("clients still write to the old servers: %v; close the remaining client port, and try again "+
		"(if it is already closed, wait a minute)", a.OldClientWrite)
}

// verifyOldClientPortsClosed returns an error if a client port in the old membership is open, or if the operator has named
// fewer closed addresses than there are old servers. The proof that the ports are closed is the operator's list. An
// address in the membership that cannot be checked is no obstacle, since it may be valid only among the old servers.
func verifyOldClientPortsClosed(ctx context.Context, c *config.Config, old oldMembership, closed []string) error {
	if len(closed) == 0 {
		return nil // the cutover is in place, or by reconfiguration
	}
	failures := make([]error, len(old.servers))
	var checking sync.WaitGroup // each check may time out
	for i, s := range old.servers {
		checking.Go(func() {
			for _, address := range clientAddresses(s.Host, s.ClientPort, s.SecurePort) {
				// A new server may have taken an old one's address.
				if open, _ := IsPortOpen(ctx, address); open && !IsTroupe(ctx, c, address) {
					failures[i] = fmt.Errorf("%s still accepts clients: restart server %d of the old ensemble without that client port", address, s.ID)
				}
			}
		})
	}
	checking.Wait()
	if err := cmp.Or(failures...); err != nil {
		return err
	}
	closed = slices.Compact(slices.Sorted(slices.Values(closed)))
	if len(closed) < len(old.servers) {
		return fmt.Errorf("the old ensemble has %d servers, but --closed lists only %d distinct addresses: "+
			"list the client address of every old server in --closed, "+
			"including observers. If a server is permanently lost, remove it from the old ensemble's configuration", len(old.servers), len(closed))
	}
	return nil
}

// clientAddresses returns the addresses of a host's ports, without those that are 0.
func clientAddresses(host string, ports ...int) (addresses []string) {
	for _, port := range ports {
		if port != 0 {
			addresses = append(addresses, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return addresses
}

// IsPortOpen reports whether an address accepts connections. It returns an error unless the connection is accepted or
// refused, and sends nothing.
func IsPortOpen(ctx context.Context, address string) (bool, error) {
	conn, err := (&net.Dialer{Timeout: askTimeout}).DialContext(ctx, "tcp", address)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	_ = conn.Close() // nothing was sent
	return true, nil
}

// troupeVersion matches a Troupe server's response to srvr.
var troupeVersion = regexp.MustCompile(`^Zookeeper version: [^\n]*-troupe`)
