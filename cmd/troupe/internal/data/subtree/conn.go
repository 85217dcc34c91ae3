package subtree

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	// reconnectTimeout is how long an ensemble may be unavailable, for example during an election.
	reconnectTimeout = time.Minute
	// maxAttempts is how many times the same requests are sent if the connection keeps being lost.
	maxAttempts = 5
	// readBatch is the number of znodes that are read at a time.
	readBatch = 256
)

// Conn is a client connection that reconnects after the loss of its server or its session. It is not safe for
// concurrent use.
type Conn struct {
	opts client.Options
	auth []string
	conn *client.Conn

	serverIsTroupe, serverIsKeeper bool // the kind of server; both false for Apache ZooKeeper, and if it is not known
}

// Dial connects to the first of opts.Servers that answers. auth has credentials, each as scheme:credential.
func Dial(ctx context.Context, opts client.Options, auth []string) (*Conn, error) {
	c := &Conn{opts: opts, auth: auth}
	if err := c.connect(ctx); err != nil {
		return nil, err
	}
	if err := c.detectServerKind(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// connect opens a connection, and syncs it so that it sees all earlier commits. It resumes the session, which fences
// the requests of the previous connection.
func (c *Conn) connect(ctx context.Context) error {
	dial := func() (*client.Conn, error) {
		opts := c.opts
		opts.OnWrite = nil // planning probes with writes that change nothing, so Plan.Apply calls it
		return client.Dial(ctx, opts)
	}
	conn, err := dial()
	if errors.Is(err, client.ErrSessionExpired) {
		c.opts.Session, c.opts.Password = 0, nil
		conn, err = dial()
	}
	if err != nil {
		return err
	}
	if !c.serverIsKeeper { // ClickHouse Keeper cannot resume sessions
		c.opts.Session, c.opts.Password = conn.SessionID(), conn.Password()
	}
	for _, one := range c.auth {
		scheme, credential, _ := strings.Cut(one, ":")
		if err == nil {
			err = conn.AddAuth(ctx, scheme, []byte(credential))
		}
	}
	if err == nil && c.serverIsTroupe { // Troupe enables ClickHouse Keeper's operations and paths per connection
		_, err = conn.Features(ctx)
	}
	if err == nil {
		err = conn.Sync(ctx, "/")
	}
	if err != nil {
		conn.Abandon()
		return err
	}
	c.conn = conn
	return nil
}

func (c *Conn) reconnect(ctx context.Context) error {
	c.conn.Abandon()
	c.opts.LastZxidSeen = c.conn.LastZxid()
	for deadline := time.Now().Add(reconnectTimeout); ; {
		err := c.connect(ctx)
		if err == nil || errors.Is(err, client.ErrLogin) || errors.Is(err, wire.AuthFailed) || time.Now().After(deadline) {
			return err
		}
		if err := c.checkOlderData(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

func (c *Conn) checkOlderData(ctx context.Context) error {
	opts := c.opts
	for _, one := range c.auth {
		scheme, credential, _ := strings.Cut(one, ":")
		opts.Auth = append(slices.Clip(opts.Auth), wire.Auth{Scheme: scheme, Auth: []byte(credential)})
	}
	return client.CheckOlderData(ctx, opts)
}

// detectServerKind detects whether the server is Troupe, ClickHouse Keeper or Apache ZooKeeper. It sends no request that Keeper
// or ZooKeeper would treat as an error.
func (c *Conn) detectServerKind(ctx context.Context) error {
	features, err := c.conn.Features(ctx)
	if err != nil {
		return err
	}
	c.serverIsTroupe = features != 0
	if c.serverIsTroupe {
		return nil
	}
	stat, err := c.conn.Absolute().Exists(ctx, znode.APIVersionPath, false)
	c.serverIsKeeper = err == nil && stat.Czxid == 0
	if errors.Is(err, wire.NoNode) || errors.Is(err, wire.NoAuth) {
		return nil
	}
	return err
}

// Close ends the session.
func (c *Conn) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = c.conn.Close(ctx) // ignore the error: the session has no ephemerals, and expires anyway
}

// LastZxid returns the latest zxid that the connection has seen.
func (c *Conn) LastZxid() wire.Zxid { return c.conn.LastZxid() }

// DetectsContainerAndTTLNodes reports whether Walk can tell containers and TTL znodes from persistent ones. ZooKeeper's protocol does not show that.
func (c *Conn) DetectsContainerAndTTLNodes() bool { return c.serverIsTroupe }

// SupportsSettingVersions reports whether the ensemble supports Troupe's request that raises a znode's versions and sequence
// counter. It probes with a multi that changes nothing.
func (c *Conn) SupportsSettingVersions(ctx context.Context) (bool, error) {
	if c.serverIsKeeper { // Keeper closes the connection on an unknown operation
		return false, nil
	}
	code, err := c.probeWithMulti(ctx, &wire.RaiseVersions{Path: "/"})
	return code == wire.OK || code == wire.NoAuth || code == wire.NoNode, err
}

// ownACLID returns the ACL id that matches this client: "auth" if it is authenticated, and otherwise its IP address.
func (c *Conn) ownACLID(ctx context.Context) (wire.ID, error) {
	self := wire.ID{Scheme: "auth"}
	code, err := c.probeWithMulti(ctx, &wire.Create{Kind: wire.OpCreate, Path: missingParent, ACL: []wire.ACL{{Perms: wire.PermAll, ID: self}}})
	if code != wire.InvalidACL || err != nil {
		return self, err
	}
	host, _, err := net.SplitHostPort(c.conn.LocalAddr().String())
	return wire.ID{Scheme: "ip", ID: host}, err
}

// probeWithMulti sends a multi that changes nothing, and returns its result.
func (c *Conn) probeWithMulti(ctx context.Context, op wire.Request) (wire.ErrorCode, error) {
	replies, err := c.read(ctx, []wire.Request{&wire.Multi{Ops: []wire.Request{op}}})
	if err != nil {
		return wire.ConnectionLoss, err
	}
	return replies[0].result(), nil
}

type reply struct {
	body wire.Body
	code wire.ErrorCode
}

// result returns the error code from the reply to a multi that has one operation.
func (r reply) result() wire.ErrorCode {
	if m, ok := r.body.(*wire.MultiReply); ok && len(m.Results) == 1 {
		return m.Results[0].Err
	}
	return r.code
}

// needsResend reports whether a request has to be sent again on a new connection.
func needsResend(err error) bool {
	return errors.Is(err, client.ErrConnectionLost) || errors.Is(err, client.ErrNotSent) || errors.Is(err, wire.ConnectionLoss) ||
		errors.Is(err, wire.SessionExpired) || errors.Is(err, wire.SessionMoved)
}

// read pipelines idempotent requests, and sends them again after a lost connection.
func (c *Conn) read(ctx context.Context, requests []wire.Request) ([]reply, error) {
	for attempt := 1; ; attempt++ {
		replies, err := c.pipeline(ctx, requests)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case !needsResend(err) || attempt == maxAttempts:
			return replies, err
		}
		if err := c.reconnect(ctx); err != nil {
			return nil, fmt.Errorf("the connection was lost, and reconnecting to the server failed: %w", err)
		}
	}
}

func (c *Conn) pipeline(ctx context.Context, requests []wire.Request) ([]reply, error) {
	defer context.AfterFunc(ctx, c.conn.Abandon)()
	replies := make([]reply, len(requests))
	var pending sync.WaitGroup
	var failed error // only callbacks write it, and they run on one goroutine
	for i, q := range requests {
		pending.Add(1)
		err := c.conn.Go(q, func(r client.Reply) {
			defer pending.Done()
			r = r.Keep()
			body, err := r.Body()
			code, answered := errors.AsType[wire.ErrorCode](err)
			replies[i] = (reply{body, code})
			if err != nil && (!answered || needsResend(err)) && failed == nil {
				failed = err
			}
		})
		if err != nil {
			pending.Done()
			pending.Wait()
			return nil, err
		}
	}
	pending.Wait()
	return replies, failed
}

// state is a znode's current data, ACL and Stat on the server, or the error from reading them.
type state struct {
	code wire.ErrorCode // OK, NoNode or NoAuth
	data []byte
	acl  []wire.ACL
	stat wire.Stat
	// missingGrant says why the code is NoAuth, if the znode is an ancestor of the client's grants.
	missingGrant error
	children     []string // sorted; only read for Options.Prune
	// hasWantedData stands in for data while a plan is applied.
	hasWantedData bool
}

// readZnodes reads the data and ACLs of znodes.
func (c *Conn) readZnodes(ctx context.Context, paths []string) ([]state, error) {
	return c.readZnodesWithSomeACLs(ctx, paths, slices.Repeat([]bool{true}, len(paths)))
}

func (c *Conn) readZnodesWithSomeACLs(ctx context.Context, paths []string, needsACL []bool) ([]state, error) {
	requests := make([]wire.Request, 0, 2*len(paths))
	for i, path := range paths {
		if requests = append(requests, &wire.GetData{Path: path}); needsACL[i] {
			requests = append(requests, &wire.GetACL{Path: path})
		}
	}
	replies, err := c.read(ctx, requests)
	if err != nil {
		return nil, err
	}
	states := make([]state, len(paths))
	for i := range states {
		s, dataReply, aclReply := &states[i], replies[0], reply{body: new(wire.ACLReply)}
		if replies = replies[1:]; needsACL[i] {
			aclReply, replies = replies[0], replies[1:]
		}
		data, hasData := dataReply.body.(*wire.DataReply)
		acl, hasACL := aclReply.body.(*wire.ACLReply)
		if c.serverIsKeeper && needsACL[i] {
			acl, hasACL = keeperACL(aclReply)
		}
		switch {
		case !hasData:
			s.code = dataReply.code
		case !hasACL:
			s.code = aclReply.code
		default: // keep the Stat from the first of the two reads, so that a write between them is later detected as a conflict
			s.data, s.stat, s.acl = data.Data, data.Stat, acl.ACL
		}
		if s.code != wire.OK && s.code != wire.NoNode && s.code != wire.NoAuth {
			return nil, fmt.Errorf("read %s: %w", QuotePath(paths[i]), s.code)
		}
	}
	return states, c.confirmUnreadable(ctx, paths, states)
}

// retry calls an idempotent function again after a lost connection.
func (c *Conn) retry(ctx context.Context, call func() error) error {
	for attempt := 1; ; attempt++ {
		if err := call(); !needsResend(err) || attempt == maxAttempts {
			return err
		}
		if err := c.reconnect(ctx); err != nil {
			return fmt.Errorf("the connection was lost, and reconnecting to the server failed: %w", err)
		}
	}
}

// nextSequence returns the number of a znode's next sequential child, or on Keeper an upper bound of it.
func (c *Conn) nextSequence(s wire.Stat) int32 {
	if c.serverIsKeeper {
		return s.Cversion
	}
	return int32((uint32(s.Cversion) + uint32(s.NumChildren)) / 2) // cversion counts creates and deletes
}

// isSystemPath reports whether a path is one of the server's system znodes, which are never copied.
func (c *Conn) isSystemPath(path string) bool {
	if c.opts.Chroot != "" {
		path = Rebase(path, "/", c.opts.Chroot)
	}
	return IsSystemPath(path) || c.serverIsKeeper && IsWithin(path, "/keeper")
}
