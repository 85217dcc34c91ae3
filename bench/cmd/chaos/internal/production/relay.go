package production

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"troupe/actors/security/sasl"
	"troupe/actors/sys/thread"
	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/relay"
	"troupe/bench/servers/lan"
	"troupe/wire"
)

// tlsRelay lets the harness's own clients, which speak plaintext and no SASL, reach a server that has only a TLS port.
type tlsRelay struct {
	dial    func() (net.Conn, error)
	tls     *tls.Config
	useSASL bool // authenticate each session as relayUser
}

// startTLSRelay starts a relay on a machine. It refuses the machines themselves, so that the commands have to use TLS.
func (d *Deployment) startTLSRelay(machine int, trusted *chaos.CA) error {
	onMachine := func(do func() error) error {
		return thread.RunOnLockedThread(func() error {
			if err := d.Network.Enter(d.LANHost(machine)); err != nil {
				return err
			}
			return do()
		})
	}
	certificate, err := tls.LoadX509KeyPair(d.sharedFile(clientCertificate), d.sharedFile(clientCertificate))
	if err != nil {
		return err
	}
	var listener net.Listener
	err = onMachine(func() (err error) {
		listener, err = net.Listen("tcp", fmt.Sprint(d.ipOf(machine), ":", plainPort))
		return err
	})
	if err != nil {
		return err
	}
	r := &tlsRelay{useSASL: d.Options.Profile.RequireClientAuth, tls: &tls.Config{ServerName: d.ipOf(machine), RootCAs: x509.NewCertPool(),
		Certificates: []tls.Certificate{certificate}, ClientSessionCache: tls.NewLRUClientSessionCache(1)}}
	r.tls.RootCAs.AppendCertsFromPEM(trusted.CertificatePEM())
	r.dial = func() (server net.Conn, err error) {
		err = onMachine(func() (err error) { // so that a network fault hits each request once
			server, err = net.Dial("tcp", fmt.Sprint(d.ipOf(machine), ":", tlsPort))
			return err
		})
		return server, err
	}
	d.relays = append(d.relays, relay.Serve(listener, r.forward))
	return nil
}

func (d *Deployment) closeRelays() (err error) {
	for _, server := range d.relays {
		err = errors.Join(err, server.Close())
	}
	return err
}

// forward relays one connection until either side closes it. A client that speaks TLS itself is passed through,
// and has to authenticate itself.
func (r *tlsRelay) forward(ctx context.Context, client net.Conn) {
	const tlsHandshake = 0x16
	if client.RemoteAddr().(*net.TCPAddr).IP.String() != lan.IP(0) {
		return
	}
	server, err := r.dial()
	if err != nil {
		return
	}
	defer server.Close()
	plain := server
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })() // a stuck server may never end the handshake
	requests := bufio.NewReader(client)
	first, err := requests.Peek(1)
	if err != nil {
		return
	}
	if first[0] != tlsHandshake {
		server = tls.Client(server, r.tls)
	}
	isConnectRequest := first[0] == 0 // the length of a frame, and not a four-letter word
	if isConnectRequest && r.useSASL && openSession(client, requests, server) != nil {
		return
	}
	relay.Route{Out: relay.Direction{From: requests, EndsBoth: true}, Back: relay.Direction{EndsBoth: true}}.Forward(ctx, client, server)
}

// openSession relays the connect request, and authenticates the connection before the client gets the response.
func openSession(client io.Writer, requests *bufio.Reader, server net.Conn) error {
	request, err := readFrame(requests)
	if err != nil {
		return err
	}
	// A stuck server may never answer, so a client that gives up must end the wait. It sends nothing before the response.
	hasSent := make(chan error, 1)
	go func() {
		_, err := requests.Peek(1)
		if err != nil {
			_ = server.Close()
		}
		hasSent <- err
	}()
	response, err := exchangeFrames(server, request)
	if err != nil {
		return err
	}
	const timeoutOffset = 8 // after the length and the protocol version
	if isExpired := binary.BigEndian.Uint32(response[timeoutOffset:]) == 0; !isExpired {
		if err := authenticate(server); err != nil {
			return err
		}
	}
	if _, err := client.Write(response); err != nil {
		return err
	}
	return <-hasSent
}

func authenticate(server net.Conn) error {
	login := sasl.NewDigestClient(relayUser, sasl.Password(operator.AppPassword))
	var challenge []byte
	for xid := wire.Xid(1); ; xid++ {
		token, done, err := login.Step(challenge)
		if err != nil || done {
			return err
		}
		var e wire.Encoder
		e.RequestFrame(xid, &wire.Sasl{Token: token})
		reply, err := exchangeFrames(server, e.Bytes())
		if err != nil {
			return err
		}
		d := wire.NewDecoder(reply[4:])
		if code := d.ReplyHeader().Err; code != wire.OK {
			return code
		}
		challenge = d.Buffer()
	}
}

func exchangeFrames(server net.Conn, request []byte) (reply []byte, err error) {
	if _, err := server.Write(request); err != nil {
		return nil, err
	}
	return readFrame(server)
}

// readFrame returns a frame of the handshake, with its length.
func readFrame(from io.Reader) ([]byte, error) {
	const minBytes, maxBytes = 16, 1 << 16
	length := make([]byte, 4)
	if _, err := io.ReadFull(from, length); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(length)
	if n < minBytes || n > maxBytes {
		return nil, fmt.Errorf("a handshake frame of %d bytes", n)
	}
	frame := append(length, make([]byte, n)...)
	_, err := io.ReadFull(from, frame[len(length):])
	return frame, err
}
