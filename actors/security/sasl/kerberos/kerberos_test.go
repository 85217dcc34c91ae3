package kerberos

import (
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"

	"troupe/actors/security/sasl"
	"troupe/actors/sys/background"
)

const (
	realm   = "EXAMPLE.COM"
	service = "zookeeper/localhost"
)

// keyFile writes a keytab with a key of each kind for some principals.
func keyFile(t *testing.T, principals ...string) (string, *keytab.Keytab) {
	t.Helper()
	keys := keytab.New()
	for _, p := range principals {
		for _, kind := range []int32{etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA256_128, etypeID.RC4_HMAC} {
			// AES keys are slow to derive from a password, so the entry gets its key afterwards.
			if err := keys.AddEntry(p, realm, "", time.Now(), 1, etypeID.RC4_HMAC); err != nil {
				t.Fatal(err)
			}
			etype, err := crypto.GetEtype(kind)
			if err != nil {
				t.Fatal(err)
			}
			key := sha256.Sum256([]byte(p))
			keys.Entries[len(keys.Entries)-1].Key = types.EncryptionKey{KeyType: kind, KeyValue: key[:etype.GetKeyByteSize()]}
		}
	}
	data, err := keys.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "server.keytab")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path, keys
}

// clientWithTicket returns a client with a ticket that was issued at a given time.
func clientWithTicket(t *testing.T, keys *keytab.Keytab, to string, kind int32, at time.Time) *initiator {
	t.Helper()
	client := types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, "alice")
	ticket, key, err := messages.NewTicket(client, realm, types.NewPrincipalName(nametype.KRB_NT_SRV_INST, to), realm,
		types.NewKrbFlags(), keys, kind, 1, at, at, at.Add(time.Hour), at.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	return &initiator{ticket: ticket, key: key, client: client, realm: realm}
}

func login(c sasl.Client, s sasl.Server) (user string, err error) {
	var token []byte
	for {
		next, done, err := c.Step(token)
		if err != nil || done {
			return user, err
		}
		a, err := s.Step(next)
		if err != nil {
			return "", err
		}
		token, user = a.Token, a.User
	}
}

func open(t *testing.T, path string) *Service {
	t.Helper()
	s, err := Open(path, service+"@"+realm, sasl.Names{Realm: realm, RemoveRealm: true})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestLogin_AcceptsOnlyValidTickets(t *testing.T) {
	path, keys := keyFile(t, service, "other/localhost")
	_, wrong := keyFile(t, service+"x")
	wrong.Entries[0].Principal = keys.Entries[0].Principal
	s := open(t, path)
	now := time.Now().UTC()
	const aes, sha2 = etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA256_128
	for _, c := range []struct {
		name   string
		client *initiator
		want   string // part of the expected error; "" if authentication succeeds
	}{
		{"AES and SHA-1", clientWithTicket(t, keys, service, aes, now), ""},
		{"AES and SHA-2", clientWithTicket(t, keys, service, sha2, now), ""},
		{"RC4", clientWithTicket(t, keys, service, etypeID.RC4_HMAC, now), "RC4"},
		{"another service of the keytab", clientWithTicket(t, keys, "other/localhost", aes, now), "principal is zookeeper/localhost"},
		{"another key", clientWithTicket(t, wrong, service, aes, now), "bad ticket"},
		{"an old ticket", clientWithTicket(t, keys, service, aes, now.Add(-2*time.Hour)), "expired"},
		{"a ticket of the future", clientWithTicket(t, keys, service, aes, now.Add(time.Hour)), "not yet valid"},
	} {
		user, err := login(c.client, s.NewSASLServer())
		if c.want == "" && (err != nil || user != "alice") || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %q %v, not %s", c.name, user, err, c.want)
		}
	}
}

// TestLogin_RejectsReplayedToken: a token that was sent before is refused.
func TestLogin_RejectsReplayedToken(t *testing.T) {
	path, keys := keyFile(t, service)
	s := open(t, path)
	token, _, err := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC()).Step(nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.NewSASLServer().Step(token); err != nil {
		t.Fatal(err)
	}
	if a, err := s.NewSASLServer().Step(token); !errors.Is(err, errTicket) {
		t.Errorf("replayed token: Step = %+v, %v; want errTicket", a, err)
	}
}

// TestLogin_ReloadsChangedKeytab: a new keytab is used without a restart.
func TestLogin_ReloadsChangedKeytab(t *testing.T) {
	path, _ := keyFile(t, service)
	s := open(t, path)
	newer, keys := keyFile(t, service, "x/y")
	for i := range keys.Entries {
		keys.Entries[i].Key.KeyValue[0]++
	}
	data, err := keys.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.WriteFile(newer, data, 0o600), os.Chtimes(newer, time.Time{}, time.Now().Add(time.Minute)), os.Rename(newer, path)); err != nil {
		t.Fatal(err)
	}
	if user, err := login(clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC()),
		s.NewSASLServer()); err != nil || user != "alice" {
		t.Errorf("user = %q (%v), want alice", user, err)
	}
}

// TestSelfTest_ReportsUnusableKeys: the self-test reports a keytab whose keys no client could authenticate with.
func TestSelfTest_ReportsUnusableKeys(t *testing.T) {
	path, keys := keyFile(t, service)
	if err := open(t, path).SelfTest(); err != nil {
		t.Error(err)
	}
	keys.Entries = keys.Entries[2:]
	data, err := keys.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := open(t, path).SelfTest(); err == nil || !strings.Contains(err.Error(), "only RC4") {
		t.Error(err)
	}
}

