package subtree

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

const (
	// defaultMaxRequest is the default of jute.maxbuffer.
	defaultMaxRequest = 1<<20 - 1
	// minMaxRequest is a size that any server accepts under which a client can work at all.
	minMaxRequest = 512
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

// planRequests decides whether the plan is one request, and otherwise how large its requests may be. It returns an error if
// the data of the largest step, which may be nil, are too large even for a plain setData.
func (p *Plan) planRequests(ctx context.Context, largest *planStep) error {
	limit, err := p.conn.readRequestLimit(ctx)
	if err != nil {
		return err
	}
	if err := p.planOneRequest(ctx, limit); err != nil || p.fitsOneRequest || p.conn.serverIsKeeper {
		return err
	}
	if p.maxRequest, err = limit.lowerBound(ctx); err != nil || largest == nil {
		return err
	}
	fits, err := limit.accepts(ctx, setDataOverhead+len(p.conn.opts.Chroot)+len(largest.Path)+len(largest.Data))
	switch {
	case fits || err != nil:
		return err
	case limit.isPublished:
		return largest.refusalError(fmt.Errorf("the znode's %d bytes exceed the server's jute.maxbuffer of %d", len(largest.Data), limit.accepted))
	}
	return largest.refusalError(fmt.Errorf("the znode's %d bytes exceed the server's jute.maxbuffer", len(largest.Data)))
}

// requestLimit is what is known about a server's jute.maxbuffer. Troupe publishes it. ZooKeeper only closes the connection
// after a request that is too large, so it is probed with reads.
type requestLimit struct {
	conn        *Conn
	accepted    int // the largest size that is known to be accepted
	isPublished bool
}

func (c *Conn) readRequestLimit(ctx context.Context) (*requestLimit, error) {
	if c.serverIsKeeper { // it has no limit, but a larger request would delay its other clients
		return &requestLimit{accepted: defaultMaxRequest, isPublished: true}, nil
	}
	var text []byte
	if c.serverIsTroupe {
		err := c.retry(ctx, func() (err error) {
			text, _, err = c.conn.Absolute().Get(ctx, znode.MaxRequestSizePath, false)
			return err
		})
		if err != nil && !errors.Is(err, wire.NoNode) && !errors.Is(err, wire.NoAuth) {
			return nil, err
		}
	}
	if size, err := strconv.Atoi(string(text)); err == nil && size > 0 {
		return &requestLimit{accepted: size, isPublished: true}, nil
	}
	return &requestLimit{conn: c, accepted: minMaxRequest}, nil
}

// accepts reports whether the server accepts a request of a size.
func (l *requestLimit) accepts(ctx context.Context, size int) (bool, error) {
	if size <= l.accepted || l.isPublished {
		return size <= l.accepted, nil
	}
	const existsOverhead = wire.RequestHeaderSize + 4 + 1
	probe := &wire.Exists{Path: "/" + strings.Repeat("x", max(size-existsOverhead-len(l.conn.opts.Chroot)-1, 1))}
	for range 2 { // one connection may be lost for another reason
		_, err := l.conn.pipeline(ctx, []wire.Request{probe})
		switch {
		case ctx.Err() != nil:
			return false, context.Cause(ctx)
		case err == nil:
			l.accepted = size
			return true, nil
		case !needsResend(err):
			return false, err
		}
		if err := l.conn.reconnect(ctx); err != nil {
			return false, fmt.Errorf("the connection was lost, and reconnecting to the server failed: %w", err)
		}
	}
	return false, nil
}

// lowerBound returns a size that the server accepts. That is its limit if it publishes one, or has the default.
func (l *requestLimit) lowerBound(ctx context.Context) (int, error) {
	for size := defaultMaxRequest; !l.isPublished && size > l.accepted; size /= 2 {
		if _, err := l.accepts(ctx, size); err != nil {
			return 0, err
		}
	}
	return l.accepted, nil
}
