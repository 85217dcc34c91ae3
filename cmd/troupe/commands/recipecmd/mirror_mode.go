package recipecmd

import (
	"context"
	"crypto/tls"
	"errors"
	"path"
	"time"

	"troupe/cmd/troupe/cmdutil/acltext"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// isPublic reports whether every user of this machine could read the mirrored znodes. It tries that without credentials,
// because an open ACL proves nothing where the servers require authentication. Any failure means no.
func (m *mirrorCommand) isPublic(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	anonymous := m.target
	anonymous.Login, anonymous.Auth, anonymous.FallbackDelay = nil, nil, client.RecommendedFallbackDelay
	if m.target.TLS != nil {
		anonymous.TLS = func(host string) *tls.Config {
			config := m.target.TLS(host).Clone()
			config.Certificates, config.GetClientCertificate = nil, nil
			return config
		}
	}
	conn, err := client.Dial(ctx, anonymous)
	if err != nil {
		return false
	}
	defer conn.Close(ctx) // the session holds nothing, and may as well expire
	if conn.Sync(ctx, m.path) != nil {
		return false
	}
	// The list of a missing path is empty, and later instances inherit the ACL of its nearest ancestor.
	znode := m.path
	names, _, err := conn.Children(ctx, znode, false)
	for errors.Is(err, wire.NoNode) && m.instances && znode != "/" {
		znode = path.Dir(znode)
		_, _, err = conn.GetACL(ctx, znode)
	}
	batch := []*treewalk.Entry[struct{}]{{Path: znode}}
	if m.instances {
		for _, name := range names {
			batch = append(batch, batch[0].AddChild(name))
		}
	}
	public := err == nil
	err = treewalk.Pipeline(ctx, conn, batch, func(e *treewalk.Entry[struct{}]) []wire.Request { return []wire.Request{&wire.GetACL{Path: e.Path}} },
		func(e *treewalk.Entry[struct{}], reply client.Reply) {
			body, err := reply.Body()
			acl, ok := body.(*wire.ACLReply)
			hasLeft := errors.Is(err, wire.NoNode) && e != batch[0]
			public = public && (hasLeft || ok && acltext.PermsOfAnybody(acl.ACL)&wire.PermRead != 0)
		})
	return public && err == nil
}
