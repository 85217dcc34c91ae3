package tlsserver

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsstore"
)

// presenting returns the state of a connection whose peer has shown a certificate, or none if that is nil.
func presenting(own *certtest.Identity) tls.ConnectionState {
	if own == nil {
		return tls.ConnectionState{}
	}
	return tls.ConnectionState{PeerCertificates: []*x509.Certificate{own.Certificate}}
}

func storeOf(t *testing.T, pem []byte) tlsstore.Store {
	dir := t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"store.pem": pem})
	return tlsstore.Store{Path: filepath.Join(dir, "store.pem")}
}

func TestIdentities_OnlyTheCurrentSuperUserIsSuper(t *testing.T) {
	reloaded := Settings{SuperUser: "CN=old", CurrentSuperUser: func() string { return "CN=new" }}
	extractsNothing := Settings{AltName: &AltName{Kind: altDNS, Match: regexp.MustCompile(""), Extract: regexp.MustCompile("x*")}}
	for _, c := range []struct {
		settings   Settings
		name, want string
	}{
		{settings: reloaded, name: "new", want: "[{super CN=new} {x509 CN=new}]"},
		{settings: reloaded, name: "old", want: "[{x509 CN=old}]"},
		{name: "", want: "[{x509 }]"}, // an empty subject equals the unset super user
		{settings: extractsNothing, name: "one", want: "[{x509 CN=one}]"},
	} {
		own := certtest.SelfSigned(t, certtest.NamedTemplate(c.name, "host"))
		if ids, _ := (&Policy{settings: c.settings}).identities(presenting(own)); fmt.Sprint(ids) != c.want {
			t.Errorf("%q has the identities %v, want %s", c.name, ids, c.want)
		}
	}
}

func TestAdminTLS_IdentifiesOnlyTrustedCallers(t *testing.T) {
	adminCA, clientCA := certtest.NewCA(t, "admins"), certtest.NewCA(t, "clients")
	admin, app := adminCA.Issue(t, certtest.NamedTemplate("admin")), clientCA.Issue(t, certtest.NamedTemplate("app"))
	keys := storeOf(t, admin.PEM(t))
	clients := &Settings{KeyStore: keys, TrustStore: storeOf(t, clientCA.CertificatePEM())}
	byRole := &Settings{KeyStore: keys, ServerTrustStore: clients.TrustStore}
	for what, c := range map[string]struct {
		needCert bool
		clients  *Settings
		caller   *certtest.Identity
		want     string // the identities, and whether the caller is trusted
	}{
		"required, trusted":            {needCert: true, caller: admin, want: "[{x509 CN=admin}] true"},
		"required, no CA for clients":  {needCert: true, clients: &Settings{KeyStore: keys}, caller: admin, want: "[{x509 CN=admin}] true"},
		"required, none":               {needCert: true, clients: clients, want: "refused"},
		"required, of the clients' CA": {needCert: true, clients: clients, caller: app, want: "refused"},
		"required, not a client":       {needCert: true, clients: clients, caller: admin, want: "[] true"},
		"optional, a client":           {clients: clients, caller: app, want: "[{x509 CN=app}] true"},
		"optional, a store by role":    {clients: byRole, caller: app, want: "[{x509 CN=app}] true"},
		"optional, not a client":       {clients: clients, caller: admin, want: "[] false"},
		"optional, none":               {clients: clients, want: "[] false"},
		"not asked for":                {caller: app, want: "[] false"},
	} {
		o, err := NewAdminTLS(&HTTPS{NeedCert: c.needCert, KeyStore: keys, TrustStore: storeOf(t, adminCA.CertificatePEM())}, c.clients, nil, zerolog.Nop())
		require.NoError(t, err)
		var shown tls.ConnectionState
		caller := &tls.Config{InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if c.caller == nil {
				return &tls.Certificate{}, nil
			}
			shown = presenting(c.caller)
			return &c.caller.TLS()[0], nil
		}}
		got := "refused"
		if err = LoopbackHandshake(t.Context(), caller, o.TLS); err == nil {
			got = fmt.Sprint(o.Identities(t.Context(), shown, &net.TCPAddr{}))
		}
		if got != c.want {
			t.Errorf("%s: got %s (%v), want %s", what, got, err, c.want)
		}
	}
	if ids, known := (*AdminTLS)(nil).Identities(t.Context(), presenting(admin), nil); known || ids != nil {
		t.Errorf("without TLS: got %v, %t; want no identity", ids, known)
	}
}

