package subtree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// missingParent is a path whose parent never exists. Creating it makes the server validate the request's mode and ACL
// without changing anything.
const missingParent = "/zookeeper/none/none"

// probePath returns the path for a create that only tests whether the server would accept the kind and the ACL of a znode.
func probePath(path string, own *remote.Grants) string {
	if own != nil { // a path that is never valid, within the grant
		return ChildPath(path, ".")
	}
	return missingParent
}

// preflight returns an error, before anything is written, if the server would refuse a znode of the plan because of its
// size, kind or ACL, or for lack of a grant. Permissions and quotas are not checked. It also decides whether the plan
// is one request.
func (p *Plan) preflight(ctx context.Context) error {
	const maxProbes = readBatch // limits the probes, since each one adds a failed write to the server's WAL
	if p.Empty() {
		return nil
	}
	if p.conn.serverIsKeeper {
		return p.planRequests(ctx, nil)
	}
	own, err := p.conn.readGrants(ctx)
	if err != nil {
		return err
	}
	var probes []wire.Request
	var of []*planStep
	var largest *planStep
	for _, steps := range p.stepTables() {
		for s := range steps.all {
			if err := p.forbid(own.Check(s.Path, grants.Write)); err != nil {
				return fmt.Errorf("%w. Nothing was written", err)
			}
			if s.writesData() && (largest == nil || len(s.Path)+len(s.Data) > len(largest.Path)+len(largest.Data)) {
				largest = s
			}
			isAlike := func(o *planStep) bool {
				return (o.Kind == wire.TTL) == (s.Kind == wire.TTL) && slices.Equal(o.ACL, s.ACL)
			}
			if (s.kind == createNode || s.kind == setACL) && len(probes) < maxProbes && !slices.ContainsFunc(of, isAlike) {
				probes = append(probes, &wire.Multi{Ops: []wire.Request{s.createRequest(probePath(s.Path, own))}})
				of = append(of, &planStep{Node: &Node{Path: s.Path, ACL: s.ACL, Kind: s.Kind, Line: s.Line}})
			}
		}
	}
	if err := p.planRequests(ctx, largest); err != nil {
		return err
	}
	replies, err := p.conn.read(ctx, probes)
	for i, r := range replies {
		if code := r.result(); err == nil && (code == wire.InvalidACL || code == wire.Unimplemented) {
			return of[i].refusalError(withHint(code, of[i]))
		}
	}
	return err
}

func (s *planStep) refusalError(why error) error {
	return s.errorWithLine(fmt.Sprintf("the server would refuse %s: %v. Nothing was written", QuotePath(s.Path), why))
}

// errorWithLine returns an error that has the node's line, if the node is from a file.
func (n *Node) errorWithLine(text string) error {
	if n.Line > 0 {
		return &LineError{n.Line, text}
	}
	return errors.New(text)
}
