package client

import (
	"context"
	"strings"

	"troupe/wire"
)

// joinChroot returns the server-side path of path under a chroot.
func joinChroot(root, path string) string {
	if path == "/" {
		return root
	}
	return root + path
}

// Absolute returns an API whose paths bypass the chroot, for the system znodes below /zookeeper. A Session does not
// re-arm watches set this way.
func (a API) Absolute() API { return API{unchrootedDoer(a)} }

type unchrootedDoer struct{ via doer }

func (a unchrootedDoer) Do(ctx context.Context, req wire.Request) (Reply, error) {
	return a.via.Do(ctx, unchrootedRequest{req})
}

// unchrootedRequest wraps a request whose paths must not be prefixed with the chroot.
type unchrootedRequest struct{ wire.Request }

// addChroot returns req with its paths under root.
func addChroot(root string, req wire.Request) wire.Request {
	if _, is := req.(unchrootedRequest); is || root == "" {
		return req
	}
	return wire.WithPaths(req, func(path string) string { return joinChroot(root, path) })
}

// stripPath removes the chroot prefix from a path that the server sent. A path outside the chroot stays unchanged; a
// watch above the chroot can report one.
func stripPath(root, path string) string {
	switch {
	case root == "":
		return path
	case path == root:
		return "/"
	case strings.HasPrefix(path, root+"/"):
		return path[len(root):]
	}
	return path
}

// stripBody removes root from the paths in a freshly decoded reply.
func stripBody(root string, op wire.OpCode, body wire.Body) wire.Body {
	if root == "" {
		return body
	}
	switch b := body.(type) {
	case *wire.PathReply:
		b.Path = stripPath(root, b.Path)
	case *wire.PathStatReply:
		b.Path = stripPath(root, b.Path)
	case *wire.NamesReply:
		if op == wire.OpGetEphemerals || op == wire.OpListRecursive {
			for i := range b.Names {
				b.Names[i] = stripPath(root, b.Names[i])
			}
		}
	case *wire.MultiReply:
		for i := range b.Results {
			b.Results[i].Body = stripBody(root, b.Results[i].Op, b.Results[i].Body)
		}
	}
	return body
}
