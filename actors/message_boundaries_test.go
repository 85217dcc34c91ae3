//go:build integration

package actors

import (
	"bufio"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/internal/clientconn/session/compression"
	"troupe/actors/security/certtest"
	"troupe/wire"
)

// TestServer_NoMessageWaitsInAClientsBuffer: kazoo and ClickHouse read one message each time that the socket is
// readable. When a message ends, they must not have decrypted or decompressed any of the next.
func TestServer_NoMessageWaitsInAClientsBuffer(t *testing.T) {
	cfg, dir := testConfig(t), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.pem": certtest.SelfSigned(t, certtest.NamedTemplate("server")).PEM(t)})
	cfg.Secure.Unified = true
	cfg.Secure.DetectTimeout = testTimeout
	cfg.Secure.Handshakes = 100
	cfg.Secure.ClientAuth = tls.NoClientCert
	cfg.Secure.KeyStore.Path = filepath.Join(dir, "key.pem")
	s := start(t, cfg)
	setup, large := openSession(t, s), make([]byte, 300_000)
	rand.Read(large) // incompressible
	setup.ask(1, rawCreate("/small", nil), wire.OK)
	setup.ask(2, rawCreate("/large", large), wire.OK)

	var requests []wire.Request
	const rounds = 30 // their replies are more than the socket holds
	for range rounds {
		requests = append(requests, &wire.GetData{Path: "/small", Watch: true}, &wire.SetData{Path: "/small", Version: -1},
			&wire.GetData{Path: "/large"}, &wire.GetData{Path: "/missing"})
	}
	for name, transport := range map[string]struct {
		tls        uint16
		compressed bool
	}{
		"TLS 1.2": {tls: tls.VersionTLS12}, "TLS 1.3": {tls: tls.VersionTLS13},
		"compression": {compressed: true}, "compression over TLS": {tls: tls.VersionTLS13, compressed: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := &layeredClient{stream: dialRaw(t, s).TCPConn}
			c.in = c.stream
			if transport.tls != 0 {
				c.stream = tls.Client(c.stream, &tls.Config{InsecureSkipVerify: true, MaxVersion: transport.tls})
				c.addLayer(c.stream)
			}
			hello := wire.ConnectRequest{Timeout: 60_000, Password: make([]byte, 16)}
			if transport.compressed {
				hello.Protocol = wire.ProtocolCompressed
				hello.Dialect.Compressed = true
			}
			_, err := c.stream.Write(connectBytes(hello))
			require.NoError(t, err)
			c.readMessage(t)

			var pipeline []byte
			for i, q := range requests {
				pipeline = append(pipeline, requestBytes(wire.Xid(i+1), q)...)
			}
			if transport.compressed {
				pipeline = compression.AppendBlock(nil, pipeline)
				c.addLayer(compression.NewReader(c.in))
			}
			_, err = c.stream.Write(pipeline)
			require.NoError(t, err)
			for range len(requests) + rounds { // each round has one watch event
				c.readMessage(t)
			}
		})
	}
}

// layeredClient reads through TLS and decompression, and sees what each of them has decoded in advance.
type layeredClient struct {
	stream net.Conn
	in     io.Reader
	layers []*bufio.Reader
}

// addLayer reads through a decoder from now on, whose Read returns one record or block.
func (c *layeredClient) addLayer(decoder io.Reader) {
	layer := bufio.NewReaderSize(decoder, compression.MaxBlockSize)
	c.in = layer
	c.layers = append(c.layers, layer)
}

func (c *layeredClient) readMessage(t *testing.T) {
	t.Helper()
	var size uint32
	require.NoError(t, binary.Read(c.in, binary.BigEndian, &size))
	_, err := io.CopyN(io.Discard, c.in, int64(size))
	require.NoError(t, err)
	for _, layer := range c.layers {
		if n := layer.Buffered(); n > 0 {
			t.Fatalf("%d bytes follow a message of %d bytes in the same record or block, want none", n, size)
		}
	}
}
