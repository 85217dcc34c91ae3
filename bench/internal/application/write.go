package application

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"troupe/wire"
)

// write is a request of the command that changes znodes.
type write struct {
	request wire.Request
	digest  [sha256.Size]byte // of the request without its xid, so a retry has the same
}

// parts returns the operations of a multi, or else the request itself.
func (w write) parts() []wire.Request {
	if multi, is := w.request.(*wire.Multi); is {
		return multi.Ops
	}
	return []wire.Request{w.request}
}

// paths returns the znodes of the write, or the first ones of a large multi. The reply may be nil.
func (w write) paths(reply wire.Body) (paths []string) {
	const maxPaths = 100
	parts := w.parts()
	for _, part := range parts[:min(len(parts), maxPaths)] {
		paths = append(paths, wire.CreatedPath(wire.PathOf(part), reply))
	}
	return paths
}

// touches reports whether the write names a subtree's root, or a znode below it.
func (w write) touches(root string) bool {
	for _, part := range w.parts() {
		if strings.HasPrefix(wire.PathOf(part)+"/", root+"/") {
			return true
		}
	}
	return false
}

// isApplied reports whether a reply without an error code means success. A failed multi has its errors in the body.
func isApplied(reply wire.Body) bool {
	if multi, is := reply.(*wire.MultiReply); is {
		for _, result := range multi.Results {
			if result.Op == wire.OpError || result.Err != wire.OK {
				return false
			}
		}
	}
	return true
}

// kindOf names the operation, and tells the modes of create apart, since each needs another way to retry.
func kindOf(request wire.Request) string {
	create, is := request.(*wire.Create)
	if !is {
		return request.Op().String()
	}
	kind := "create"
	if create.Mode.Ephemeral() {
		kind += " ephemeral"
	}
	if create.Mode.Sequential() {
		kind += " sequential"
	}
	return kind
}

// describe returns a write in one line, such as `create sequential /jobs/job-0000000007 "resize"`. The reply may be nil.
func describe(request wire.Request, reply wire.Body) string {
	const maxParts = 4
	text := fmt.Sprintf("%s %.200s", kindOf(request), wire.CreatedPath(wire.PathOf(request), reply))
	switch r := request.(type) {
	case *wire.Create:
		return fmt.Sprintf("%s %.40q", text, r.Data)
	case *wire.SetData:
		return fmt.Sprintf("%s %.40q", text, r.Data)
	case *wire.Multi:
		var parts []string
		for _, part := range r.Ops[:min(len(r.Ops), maxParts)] {
			parts = append(parts, describe(part, nil))
		}
		if len(r.Ops) > maxParts {
			parts = append(parts, "...")
		}
		return "multi {" + strings.Join(parts, "; ") + "}"
	}
	return text
}
