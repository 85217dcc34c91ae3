package kerberos

import (
	"fmt"
	"strings"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/spnego"

	"troupe/actors/security/sasl"
)

// webService is the prefix of the service principals that HTTP clients use, as in HTTP/zk1.example.com.
const webService = "HTTP/"

// Negotiate verifies a SPNEGO token (RFC 4559), or a bare Kerberos ticket. The ticket may also be for an HTTP/host
// principal in the keytab. It returns a token for mutual authentication if the client asks for one.
func (s *Service) Negotiate(token []byte) (user string, answer []byte, err error) {
	defer func() {
		if p := recover(); p != nil { // the library may panic on a malformed token, as in acceptor.Step
			user, answer, err = "", nil, fmt.Errorf("%w: %v", sasl.ErrMalformed, p)
		}
	}()
	var offered spnego.SPNEGOToken
	wrapped := offered.Unmarshal(token) == nil && offered.Init && len(offered.NegTokenInit.MechTypes) > 0
	if wrapped {
		token = offered.NegTokenInit.MechTokenBytes
	}
	a := &acceptor{service: s, viaHTTP: true}
	req, err := a.accept(token)
	if err != nil {
		return "", nil, err
	}
	if wrapped && asksForProof(req) {
		proof, err := a.newAPRep(req)
		if err != nil {
			return "", nil, err
		}
		done := spnego.NegTokenResp{NegState: asn1.Enumerated(spnego.NegStateAcceptCompleted),
			SupportedMech: offered.NegTokenInit.MechTypes[0], ResponseToken: proof}
		answer, err = done.Marshal()
		if err != nil {
			return "", nil, err
		}
	}
	return s.names.ID(a.user), answer, nil
}

// accepts reports whether tickets for a principal are accepted.
func (s *Service) accepts(principal string, web bool) bool {
	return principal == s.principal || web && strings.HasPrefix(principal, webService)
}
