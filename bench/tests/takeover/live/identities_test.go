//go:build integration

package live

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/security/sasl"
	"troupe/bench/servers/lan"
	"troupe/wire"
	"troupe/wire/client"
)

// identity is how a client authenticates. Each field is a user's name, or "".
type identity struct{ certificate, sasl, digest string }

// creatorACL gives all permissions to every identity with which the creator has authenticated.
var creatorACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}

// application is the identity of the clients that write and hold locks. It uses TLS if it can.
func (s *site) application() identity {
	if s.ClientTLS {
		return identity{certificate: "app"}
	}
	return identity{digest: "app"}
}

// identities returns the kinds of clients that the ensemble admits.
func (s *site) identities() (all []identity) {
	var base identity
	if !s.PlaintextPort {
		base.certificate = "other"
	}
	all = append(all, base, identity{certificate: base.certificate, digest: "app"})
	if s.ClientSASL {
		all = append(all, identity{certificate: base.certificate, sasl: "app"})
	}
	if s.ClientTLS {
		all = append(all, identity{certificate: "app"}, identity{certificate: "app", digest: "other"})
	}
	return all
}

func (s *site) options(id identity, servers []*server) client.Options {
	o := client.Options{Servers: addresses(servers, clientPort), SessionTimeout: longSession, ConnectTimeout: 20 * time.Second}
	if id.certificate != "" {
		o.Servers = addresses(servers, securePort)
		own, err := tls.LoadX509KeyPair(s.file(id.certificate+".pem"), s.file(id.certificate+".pem"))
		require.NoError(s.T, err)
		roots := x509.NewCertPool()
		roots.AddCert(s.ca.Certificate)
		o.TLS = func(host string) *tls.Config {
			return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots, ServerName: host}
		}
	}
	if id.sasl != "" {
		o.Login = func(string) (client.Login, error) {
			return sasl.NewDigestClient(id.sasl, sasl.Password(id.sasl+"-secret")), nil
		}
	}
	if id.digest != "" {
		o.Auth = []wire.Auth{{Scheme: "digest", Auth: []byte(id.digest + ":secret")}}
	}
	return o
}

// use runs a function in a session of its own, again and again until it returns nil.
func (s *site) use(what string, id identity, servers []*server, do func(context.Context, *client.Conn) error) {
	s.Helper()
	s.await(what, func() error {
		ctx, cancel := context.WithTimeout(s.Context(), waitTimeout)
		defer cancel()
		c, err := client.Dial(ctx, s.options(id, servers))
		if err != nil {
			return err
		}
		return errors.Join(do(ctx, c), c.Close(ctx))
	})
}

// protectedZnodes are the znodes on which the identities are tried, and who creates each with which ACL.
func (s *site) protectedZnodes() map[string]protectedZnode {
	all := map[string]protectedZnode{}
	for i, id := range s.identities() {
		if id != (identity{}) {
			all[fmt.Sprint("/creator", i)] = protectedZnode{id, creatorACL}
		}
	}
	for name, ip := range map[string]string{"/ip-of-clients": lan.IP(0), "/ip-of-a-new-server": s.new[0].ip()} {
		all[name] = protectedZnode{s.application(), []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: ip}}}}
	}
	if s.Version == "3.5.10" && s.ClientTLS { // with Netty, that release gives clients no ip identity, as the manual says
		delete(all, "/ip-of-clients")
	}
	all["/read-only"] = protectedZnode{s.application(), []wire.ACL{{Perms: wire.PermRead, ID: wire.ID{Scheme: "world", ID: "anyone"}}}}
	return all
}

type protectedZnode struct {
	creator identity
	acl     []wire.ACL
}

func (s *site) createProtectedZnodes() {
	for path, z := range s.protectedZnodes() {
		s.use("a client creates "+path, z.creator, s.old, func(ctx context.Context, c *client.Conn) error {
			return create(ctx, c.API, path, z.acl, wire.ModePersistent)
		})
	}
}

// create creates a znode, unless it exists.
func create(ctx context.Context, c client.API, path string, acl []wire.ACL, mode wire.CreateMode) error {
	_, err := c.Create(ctx, path, nil, acl, mode)
	if errors.Is(err, wire.NodeExists) {
		return nil
	}
	return err
}

// answers returns what servers answer to each identity's requests.
func (s *site) answers(servers ...*server) map[string]string {
	all := make(map[string]string)
	for _, id := range s.identities() {
		s.use(fmt.Sprintf("%+v gets its answers", id), id, servers, func(ctx context.Context, c *client.Conn) (failed error) {
			note := func(request string, answer any, err error) {
				if err != nil && !errors.Is(err, wire.NoAuth) && !errors.Is(err, wire.InvalidACL) {
					failed = err
				}
				all[fmt.Sprintf("%+v: %s", id, request)] = fmt.Sprint(answer, errors.Is(err, wire.NoAuth), errors.Is(err, wire.InvalidACL))
			}
			note("sync", nil, c.Sync(ctx, "/"))
			for path := range s.protectedZnodes() {
				_, _, err := c.Get(ctx, path, false)
				note("get "+path, nil, err)
				_, err = c.Set(ctx, path, nil, -1)
				note("set "+path, nil, err)
			}
			var entries []string
			own, err := c.Create(ctx, "/own", nil, creatorACL, wire.ModeEphemeralSequential)
			if err == nil {
				var acl []wire.ACL
				acl, _, err = c.GetACL(ctx, own)
				for _, a := range acl {
					entries = append(entries, fmt.Sprint(a))
				}
			}
			slices.Sort(entries)
			note("the ACL of a new znode", entries, err)
			return failed
		})
	}
	return all
}

// wantAnswers fails unless servers answer each identity as the old ensemble did before the migration.
func (s *site) wantAnswers(when string, before map[string]string, servers ...*server) {
	s.Helper()
	now := s.answers(servers...)
	for _, request := range slices.Sorted(maps.Keys(before)) {
		if now[request] != before[request] {
			s.Errorf("%s, %s: the result, NoAuth and InvalidACL are %s, but were %s", when, request, now[request], before[request])
		}
	}
}
