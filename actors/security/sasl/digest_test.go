package sasl

import (
	"errors"
	"strings"
	"testing"

	"troupe/wire/digestmd5"
)

// recorded has the tokens with which clients authenticated to Apache ZooKeeper 3.9.6 as bob with the password
// bobsecret, and the server's responses.
var recorded = []struct{ client, nonce, token, proof string }{
	{"Java", "aDwtcJ7NLed3pFAAda7vSRHzQUvlxo+o6ogaazJ8",
		`charset=utf-8,username="bob",realm="zk-sasl-md5",nonce="aDwtcJ7NLed3pFAAda7vSRHzQUvlxo+o6ogaazJ8",nc=00000001,` +
			`cnonce="YFVeSxoNQgLFgeQPRpx81ssngXA2oad+KgUxxBov",digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,` +
			`response=a1ce861a71c8c3acfde29d979b41b766,qop=auth,authzid="bob"`,
		"rspauth=4ed2f817a39332cd2549788b044c4abb"},
	{"kazoo", "OaSszskyX+v2gKjbpfxECmiSXyij1uPKjxpTOG5O",
		`qop=auth,realm="zk-sasl-md5",username="bob",nonce="OaSszskyX+v2gKjbpfxECmiSXyij1uPKjxpTOG5O",` +
			`cnonce="22960973888385905",nc=00000001,digest-uri="zookeeper/zk-sasl-md5",response=dd056c33a9765699520a05c3221be077`,
		"rspauth=b1a5e8616baf69602e0bb18f1d253964"},
}

func bob(user string) (Password, bool) { return "bobsecret", user == "bob" }

func TestDigest_AcceptsTokensRecordedFromZooKeeper(t *testing.T) {
	for _, r := range recorded {
		s := &digestServer{passwords: onePassword(bob), nonce: r.nonce}
		a, err := s.Step([]byte(r.token))
		if err != nil || !a.Done || a.User != "bob" || string(a.Token) != r.proof {
			t.Errorf("%s: %+v %v, want %s", r.client, a, err, r.proof)
		}
		for _, c := range []struct {
			old, new string
			want     error
		}{
			{`username="bob"`, `username="eve"`, ErrUnknownUser},
			{`username="bob"`, `username=""`, ErrMalformed},
			{`cnonce="`, `other="`, ErrMalformed},
			{`nc=00000001`, `nc=00000002`, ErrMalformed},
			{`nonce="` + r.nonce, `nonce="another`, ErrMalformed},
			{`realm="zk`, `realm="not`, ErrMalformed},
			{`cnonce="`, `cnonce="1`, ErrWrongPassword},
			{`qop=auth`, `qop=auth-int`, ErrMalformed},
			{`"zookeeper/zk-sasl-md5"`, `"zookeeper/other"`, ErrMalformed},
			{`zk-sasl-md5",nonce`, `zk-sasl-md5,nonce`, ErrMalformed},
		} {
			token := strings.Replace(r.token, c.old, c.new, 1)
			s := &digestServer{passwords: onePassword(bob), nonce: r.nonce}
			if a, err := s.Step([]byte(token)); token != r.token && (!errors.Is(err, c.want) || a.Done || a.Token != nil) {
				t.Errorf("%s with %s: %+v %v, not %v", r.client, c.new, a, err, c.want)
			}
		}
	}
}

// login runs a SASL exchange between a client and a server. It returns the authenticated user, and the errors of both
// sides.
func login(c Client, s Server) (user string, clientErr, serverErr error) {
	var token []byte
	for range 10 {
		next, done, err := c.Step(token)
		if err != nil || done {
			return user, err, nil
		}
		a, err := s.Step(next)
		if err != nil {
			return "", nil, err
		}
		token, user = a.Token, a.User
	}
	return user, errors.New("the login does not end"), nil
}