func TestOpen_RejectsUnusableKeytab(t *testing.T) {
	path, _ := keyFile(t, "other/localhost")
	if _, err := Open(path, service+"@"+realm, sasl.Names{}); err == nil || !strings.Contains(err.Error(), "only for other/localhost@EXAMPLE.COM") {
		t.Error(err)
	}
	if err := os.WriteFile(path, []byte("not a keytab"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path, service+"@"+realm, sasl.Names{}); err == nil {
		t.Error("Open accepted a file that is not a keytab")
	}
}

func FuzzAcceptor(f *testing.F) {
	f.Add([]byte{}, []byte{})
	f.Add(addTokenHeader([]byte("x"), apReq), []byte{5, 4, 0, 0xff, 0, 12, 0, 0})
	s := &Service{principal: service + "@" + realm, refresher: background.NewTask(func() {})}
	s.keys.Store(keytab.New())
	f.Fuzz(func(t *testing.T, first, second []byte) {
		for _, state := range []int{ticketNext, awaitingEmptyToken, choiceNext} {
			a := &acceptor{service: s, state: state,
				context: securityContext{isAcceptor: true, key: types.EncryptionKey{KeyType: 18, KeyValue: make([]byte, 32)}}}
			for _, token := range [][]byte{first, second} {
				if answer, err := a.Step(token); err == nil && answer.Done {
					t.Fatalf("the invalid tokens %x and %x were accepted", first, second)
				}
			}
		}
	})
}

// TestLogin_SupportsMutualAuthentication covers clients that request mutual authentication, as the C and Python clients
// do.
func TestLogin_SupportsMutualAuthentication(t *testing.T) {
	path, keys := keyFile(t, service)
	client := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC())
	token, _, err := client.Step(nil)
	if err != nil {
		t.Fatal(err)
	}
	body, err := stripTokenHeader(token, apReq)
	if err != nil {
		t.Fatal(err)
	}
	var req messages.APReq
	if err := req.Unmarshal(body); err != nil {
		t.Fatal(err)
	}
	types.SetFlag(&req.APOptions, mutualOption)
	body, err = req.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	server := open(t, path).NewSASLServer()
	proof, err := server.Step(addTokenHeader(body, apReq))
	if err != nil {
		t.Fatal(err)
	}
	body, err = stripTokenHeader(proof.Token, apRep)
	if err != nil {
		t.Fatal(err)
	}
	var rep messages.APRep
	var part messages.EncAPRepPart
	if err := rep.Unmarshal(body); err != nil {
		t.Fatal(err)
	}
	plain, err := crypto.DecryptEncPart(rep.EncPart, client.key, keyusage.AP_REP_ENCPART)
	if err != nil {
		t.Fatal(err)
	}
	if err := part.Unmarshal(plain); err != nil || time.Since(part.CTime) > time.Minute || part.SequenceNumber == 0 {
		t.Errorf("AP-REP = %+v (%v), want a current time and a sequence number", part, err)
	}
	offer, err := server.Step(nil)
	if err != nil {
		t.Fatal(err)
	}
	choice, _, err := client.Step(offer.Token)
	if err != nil {
		t.Fatal(err)
	}
	if a, err := server.Step(choice); err != nil || a.User != "alice" {
		t.Errorf("result = %+v (%v), want user alice", a, err)
	}
}

// TestNegotiate_AcceptsEachTicketOnce: a ticket for the ZooKeeper service or for HTTP/host authenticates an HTTP
// client, once and at one port only.
func TestNegotiate_AcceptsEachTicketOnce(t *testing.T) {
	path, keys := keyFile(t, service, "HTTP/localhost", "other/localhost")
	s := open(t, path)
	const aes = etypeID.AES256_CTS_HMAC_SHA1_96
	ticket := func(to string) []byte {
		token, _, err := clientWithTicket(t, keys, to, aes, time.Now().UTC()).Step(nil)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	offer := spnego.SPNEGOToken{Init: true,
		NegTokenInit: spnego.NegTokenInit{MechTypes: []asn1.ObjectIdentifier{gssapi.OIDKRB5.OID()}, MechTokenBytes: ticket("HTTP/localhost")}}
	offered, err := offer.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	overheard := ticket(service)
	if _, err := s.NewSASLServer().Step(overheard); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name  string
		token []byte
		want  string // part of the expected error; "" if authentication succeeds
	}{
		{"a bare ticket", ticket(service), ""}, {"an offer", offered, ""}, {"the same offer", offered, "a replay"},
		{"overheard at the clients' port", overheard, "a replay"},
		{"another service of the keytab", ticket("other/localhost"), "principal is zookeeper/localhost"},
		{"nothing", nil, "no Kerberos ticket"}, {"NTLM", []byte("NTLMSSP\x00"), "no Kerberos ticket"},
	} {
		user, _, err := s.Negotiate(c.token)
		if c.want == "" && (err != nil || user != "alice") || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %q %v, not %s", c.name, user, err, c.want)
		}
	}
	if _, err := s.NewSASLServer().Step(ticket("HTTP/localhost")); err == nil {
		t.Error("SASL on the client port accepted a ticket for the HTTP service")
	}
}
