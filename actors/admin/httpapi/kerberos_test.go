package httpapi

import (
	"bytes"
	"encoding/base64"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/security/sasl"
)

const testRealm = "EXAMPLE.COM"

// serviceKeys returns a keytab whose key consists of one repeated byte.
func serviceKeys(t *testing.T, key byte) *keytab.Keytab {
	keys := keytab.New()
	require.NoError(t, keys.AddEntry("HTTP/zk1", testRealm, "", time.Now(), 1, etypeID.RC4_HMAC)) // an AES key is slow to derive
	keys.Entries[0].Key = types.EncryptionKey{KeyType: etypeID.AES256_CTS_HMAC_SHA1_96, KeyValue: bytes.Repeat([]byte{key}, 32)}
	return keys
}

func (f *fakeServer) useKerberos(keys *keytab.Keytab) {
	path := filepath.Join(f.t.TempDir(), "keytab")
	data, err := keys.Marshal()
	require.NoError(f.t, errors.Join(err, os.WriteFile(path, data, 0o600)))
	f.cfg.Secure.Login.Kerberos = &config.Kerberos{KeyTab: path, Principal: "HTTP/zk1@" + testRealm, Names: sasl.Names{Realm: testRealm, RemoveRealm: true}}
}

// negotiate returns the Authorization header of a browser that has a user's ticket, and asks for mutual authentication.
func negotiate(t *testing.T, keys *keytab.Keytab, user string) string {
	now, who := time.Now().UTC(), credentials.New(user, testRealm)
	ticket, key, err := messages.NewTicket(who.CName(), testRealm, types.NewPrincipalName(nametype.KRB_NT_SRV_INST, "HTTP/zk1"), testRealm,
		types.NewKrbFlags(), keys, etypeID.AES256_CTS_HMAC_SHA1_96, 1, now, now, now.Add(time.Hour), now.Add(time.Hour))
	require.NoError(t, err)
	request, err := spnego.NewKRB5TokenAPREQ(&client.Client{Credentials: who}, ticket, key, []int{gssapi.ContextFlagMutual}, nil)
	require.NoError(t, err)
	token, err := request.Marshal()
	require.NoError(t, err)
	offer := spnego.SPNEGOToken{Init: true, NegTokenInit: spnego.NegTokenInit{MechTypes: []asn1.ObjectIdentifier{gssapi.OIDKRB5.OID()}, MechTokenBytes: token}}
	token, err = offer.Marshal()
	require.NoError(t, err)
	return "Negotiate " + base64.StdEncoding.EncodeToString(token)
}

func TestKerberos_TicketGrantsOnlyTheRightsOfItsUser(t *testing.T) {
	f, keys := newProtectedServer(t), serviceKeys(t, 1)
	f.useKerberos(keys)
	for name, status := range map[string]func(http.Header) int{
		"a command": func(header http.Header) int { return f.send("GET /commands/znode?path=/private", header).Code },
		"the console": func(header http.Header) int {
			r := http.Request{Header: http.Header{}}
			for _, cookie := range f.send(`POST /console/login {"ticket":true,"user":"root"}`, header).Result().Cookies() {
				r.AddCookie(cookie)
			}
			return f.send("GET /console/znode?path=/private", r.Header).Code
		},
	} {
		ann := negotiate(t, keys, "ann")
		for _, c := range []struct {
			ticket, header string
			want           int
		}{
			{ticket: "ann's", header: ann, want: 200},
			{ticket: "a replayed", header: ann, want: 401},
			{ticket: "bob's", header: negotiate(t, keys, "bob"), want: 403},
			{ticket: "a super user's", header: negotiate(t, keys, "root"), want: 200},
			{ticket: "a forged", header: negotiate(t, serviceKeys(t, 2), "root"), want: 401},
			{ticket: "a malformed", header: negotiate(t, keys, "root") + "!", want: 401},
			{ticket: "no", want: 401},
		} {
			if got := status(authorization(c.header)); got != c.want {
				t.Errorf("%s with %s ticket: %d, want %d", name, c.ticket, got, c.want)
			}
		}
	}
}

func TestKerberos_OnlyAServerWithAKeytabAsksForATicketAndProvesItself(t *testing.T) {
	with, without, keys := newProtectedServer(t), newProtectedServer(t), serviceKeys(t, 1)
	with.useKerberos(keys)
	for _, request := range []string{`POST /console/login {"ticket":true}`, "GET /commands/znode?path=/", "GET /debug/config", "GET /members/1/debug/config"} {
		challengeOf := func(f *fakeServer, header string) string {
			return f.send(request, authorization(header)).Header().Get("WWW-Authenticate")
		}
		if got := challengeOf(with, ""); got != "Negotiate" {
			t.Errorf("%s without a ticket: the challenge is %q, want Negotiate", request, got)
		}
		if got := challengeOf(with, negotiate(t, keys, "ann")); !strings.HasPrefix(got, "Negotiate ") {
			t.Errorf("%s with a ticket: got %q, want the server's token", request, got)
		}
		if got := challengeOf(without, negotiate(t, keys, "ann")); got != "" {
			t.Errorf("%s without a keytab: the challenge is %q, want none", request, got)
		}
	}
}
