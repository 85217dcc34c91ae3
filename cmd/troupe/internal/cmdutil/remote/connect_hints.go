package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"troupe/wire/client"
	"troupe/wire/probe"
)

// probeTimeout is how long a server may take to answer a four-letter word.
const probeTimeout = time.Second

const servesNoClients = "runs, but serves no clients"

// ExplainDisconnect returns a hint to append to a connection error, or "". A TLS port and a server without a leader both close
// a plaintext connection silently, but only the latter answers a four-letter word.
func ExplainDisconnect(err error, o client.Options) string {
	hint, _ := DiagnoseDisconnect(err, o)
	return hint
}

// DiagnoseDisconnect returns the hint of ExplainDisconnect, and whether a server runs but serves no clients.
func DiagnoseDisconnect(err error, o client.Options) (hint string, unavailable bool) {
	if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, client.ErrProtocol) {
		return "", false
	}
	for _, server := range o.Servers {
		switch result, silent := askSrvr(server, o.TLS); {
		case silent && o.TLS == nil:
			return "; does port " + server + " require TLS? Then pass --tls-ca; see 'troupe cli --help'", false
		case probe.RefusalOf(result) == probe.NotServing:
			return "; " + server + " " + servesNoClients + ": run 'troupe status' on that server for the reason", true
		}
	}
	return "", false
}

// askSrvr sends the four-letter word srvr, which is always enabled, and returns the start of the reply. The second
// result is true if the server accepted the connection but closed it without sending text.
func askSrvr(server string, settings func(host string) *tls.Config) (result string, silent bool) {
	c, err := net.DialTimeout("tcp", server, probeTimeout)
	if err != nil {
		return "", false
	}
	if settings != nil {
		host, _, _ := net.SplitHostPort(server) // cannot fail: the address was just dialed, so it has a port
		c = tls.Client(c, settings(host))
	}
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	b, err := probe.Exchange(ctx, c, []byte("srvr"), 100)
	if len(b) == 0 {
		return "", !errors.Is(err, os.ErrDeadlineExceeded)
	}
	return string(b), b[0] < ' ' // a control byte is the start of a TLS alert, not a text reply
}
