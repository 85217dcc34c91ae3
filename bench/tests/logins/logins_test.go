//go:build integration

package logins_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestDigest_JavaClientBehavesAsOnZooKeeper: the Java client gets the same results from Troupe as from Apache
// ZooKeeper, with correct and with wrong passwords.
func TestDigest_JavaClientBehavesAsOnZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts Java")
	}
	t.Parallel()
	file := write(t, "jaas.conf", jaas)
	properties := append([]string{"-Djava.security.auth.login.config=" + file, "-Dzookeeper.superUser=super"}, provider...)
	answers := map[servers.Kind]string{}
	for _, kind := range kinds() {
		s := start(t, kind, properties...)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		c, err := client.Dial(ctx, options(t, s, file, "Bob"))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Abandon()
		if _, err := c.Create(ctx, "/bobs", nil, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "bob"}}}, wire.ModePersistent); err != nil {
			t.Fatalf("%s: creating a znode with a SASL ACL: %v", kind, err)
		}
		answers[kind] = java(t, properties, s.Addr, "Bob", "Ann", "Super", "Wrong", "Unknown")
	}
	wantSameResults(t, "logins by DIGEST-MD5", answers)
	if a := answers[servers.Troupe]; !strings.Contains(a, "Bob: SaslAuthenticated [ip:127.0.0.1, sasl:bob] owns sasl:bob, reads /bobs\n") ||
		!strings.Contains(a, "Ann: SaslAuthenticated [ip:127.0.0.1, sasl:ann] owns sasl:ann, NOAUTH\n") || !strings.Contains(a, "Wrong: AuthFailed") {
		t.Errorf("want Ann accepted and Wrong refused, Troupe's client got:\n%s", a)
	}
}

// works is the result that the function outcome returns for a client that the server accepts.
const works = "works"

// outcome returns a client's identity, or the error of its authentication or first request.
func outcome(t *testing.T, o client.Options, auth string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c, err := client.Dial(ctx, o)
	if err == nil {
		defer c.Abandon()
		if auth != "" {
			err = c.AddAuth(ctx, "digest", []byte(auth))
		}
	}
	if err == nil {
		_, err = c.Exists(ctx, "/", false)
	}
	var code wire.ErrorCode
	switch {
	case err == nil:
		return works
	case errors.As(err, &code):
		return code.Error()
	}
	return err.Error()
}

// TestNoDigest_RejectsDigestACLs: if the digest scheme is disabled, ACLs that use it are rejected.
func TestNoDigest_RejectsDigestACLs(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts servers")
	}
	t.Parallel()
	for _, kind := range kinds() {
		s := start(t, kind, "-Dzookeeper.DigestAuthenticationProvider.enabled=false")
		c, err := client.Dial(t.Context(), options(t, s, "", ""))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Abandon()
		acl := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "bob:hash"}}}
		if _, err := c.Create(t.Context(), "/a", nil, acl, wire.ModePersistent); !errors.Is(err, wire.InvalidACL) {
			t.Errorf("%s: create = %v, want InvalidACL", kind, err)
		}
	}
}