func TestDigest_AuthenticatesOnlyWithCorrectPassword(t *testing.T) {
	for _, c := range []struct {
		user, password, typed string
		want                  error
	}{
		{"bob", "b", "b", nil},
		{"bob", "b", "c", ErrWrongPassword},
		{"bob", "b", "", ErrWrongPassword},
		{`b"o\b, x=y`, `a "b" c\d=#e;{}`, `a "b" c\d=#e;{}`, nil},
		{"jürgen", "pässword", "pässword", nil},
		{"Ελένη", "κωδικός", "κωδικός", nil},
		{"jürgen", "pässword", "passworx", ErrWrongPassword},
	} {
		users := func(user string) (Password, bool) { return Password(c.password), user == c.user }
		user, clientErr, serverErr := login(NewDigestClient(c.user, Password(c.typed)), NewDigestServer(users))
		if clientErr != nil || !errors.Is(serverErr, c.want) || c.want == nil && user != c.user {
			t.Errorf("user %s sends %s for the password %s: authenticated as %q, client error %v, server error %v; want server error %v",
				c.user, c.typed, c.password, user, clientErr, serverErr, c.want)
		}
	}
}

// TestDigest_AcceptsUTF8Hashes: a client may hash characters beyond ASCII in UTF-8, as kazoo does.
func TestDigest_AcceptsUTF8Hashes(t *testing.T) {
	d := digestmd5.Directives{"username": "jürgen", "nonce": "n", "cnonce": "c", "nc": "00000001", "realm": digestmd5.Realm, "digest-uri": digestmd5.URI}
	response := d.Response(d.Secret("jürgen", "pässword"), "AUTHENTICATE:")
	s := &digestServer{nonce: "n", passwords: func(string) []Password { return []Password{"pässword"} }}
	a, err := s.Step([]byte(`username="jürgen",nonce="n",cnonce="c",nc=00000001,realm="zk-sasl-md5",digest-uri="zookeeper/zk-sasl-md5",response=` + response))
	if err != nil || a.User != "jürgen" {
		t.Errorf("result = %+v (%v), want user jürgen", a, err)
	}
}

// TestDigest_ClientRejectsServerThatLacksThePassword: the client refuses a server that does not know the password.
func TestDigest_ClientRejectsServerThatLacksThePassword(t *testing.T) {
	c := NewDigestClient("bob", "b")
	if _, _, err := c.Step(nil); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Step([]byte(`realm="zk-sasl-md5",nonce="x"`)); err != nil {
		t.Fatal(err)
	}
	if _, done, err := c.Step([]byte("rspauth=00000000000000000000000000000000")); err == nil || done {
		t.Errorf("wrong server proof: done = %t, error %v; want an error", done, err)
	}
}

func TestDigest_RefusesAResponseBeforeTheChallenge(t *testing.T) {
	if a, err := NewDigestServer(bob).Step([]byte(recorded[0].token)); !errors.Is(err, ErrMalformed) {
		t.Errorf("got %+v, %v; want ErrMalformed", a, err)
	}
}

func TestDigest_ReportsTheUseOfAnOldPassword(t *testing.T) {
	for want, passwords := range map[bool][]Password{false: {"bobsecret", "old"}, true: {"new", "bobsecret"}} {
		s := &digestServer{nonce: recorded[0].nonce, passwords: func(string) []Password { return passwords }}
		if a, err := s.Step([]byte(recorded[0].token)); !a.Done || a.UsedOldPassword != want {
			t.Errorf("got %+v, %v; want success with UsedOldPassword = %t", a, err, want)
		}
	}
}

func FuzzDigest(f *testing.F) {
	for _, r := range recorded {
		f.Add([]byte(r.token))
	}
	f.Fuzz(func(t *testing.T, token []byte) {
		s := &digestServer{passwords: onePassword(bob), nonce: "drawn anew"}
		if a, err := s.Step(token); err == nil {
			t.Errorf("the invalid token %q was accepted: %+v", token, a)
		}
	})
}
