package kerberos

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"

	"troupe/actors/security/sasl"
)

// securityContext is an established GSSAPI security context (RFC 4121).
type securityContext struct {
	isAcceptor bool // this is the server's side
	key        types.EncryptionKey
	sendSeq    uint64 // sequence number of the next message from this side
}

// The header of a signed message has two bytes that identify it, flags, a filler, the length of the
// checksum, a rotation count, and a sequence number.
const (
	headerSize   = 16
	fromAcceptor = 1
	flagSealed   = 2
)

var wrapTokenID = []byte{5, 4}

// wrap signs a message.
func (c *securityContext) wrap(message []byte) ([]byte, error) {
	header := make([]byte, headerSize)
	copy(header, wrapTokenID)
	header[3] = 0xff
	if c.isAcceptor {
		header[2] = fromAcceptor
	}
	binary.BigEndian.PutUint64(header[8:], c.sendSeq)
	c.sendSeq++
	sum, err := c.checksum(message, header, c.isAcceptor)
	if err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint16(header[4:], uint16(len(sum)))
	return bytes.Join([][]byte{header, message, sum}, nil), nil
}

// unwrap checks a message from the other side, and returns its content.
func (c *securityContext) unwrap(token []byte) ([]byte, error) {
	if len(token) < headerSize || !bytes.HasPrefix(token, wrapTokenID) {
		return nil, fmt.Errorf("%w: the Kerberos token is not a signed message (GSS-API Wrap token, RFC 4121)", sasl.ErrMalformed)
	}
	header, rest := bytes.Clone(token[:headerSize]), token[headerSize:]
	size, turned := int(binary.BigEndian.Uint16(header[4:])), int(binary.BigEndian.Uint16(header[6:]))
	if header[2]&flagSealed != 0 || size > len(rest) || (header[2]&fromAcceptor != 0) == c.isAcceptor {
		return nil, fmt.Errorf("%w: cannot accept a Kerberos GSS-API message: it is encrypted, is too short, or has the wrong direction flag",
			sasl.ErrMalformed)
	}
	if len(rest) > 0 {
		turned %= len(rest)
		rest = append(bytes.Clone(rest[turned:]), rest[:turned]...)
	}
	copy(header[4:8], []byte{0, 0, 0, 0})
	message, have := rest[:len(rest)-size], rest[len(rest)-size:]
	want, err := c.checksum(message, header, !c.isAcceptor)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(have, want) {
		return nil, fmt.Errorf("%w: the checksum of a Kerberos GSS-API message is wrong", sasl.ErrMalformed)
	}
	return message, nil
}

// checksum computes the checksum of a message and its header.
func (c *securityContext) checksum(message, header []byte, byAcceptor bool) ([]byte, error) {
	usage := uint32(keyusage.GSSAPI_INITIATOR_SEAL)
	if byAcceptor {
		usage = keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	e, err := crypto.GetEtype(c.key.KeyType)
	if err != nil {
		return nil, err
	}
	return e.GetChecksumHash(c.key.KeyValue, bytes.Join([][]byte{message, header}, nil), usage)
}

// The tokens of the first two messages have a frame: an ASN.1 tag and length, Kerberos's object
// identifier, and the type of the message.
var (
	krb5MechanismOID = []byte{6, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 1, 2, 2}
	apReq            = []byte{1, 0}
	apRep            = []byte{2, 0}
)

const frameTag = 0x60

// addTokenHeader wraps a Kerberos message in a GSSAPI token header. kind is the token id: apReq or apRep.
func addTokenHeader(message, kind []byte) []byte {
	body := bytes.Join([][]byte{krb5MechanismOID, kind, message}, nil)
	out := []byte{frameTag}
	switch n := len(body); {
	case n < 0x80:
		out = append(out, byte(n))
	case n < 0x100:
		out = append(out, 0x81, byte(n))
	default:
		out = append(out, 0x82, byte(n>>8), byte(n))
	}
	return append(out, body...)
}

var errNoTicket = errors.New("the token contains no Kerberos ticket; the client may be using DIGEST-MD5")

// stripTokenHeader strips the GSSAPI token header from a Kerberos message. It fails unless the token id equals kind.
func stripTokenHeader(token, kind []byte) ([]byte, error) {
	at := bytes.Index(token[:min(len(token), 32)], krb5MechanismOID)
	if at < 0 || token[0] != frameTag || !bytes.HasPrefix(token[at+len(krb5MechanismOID):], kind) {
		return nil, fmt.Errorf("%w: %w", sasl.ErrMalformed, errNoTicket)
	}
	return token[at+len(krb5MechanismOID)+len(kind):], nil
}