func TestLocalClientConfig_AcceptsOnlyItsOwnServer(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	own, other := ca.Issue(t, certtest.NamedTemplate("zk")), ca.Issue(t, certtest.NamedTemplate("zk"))
	config, err := LocalClientConfig(&HTTPS{KeyStore: storeOf(t, own.PEM(t))})
	require.NoError(t, err)
	require.NoError(t, config.VerifyConnection(presenting(own)))
	if config.VerifyConnection(presenting(other)) == nil {
		t.Error("another certificate with the same name and CA is accepted")
	}
}

func TestVerifyAddress_UsesTheReverseNameOnlyIfAllowed(t *testing.T) {
	names, err := net.LookupAddr("127.0.0.1") // from the hosts file
	require.NoError(t, err)
	leaf := &x509.Certificate{DNSNames: []string{strings.TrimSuffix(names[0], ".")}}
	for _, allowed := range []bool{false, true} {
		policy := &Policy{settings: Settings{ReverseLookup: allowed}, resolver: net.DefaultResolver}
		if err := policy.verifyAddress(t.Context(), leaf, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}); (err == nil) != allowed {
			t.Errorf("error %v, want accepted = %t", err, allowed)
		}
	}
}

// oneName is a DNS in which every address has the reverse name app.example, which resolves to 192.0.2.1.
type oneName struct{}

func (oneName) LookupAddr(context.Context, string) ([]string, error) {
	return []string{"app.example."}, nil
}

func (oneName) LookupHost(_ context.Context, host string) ([]string, error) {
	if net.ParseIP(host) != nil {
		return []string{host}, nil
	}
	return []string{"192.0.2.1"}, nil
}

func TestVerifyAddress_RefusesAReverseNameThatDoesNotResolveBack(t *testing.T) {
	policy := &Policy{settings: Settings{ReverseLookup: true}, resolver: oneName{}}
	for address, accepted := range map[string]bool{"192.0.2.1": true, "::ffff:192.0.2.1": true, "192.0.2.66": false} {
		err := policy.verifyAddress(t.Context(), &x509.Certificate{DNSNames: []string{"app.example"}}, &net.TCPAddr{IP: net.ParseIP(address)})
		if (err == nil) != accepted {
			t.Errorf("from %s: error %v, want accepted = %t", address, err, accepted)
		}
	}
}

func TestListener_SecurePortRefusesPlaintext(t *testing.T) {
	p := open(t, false, nil)
	plain, err := net.Dial("tcp", p.ln.Addr().String())
	require.NoError(t, err)
	defer plain.Close()
	_, err = plain.Write([]byte("ruok"))
	require.NoError(t, err)
	go func() {
		_, _ = plain.Read(make([]byte, 1)) // returns when the server has closed the connection
		_ = p.ln.Close()
	}()
	if c, err := p.ln.Accept(); err == nil {
		t.Errorf("a plaintext client is accepted as %T", c)
	}
}

// A CA does not vet a value that only resembles a name.
func TestAltNames_IgnoreValuesOfAnotherClass(t *testing.T) {
	der, err := asn1.Marshal([]asn1.RawValue{{Class: asn1.ClassPrivate, Tag: altDNS, Bytes: []byte("admin")}})
	require.NoError(t, err)
	if names, err := altNames(&x509.Certificate{Extensions: []pkix.Extension{{Id: altExtension, Value: der}}}, altDNS); len(names) > 0 || err != nil {
		t.Errorf("got %q, %v; want no name", names, err)
	}
}

// Otherwise all such subjects would be one identity.
func TestSubject_ShowsAValueThatIsNoTextInHexadecimal(t *testing.T) {
	der, err := asn1.Marshal(pkix.RDNSequence{{{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: 7}}})
	require.NoError(t, err)
	if got, want := FormatSubject(&x509.Certificate{RawSubject: der}), "CN=#020107"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
