package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// missingParent is a path whose parent never exists. Creating it makes the server validate the request's mode and ACL
// without changing anything.
const missingParent = "/zookeeper/none/none"

// preflight returns an error, before anything is written, if the server would refuse a znode of the plan because of its
// size, kind or ACL. Permissions and quotas are not checked.
func (p *Plan) preflight(ctx context.Context) error {
	const maxProbes = readBatch // limits the probes, since each one adds a failed write to the server's WAL
	if p.conn.serverIsKeeper || p.Empty() {
		return nil
	}
	if err := p.checkSizes(ctx); err != nil {
		return err
	}
	var probes []wire.Request
	var of []*planStep
	seen := make(map[string]bool)
	for _, steps := range [][]*planStep{p.writes, p.finalACLChanges} {
		for _, s := range steps {
			if s.kind != createNode && s.kind != setACL || len(probes) == maxProbes {
				continue
			}
			if key := fmt.Sprint(s.Kind == wire.TTL, s.ACL); !seen[key] {
				seen[key] = true
				probes, of = append(probes, &wire.Multi{Ops: []wire.Request{s.createRequest(missingParent)}}), append(of, s)
			}
		}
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

// checkSizes marks the steps whose data are too large for a multi. It returns an error if some data are too large even
// for a plain setData.
func (p *Plan) checkSizes(ctx context.Context) error {
	limit, err := p.conn.maxRequest(ctx)
	if err != nil {
		return err
	}
	var largest *planStep
	for _, s := range p.writes {
		s.oversized = s.writesData() && len(s.Data) > multiMargin && s.size()+multiMargin > cmp.Or(limit, defaultMaxRequest)
		if s.writesData() && (largest == nil || len(s.Path)+len(s.Data) > len(largest.Path)+len(largest.Data)) {
			largest = s
		}
	}
	if largest == nil {
		return nil
	}
	size := len(largest.Path) + len(largest.Data)
	if limit > 0 && size+setDataOverhead > limit {
		return largest.refusalError(fmt.Errorf("the znode's %d bytes exceed the server's jute.maxbuffer of %d", len(largest.Data), limit))
	}
	if limit == 0 && largest.oversized { // a server closes the connection after a request that is too large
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
