package kerberos

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"

	"troupe/actors/actortest/require"
	"troupe/actors/security/sasl"
)

func TestLogin_RefusesAnotherNameThanTheTickets(t *testing.T) {
	path, keys := keyFile(t, service)
	for what, change := range map[string]func(*initiator){
		"realm": func(c *initiator) { c.realm = "OTHER.COM" },
		"user":  func(c *initiator) { c.client.NameString = []string{"admin"} },
	} {
		client := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC())
		change(client)
		if user, err := login(client, open(t, path).NewSASLServer()); !errors.Is(err, errTicket) {
			t.Errorf("another %s: got %q, %v; want errTicket", what, user, err)
		}
	}
}

// contexts returns both sides of an established security context.
func contexts() (client, server securityContext) {
	key := types.EncryptionKey{KeyType: etypeID.AES256_CTS_HMAC_SHA1_96, KeyValue: make([]byte, 32)}
	return securityContext{key: key}, securityContext{key: key, isAcceptor: true}
}

func TestUnwrap_RefusesDamagedAndReflectedMessages(t *testing.T) {
	client, server := contexts()
	token, err := client.wrap([]byte("hello"))
	require.NoError(t, err)
	_, err = server.unwrap(token)
	require.NoError(t, err)
	own, err := server.wrap([]byte("hello"))
	require.NoError(t, err)
	headerOnly := append([]byte{5, 4, 0, 0xff}, make([]byte, 12)...)
	refused := [][]byte{own, headerOnly}
	for i := range token {
		damaged := bytes.Clone(token)
		damaged[i] ^= 2
		refused = append(refused, damaged, token[:i:i])
	}
	for _, token := range refused {
		if message, err := server.unwrap(token); !errors.Is(err, sasl.ErrMalformed) {
			t.Errorf("unwrap(%x) = %q, %v; want ErrMalformed", token, message, err)
		}
	}
}

// A side that asks for encryption must not be left to believe that it has it.
func TestLogin_RefusesASecurityLayer(t *testing.T) {
	client, server := contexts()
	for _, layers := range [][]byte{{}, {2, 0, 0, 0}, {4, 0, 0, 0}} {
		choice, err := client.wrap(layers)
		require.NoError(t, err)
		if a, err := (&acceptor{service: &Service{}, state: choiceNext, context: server}).Step(choice); err == nil {
			t.Errorf("the server accepts the choice %v: %+v", layers, a)
		}
		offer, err := server.wrap(layers)
		require.NoError(t, err)
		if _, _, err := (&initiator{state: awaitingLayerOffer, context: client}).Step(offer); err == nil {
			t.Errorf("the client accepts the offer %v", layers)
		}
	}
}

// The library panics on a ciphertext that is shorter than its checksum.
func TestLogin_RefusesATruncatedTicket(t *testing.T) {
	path, keys := keyFile(t, service)
	client := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC())
	client.ticket.EncPart.Cipher = []byte{1}
	token, _, err := client.Step(nil)
	require.NoError(t, err)
	s := open(t, path)
	if a, err := s.NewSASLServer().Step(token); err == nil {
		t.Errorf("SASL answers %+v, want an error", a)
	}
	if user, _, err := s.Negotiate(token); err == nil {
		t.Errorf("SPNEGO authenticates %q, want an error", user)
	}
}

func TestReplayCache_RemembersAnAuthenticatorWhileItIsValid(t *testing.T) {
	var cache replayCache
	at := func(minute int) time.Time { return time.Unix(int64(60*minute), 0) }
	for minute := range 60 {
		if cache.seenBefore([]byte{byte(minute)}, at(minute)) {
			t.Errorf("the new authenticator of minute %d counts as a replay", minute)
		}
		// A clock that is 5 minutes ahead makes an authenticator valid for 10.
		if first := max(minute-10, 0); !cache.seenBefore([]byte{byte(first)}, at(minute)) {
			t.Errorf("the authenticator of minute %d is accepted again in minute %d", first, minute)
		}
	}
}

