package kerberos

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"troupe/actors/security/sasl"
)

// initiator is the client side of GSSAPI. It does not request mutual authentication, since the checksum of the server's
// offer already authenticates the server.
type initiator struct {
	ticket  messages.Ticket
	key     types.EncryptionKey // session key of the ticket
	client  types.PrincipalName
	realm   string
	context securityContext
	state   int
}

// States of an initiator: the token that it expects next.
const (
	nothingNext = iota
	awaitingLayerOffer
	awaitingCompletion
)

// Step implements sasl.Client.
func (i *initiator) Step(token []byte) (next []byte, done bool, err error) {
	switch i.state {
	case nothingNext:
		i.state = awaitingLayerOffer
		next, err = i.newAPReq()
		return next, false, err
	case awaitingLayerOffer:
		offer, err := i.context.unwrap(token)
		if err != nil {
			return nil, false, err
		}
		if len(offer) == 0 || offer[0]&noLayer == 0 {
			return nil, false, fmt.Errorf("%w: the server asks for signed or encrypted traffic (SASL qop auth-int or auth-conf), "+
				"but this client supports only qop auth", sasl.ErrMalformed)
		}
		i.state = awaitingCompletion
		next, err = i.context.wrap(append([]byte{noLayer, 0, 0, 0}, name(i.client, i.realm)...))
		return next, false, err
	}
	return nil, true, nil
}

// newAPReq returns the AP-REQ token that presents the Kerberos ticket to the server.
func (i *initiator) newAPReq() ([]byte, error) {
	proof, err := types.NewAuthenticator(i.realm, i.client)
	if err != nil {
		return nil, err
	}
	e, err := crypto.GetEtype(i.key.KeyType)
	if err != nil {
		return nil, err
	}
	subkey := make([]byte, e.GetKeyByteSize())
	rand.Read(subkey) // crypto/rand.Read never fails
	proof.SubKey = types.EncryptionKey{KeyType: i.key.KeyType, KeyValue: subkey}
	sum := make([]byte, 24) // GSSAPI checksum: length of the channel bindings, 16 unused bytes for them, flags
	binary.LittleEndian.PutUint32(sum, 16)
	proof.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: sum}
	req, err := messages.NewAPReq(i.ticket, i.key, proof)
	if err != nil {
		return nil, err
	}
	body, err := req.Marshal()
	if err != nil {
		return nil, err
	}
	i.context = securityContext{key: proof.SubKey, sendSeq: uint64(proof.SeqNumber)}
	return addTokenHeader(body, apReq), nil
}
