package remote

import (
	"encoding/base64"
	"strings"

	"troupe/actors/admin/httpapi/challenge"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// Credentials authenticate the requests of an AdminClient.
//
// A password is safe only on the way to a verified endpoint. The policy for any other is in headerFor: a command that
// warns its user may send the password, and one that runs unattended, such as a backup, must withhold it.
type Credentials struct {
	// Header returns the value of the Authorization header for one request.
	Header func() (string, error)
	// WarnCleartext is called before a password is sent in clear text. If it is nil, the password is withheld.
	WarnCleartext func()
	// OnChange, if not nil, is called before each request that may change something.
	OnChange func()
}

func (c Credentials) headerFor(e Endpoint) (string, error) {
	header, err := c.Header()
	switch {
	case err != nil:
		return "", err
	case !e.Exposes(header):
		return header, nil
	case c.WarnCleartext == nil:
		return "", nil
	}
	c.WarnCleartext()
	return header, nil
}

// Exposes reports whether an Authorization header would carry a password in clear text to a server that may be an impostor.
func (e Endpoint) Exposes(header string) bool {
	scheme, credential, _ := strings.Cut(header, " ")
	isProof := scheme == "Negotiate" || scheme == challenge.AuthScheme // neither reveals a secret
	return !e.Verified && credential != "" && !isProof
}

// AuthHeader returns the Authorization header for a credential in the format of --auth. Without one, it returns "ip",
// which makes the server identify the caller by its address and certificate.
func AuthHeader(credential string) string {
	if credential == "" {
		return "ip"
	}
	return strings.Replace(credential, ":", " ", 1)
}

// credentialsFor returns the first credential of --auth, or else a Kerberos ticket over HTTPS, or else none.
func (id *Identity) credentialsFor(e Endpoint) Credentials {
	header := func() (string, error) {
		if len(id.Auth) > 0 {
			return AuthHeader(id.Auth[0]), nil
		}
		host, secure := strings.CutPrefix(e.Root, "https://")
		if id.jaas == nil || !secure {
			return AuthHeader(""), nil
		}
		login, err := id.jaas(host)
		if err != nil {
			return "", output.WithCode(output.AuthFailed, err)
		}
		token, _, err := login.Step(nil)
		if err != nil || len(token) == 0 { // an empty first token means DIGEST-MD5 rather than Kerberos
			return AuthHeader(""), output.WithCode(output.AuthFailed, err)
		}
		return "Negotiate " + base64.StdEncoding.EncodeToString(token), nil
	}
	return Credentials{Header: header, WarnCleartext: id.warnCleartext, OnChange: id.AnnounceChange}
}
