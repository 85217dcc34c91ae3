package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/wire"
)

// missingParent is a path whose parent never exists. Creating it makes the server validate the request's mode and ACL
// without changing anything.
const missingParent = "/zookeeper/none/none"

// preflight returns an error, before anything is written, if the server would refuse a znode of the plan because of its
// size, kind or ACL, or for lack of a grant. Permissions and quotas are not checked.
func (p *Plan) preflight(ctx context.Context) error {
	const maxProbes = readBatch // limits the probes, since each one adds a failed write to the server's WAL
	if p.conn.serverIsKeeper || p.Empty() {
		return nil
	}
	own, err := p.conn.readGrants(ctx)
	if err != nil {
		return err
	}
	var probes []wire.Request
	var of []*planStep
	var largest *planStep
	for _, steps := range []*table[planStep, *planStep]{&p.writes, &p.finalACLChanges} {
		for s := range steps.all {
			if err := own.Check(s.Path, grants.Write); err != nil {
				return fmt.Errorf("%w. Nothing was written", err)
			}
			probePath := missingParent
			if own != nil { // a path that is never valid, within the grant
				probePath = ChildPath(s.Path, ".")
			}
			if s.writesData() && (largest == nil || len(s.Path)+len(s.Data) > len(largest.Path)+len(largest.Data)) {
				largest = s
			}
			isAlike := func(o *planStep) bool {
				return (o.Kind == wire.TTL) == (s.Kind == wire.TTL) && slices.Equal(o.ACL, s.ACL)
			}
			if (s.kind == createNode || s.kind == setACL) && len(probes) < maxProbes && !slices.ContainsFunc(of, isAlike) {
				probes = append(probes, &wire.Multi{Ops: []wire.Request{s.createRequest(probePath)}})
				of = append(of, &planStep{Node: &Node{Path: s.Path, ACL: s.ACL, Kind: s.Kind, Line: s.Line}})
			}
		}
	}
	if err := p.checkSize(ctx, largest); err != nil {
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

const (
	// defaultMaxRequest is the default of jute.maxbuffer.
	defaultMaxRequest = 1<<20 - 1
	// setDataOverhead is the size of a setData request without its path and data.
	setDataOverhead = 20
	// multiMargin is the space reserved in a multi request for what accompanies a create: a temporary ACL, and the
	// create of a parent container.
	multiMargin = 4 << 10
)

// isOversized reports whether the data of a step are too large for a multi.
func (p *Plan) isOversized(s *planStep) bool {
	return p.maxRequest > 0 && s.writesData() && len(s.Data) > multiMargin && s.size()+multiMargin > p.maxRequest
}

// checkSize sets maxRequest. It returns an error if the data of the largest step, which may be nil, are too large even for
// a plain setData.
func (p *Plan) checkSize(ctx context.Context, largest *planStep) error {
	limit, err := p.conn.maxRequest(ctx)
	if err != nil || largest == nil {
		return err
	}
	p.maxRequest = cmp.Or(limit, defaultMaxRequest)
	size := len(largest.Path) + len(largest.Data)
	if limit > 0 && size+setDataOverhead > limit {
		return largest.refusalError(fmt.Errorf("the znode's %d bytes exceed the server's jute.maxbuffer of %d", len(largest.Data), limit))
	}
	if limit == 0 && p.isOversized(largest) { // a server closes the connection after a request that is too large
		probe := &wire.SetData{Path: missingParent, Data: make([]byte, size-len(missingParent))}
		if _, err = p.conn.read(ctx, []wire.Request{probe}); needsResend(err) {
			return largest.refusalError(fmt.Errorf("the znode's %d bytes exceed the server's jute.maxbuffer", len(largest.Data)))
		}
	}
	return err
}

func (s *planStep) refusalError(why error) error {
	text := fmt.Sprintf("the server would refuse %s: %v. Nothing was written", QuotePath(s.Path), why)
	if s.Line > 0 {
		return &LineError{s.Line, text}
	}
	return errors.New(text)
}

// maxRequest returns the size of the largest request that the server accepts, or 0 if the server does not publish it.
func (c *Conn) maxRequest(ctx context.Context) (int, error) {
	if !c.serverIsTroupe || c.opts.Chroot != "" {
		return 0, nil
	}
	states, err := c.readZnodes(ctx, []string{znode.MaxRequestSizePath})
	if err != nil {
		return 0, err
	}
	size, _ := strconv.Atoi(string(states[0].data)) // 0 if the znode is missing
	return size, nil
}
