package kerberos

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"troupe/actors/security/sasl"
)

// acceptor is the server side of GSSAPI. It receives two or three tokens, and replies:
//
//	to the ticket           with an AP-REP if the client wants mutual authentication, else with the security layer offer
//	to the empty token      with the offer
//	to the client's choice  with nothing: authentication is complete
type acceptor struct {
	service *Service
	viaHTTP bool // the ticket came by HTTP (SPNEGO), not by SASL
	state   int
	user    string
	context securityContext
}

// States of an acceptor: the token that it expects next.
const (
	ticketNext = iota
	awaitingEmptyToken
	choiceNext
)

// noLayer is the GSSAPI security layer "none": messages after authentication are neither signed nor encrypted.
const noLayer = 1

// securityLayerOffer is the security layer offer: no layer, and ZooKeeper's maximum message size of 65536.
var securityLayerOffer = []byte{noLayer, 1, 0, 0}

// Step implements sasl.Server.
func (a *acceptor) Step(token []byte) (answer sasl.StepResult, err error) {
	defer func() {
		if p := recover(); p != nil { // gokrb5 may panic on a malformed token
			answer, err = sasl.StepResult{}, fmt.Errorf("%w: %v", sasl.ErrMalformed, p)
		}
	}()
	switch a.state {
	case ticketNext:
		return a.onTicket(token)
	case awaitingEmptyToken:
		return a.offer()
	}
	choice, err := a.context.unwrap(token)
	if err != nil {
		return sasl.StepResult{}, err
	}
	if len(choice) < len(securityLayerOffer) || choice[0] != noLayer {
		return sasl.StepResult{}, fmt.Errorf("%w: the client asks for signed or encrypted traffic (SASL qop auth-int or auth-conf), "+
			"but Troupe supports only qop auth", sasl.ErrMalformed)
	}
	return sasl.StepResult{Done: true, User: a.service.names.ID(a.user)}, nil
}

func (a *acceptor) offer() (sasl.StepResult, error) {
	token, err := a.context.wrap(securityLayerOffer)
	a.state = choiceNext
	return sasl.StepResult{Token: token}, err
}

func (a *acceptor) onTicket(token []byte) (sasl.StepResult, error) {
	req, err := a.accept(token)
	if err != nil {
		return sasl.StepResult{}, err
	}
	if !asksForProof(req) {
		return a.offer()
	}
	proof, err := a.newAPRep(req)
	a.state = awaitingEmptyToken
	return sasl.StepResult{Token: proof}, err
}

// accept verifies the Kerberos ticket in a token, and records the authenticated user and the security context.
func (a *acceptor) accept(token []byte) (*messages.APReq, error) {
	body, err := stripTokenHeader(token, apReq)
	if err != nil {
		return nil, err
	}
	var req messages.APReq
	if err := req.Unmarshal(body); err != nil {
		return nil, fmt.Errorf("%w: %v", sasl.ErrMalformed, err)
	}
	a.user, err = a.service.verify(&req, a.viaHTTP)
	if err != nil {
		return nil, err
	}
	proved := &req.Authenticator
	a.context = securityContext{isAcceptor: true, key: proved.SubKey, sendSeq: uint64(proved.SeqNumber)}
	if len(proved.SubKey.KeyValue) == 0 {
		a.context.key = req.Ticket.DecryptedEncPart.Key
	}
	if kind := a.context.key.KeyType; kind < etypeID.AES128_CTS_HMAC_SHA1_96 || kind > etypeID.AES256_CTS_HMAC_SHA384_192 {
		return nil, fmt.Errorf("%w: the ticket's session key is of type RC4 or DES; configure the realm to use AES", errTicket)
	}
	return &req, nil
}

// A client requests mutual authentication by an option of its AP-REQ, or by a flag in the authenticator's checksum.
const (
	mutualOption = 2
	mutualFlag   = 2
)

func asksForProof(req *messages.APReq) bool {
	sum := req.Authenticator.Cksum
	flagged := sum.CksumType == chksumtype.GSSAPI && len(sum.Checksum) >= 24 && binary.LittleEndian.Uint32(sum.Checksum[20:24])&mutualFlag != 0
	return flagged || types.IsFlagSet(&req.APOptions, mutualOption)
}

// newAPRep returns the AP-REP token for mutual authentication.
func (a *acceptor) newAPRep(req *messages.APReq) ([]byte, error) {
	a.context.sendSeq = uint64(rand.Uint32() >> 2)
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: req.Authenticator.CTime.UTC(), Cusec: req.Authenticator.Cusec,
		SequenceNumber: int64(a.context.sendSeq)})
	if err != nil {
		return nil, err
	}
	sealed, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart), req.Ticket.DecryptedEncPart.Key,
		keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, err
	}
	rep, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: sealed})
	if err != nil {
		return nil, err
	}
	return addTokenHeader(asn1tools.AddASNAppTag(rep, asnAppTag.APREP), apRep), nil
}