// TestAuthSettings_AdmitSameClientsAsZooKeeper: each setting admits the same clients as in Apache ZooKeeper 3.9.6.
func TestAuthSettings_AdmitSameClientsAsZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts servers")
	}
	t.Parallel()
	file := write(t, "jaas.conf", jaas)
	const failed, required = "AuthFailed", "Session closed: SASL authentication required"
	for _, c := range []struct {
		properties                []string
		nothing, digest, bob, bad string
	}{
		{nil, works, works, works, failed},
		{[]string{"DigestAuthenticationProvider.enabled=false"}, works, failed, works, failed},
		{[]string{"sessionRequireClientSASLAuth=true"}, required, required, works, required},
		{[]string{"enforce.auth.enabled=true", "enforce.auth.schemes=sasl"}, required, required, works, required},
		{[]string{"enforce.auth.enabled=true", "enforce.auth.schemes=digest"}, required, works, required, failed},
		{[]string{"enforce.auth.enabled=true", "enforce.auth.schemes=digest,sasl"}, required, works, works, required},
	} {
		properties := append([]string{"-Djava.security.auth.login.config=" + file}, provider...)
		for _, p := range c.properties {
			properties = append(properties, "-Dzookeeper."+p)
		}
		t.Run(cmp.Or(strings.Join(c.properties, ","), "defaults"), func(t *testing.T) {
			t.Parallel()
			s := start(t, servers.Troupe, properties...)
			for _, who := range []struct{ name, want, section, auth string }{
				{"no login", c.nothing, "", ""}, {"digest", c.digest, "", "u:p"}, {"bob", c.bob, "Bob", ""}, {"a wrong password", c.bad, "Wrong", ""},
			} {
				if got := outcome(t, options(t, s, file, who.section), who.auth); got != who.want {
					t.Errorf("%s: %s, not %s", who.name, got, who.want)
				}
			}
		})
	}
}

// TestAuthFailures_DoNotDelayOtherClients: while many clients guess passwords, another one does not wait.
func TestAuthFailures_DoNotDelayOtherClients(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts servers")
	}
	t.Parallel()
	file := write(t, "jaas.conf", jaas)
	s := start(t, servers.Troupe, "-Djava.security.auth.login.config="+file, "-Dzookeeper.maxClientCnxns=0",
		"-Dzookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=")
	for end := time.Now().Add(time.Minute); loginsBesideGuesses(t, s, file) < 2; { // repeat, since on a busy machine a single login may outlast all the guesses
		if time.Now().After(end) {
			t.Fatal("another client could not authenticate twice while wrong passwords were delayed")
		}
	}
}

// loginsBesideGuesses has many clients send a wrong password at once, and counts how often another client logs in until
// they are all answered.
func loginsBesideGuesses(t *testing.T, s *servers.Server, file string) (others int) {
	const guessers = 200
	done := make(chan time.Duration, guessers)
	for i := range guessers {
		o, super := options(t, s, file, "Wrong"), options(t, s, file, "")
		go func() {
			begun := time.Now()
			if i%2 == 0 {
				if got := outcome(t, super, "super:guess"); got != works {
					t.Errorf("with a wrong superuser password, got %s; want the client accepted as an ordinary user", got)
				}
			} else if c, err := client.Dial(t.Context(), o); !errors.Is(err, client.ErrLogin) {
				t.Errorf("Dial with a wrong password = %v, %v; want ErrLogin", c, err)
			}
			done <- time.Since(begun)
		}()
	}
	for left := guessers; left > 0; {
		select {
		case took := <-done:
			left--
			if took < time.Second {
				t.Errorf("a wrong password was answered after %v, want a delay of at least 1s", took)
			}
		default:
			if got := outcome(t, options(t, s, file, "Bob"), ""); got != works {
				t.Fatalf("outcome = %q, want %q", got, works)
			}
			others++
		}
	}
	return others
}

func TestDigest_KazooAuthenticates(t *testing.T) {
	if testing.Short() {
		t.Skip("starts Python")
	}
	t.Parallel()
	if out, err := exec.Command("python3", "-c", "import kazoo, puresasl").CombinedOutput(); err != nil {
		servertest.RequireDependency(t, fmt.Errorf("python3 needs the packages kazoo and pure-sasl: %w\n%s", err, out))
	}
	s := start(t, servers.Troupe, "-Djava.security.auth.login.config="+write(t, "jaas.conf", jaas))
	out, err := exec.Command("python3", "testdata/login.py", s.Addr, "bob:bobsecret", "super:adminsecret", "bob:wrong").Output()
	if want := "bob owns bob\nsuper owns super\nbob failed\n"; err != nil || string(out) != want {
		t.Errorf("%v\n%s\nnot\n%s", err, out, want)
	}
}
