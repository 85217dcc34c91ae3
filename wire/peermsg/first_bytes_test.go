package peermsg

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"testing"
)

// packetLength returns what ZooKeeper takes for the length of a packet's data.
func packetLength(first []byte) int32 { return int32(binary.BigEndian.Uint32(first[12:])) }

func TestNodeInfo_HasANegativeLengthForZooKeeper(t *testing.T) {
	packed := NodeInfo{ServerLine: "a:1:2"}.Pack()
	if n := packetLength(packed); n >= -1 {
		t.Errorf("ZooKeeper reads the length %d in %s", n, packed)
	}
	if info, err := ReadNodeInfo(bytes.NewReader(packed)); err != nil || info.ServerLine != "a:1:2" {
		t.Errorf("%s decodes to %+v, %v", packed, info, err)
	}
}

func TestClientHello_HasANegativeLengthForZooKeeper(t *testing.T) {
	for range 64 {
		near, far := net.Pipe()
		//lint:ignore SA1019 nothing else sets the random of a ClientHello
		go tls.Client(near, &tls.Config{ServerName: "old1", Rand: NewHelloRandom()}).Handshake() // it fails when far is closed
		first := make([]byte, 16)
		_, err := io.ReadFull(far, first)
		far.Close()
		if n := packetLength(first); err != nil || n >= -1 {
			t.Fatalf("ZooKeeper reads the length %d in %x (%v)", n, first, err)
		}
	}
}