// changedAPReq returns a client's first token, with a changed authenticator.
func changedAPReq(t *testing.T, c *initiator, change func(*types.Authenticator)) []byte {
	a, err := types.NewAuthenticator(c.realm, c.client)
	require.NoError(t, err)
	change(&a)
	req, err := messages.NewAPReq(c.ticket, c.key, a)
	require.NoError(t, err)
	body, err := req.Marshal()
	require.NoError(t, err)
	return addTokenHeader(body, apReq)
}

func TestLogin_AcceptsOnlyAESSessionKeys(t *testing.T) {
	path, keys := keyFile(t, service)
	client := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC())
	for kind, want := range map[int32]error{etypeID.DES3_CBC_SHA1_KD: errTicket, etypeID.AES128_CTS_HMAC_SHA1_96: nil, etypeID.AES256_CTS_HMAC_SHA384_192: nil} {
		token := changedAPReq(t, client, func(a *types.Authenticator) { a.SubKey = types.EncryptionKey{KeyType: kind, KeyValue: []byte("key")} })
		if _, _, err := open(t, path).Negotiate(token); !errors.Is(err, want) {
			t.Errorf("key type %d: error %v, want %v", kind, err, want)
		}
	}
}

// The ticket has an alias and another key version, as from Active Directory. gokrb5 verifies the server's signature.
func TestLogin_SignsWithTheTicketsKeyIfThereIsNoSubkey(t *testing.T) {
	path, keys := keyFile(t, service)
	client := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC())
	client.ticket.SName.NameString = []string{"zookeeper", "alias"}
	client.ticket.EncPart.KVNO = 9
	answer, err := open(t, path).NewSASLServer().Step(changedAPReq(t, client, func(*types.Authenticator) {}))
	require.NoError(t, err)
	var offer gssapi.WrapToken
	require.NoError(t, offer.Unmarshal(answer.Token, true))
	_, err = offer.Verify(client.key, keyusage.GSSAPI_ACCEPTOR_SEAL)
	require.NoError(t, err)
}

func TestNegotiate_AuthenticatesTheServerIfTheClientAsks(t *testing.T) {
	path, keys := keyFile(t, service)
	client := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC())
	for flags, want := range map[byte]bool{0: false, gssapi.ContextFlagMutual: true} {
		token := changedAPReq(t, client, func(a *types.Authenticator) {
			a.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: []byte{0: 16, 20: flags, 23: 0}}
		})
		offer := spnego.SPNEGOToken{Init: true,
			NegTokenInit: spnego.NegTokenInit{MechTypes: []asn1.ObjectIdentifier{gssapi.OIDKRB5.OID()}, MechTokenBytes: token}}
		offered, err := offer.Marshal()
		require.NoError(t, err)
		if _, proof, err := open(t, path).Negotiate(offered); err != nil || (proof != nil) != want {
			t.Errorf("flags %d: got %x, %v; want a proof: %t", flags, proof, err, want)
		}
	}
}

func TestLogin_RefusesAKeyThatWasReplacedInTheKeytab(t *testing.T) {
	for _, differs := range []string{"inode", "size", "mtime"} {
		path, keys := keyFile(t, service)
		mtime := time.Unix(1, 0)
		require.NoError(t, os.Chtimes(path, mtime, mtime))
		s := open(t, path)
		client := clientWithTicket(t, keys, service, etypeID.AES256_CTS_HMAC_SHA1_96, time.Now().UTC())
		keys.Entries[0].Key.KeyValue[0]++
		switch differs {
		case "inode":
			require.NoError(t, os.Rename(path, path+".old"))
		case "size":
			keys.Entries = keys.Entries[:1]
		case "mtime":
			mtime = time.Unix(2, 0)
		}
		data, err := keys.Marshal()
		require.NoError(t, errors.Join(err, os.WriteFile(path, data, 0o600), os.Chtimes(path, mtime, mtime), s.load()))
		if user, err := login(client, s.NewSASLServer()); !errors.Is(err, errTicket) {
			t.Errorf("only the %s differs: got %q, %v; want errTicket", differs, user, err)
		}
	}
}
