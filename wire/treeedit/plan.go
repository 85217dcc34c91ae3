package treeedit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

const (
	// batchSize is the number of outstanding requests, and of deletes in one multi. A stop waits for one batch.
	batchSize = 100
	// maxListed limits Totals.Listed.
	maxListed = 100
	// znodeOverhead estimates the memory that a plan needs for a znode besides its path.
	znodeOverhead = 80
)

// ErrTooLarge reports that a plan would exceed Edit.MaxPlanBytes. Nothing has been changed.
var ErrTooLarge = errors.New("the subtree is too large")

// ErrChanged reports that somebody has written to the subtree since its survey. It ends an edit with the scope Unchanged. With
// the scope Everything too, it follows a new ACL that has missed znodes which were created meanwhile.
var ErrChanged = errors.New("the subtree has changed")

// Scope says what an edit does about other clients' writes after its survey.
type Scope string

// The scopes.
const (
	// Surveyed changes the paths that the survey has found, in whatever state they are by then.
	Surveyed Scope = ""
	// Unchanged changes a znode only if it is still as the survey has found it. A new ACL ignores changes of the data.
	Unchanged Scope = "unchanged"
	// Everything is like Surveyed, but a deletion goes on with the znodes that were created meanwhile.
	Everything Scope = "everything"
)

// Reason says why a znode stays as it is.
type Reason string

// The reasons.
const (
	Unreadable Reason = "unreadable" // the znode or its children cannot be read, so its descendants are unknown
	Denied     Reason = "denied"     // an ACL does not allow the change
	NotEmpty   Reason = "not_empty"  // a descendant stays, or was created meanwhile
)

// Kept is a znode that stays as it is.
type Kept struct {
	Path   string `json:"path"`
	Reason Reason `json:"reason"`
}

// Totals account for the znodes of a subtree. Invariant: once the survey is complete, Found is the sum of Pending, Changed,
// Already, Vanished, Unknown and all counts in Kept.
type Totals struct {
	Found     int            `json:"found"`
	Ephemeral int            `json:"ephemeral"` // of those that the plan changes
	Pending   int            `json:"pending"`
	Changed   int            `json:"changed"`
	Already   int            `json:"already,omitempty"` // have the new ACL, and are left alone
	Vanished  int            `json:"vanished"`          // deleted by somebody else meanwhile
	Unknown   int            `json:"unknown"`           // the connection was lost before their replies
	Kept      map[Reason]int `json:"kept"`
	// Listed has the first kept znodes, without those that only stay for a kept descendant.
	Listed []Kept `json:"listed,omitempty"`
}

// Edit describes a change to a subtree.
type Edit struct {
	Root  string
	ACL   []wire.ACL // for every znode; nil deletes them
	Scope Scope
	// CanCheckStat reports whether the ensemble allows checkStat and setACL in a multi. Without them, the scope Unchanged
	// compares only a znode's version.
	CanCheckStat bool
	// MayDeleteRoot is what the ACL of the root's parent allows, which a client cannot always read.
	MayDeleteRoot bool
	// Permits reports whether the connection has a permission on a znode, whose ACL is as getACL has returned it.
	Permits func(path string, acl []wire.ACL, perm wire.Perm) (bool, error)
	// Excludes reports whether a descendant is left out, with its own descendants, as if it did not exist.
	Excludes      func(path string) bool
	MaxPlanBytes  int
	MaxBatchBytes int
	// OnProgress is called before each batch, while no request is outstanding. Its error ends the work.
	OnProgress func(Totals) error
	// OnReplacedACL, if not nil, is called by the survey for each znode that is to get the new ACL, with its present one.
	OnReplacedACL func(path string, acl []wire.ACL)
}

// Plan has the znodes that an edit changes.
type Plan struct {
	Totals   Totals
	RootStat wire.Stat

	edit    Edit
	conn    *client.Conn
	znodes  []*znode // parents first
	bytes   int
	pending []*znode // parents first

	hasGrown  bool // a change has met a child that the survey had not found
	wasDenied bool // the server has denied a change that the survey had expected it to allow
}

type znode struct {
	path                string
	parent              *znode
	kept                Reason // "" if the znode is to be changed
	czxid, mzxid, pzxid wire.Zxid
	version, aversion   int32
	childrenCreated     int32 // see countCreated
	ephemeral           bool
	hasACL              bool // it has the new ACL already
	readable            bool // not set with the scope Surveyed
	allowsChildDeletes  bool
}

// reading is what a survey keeps of a znode for the time of one batch.
type reading struct {
	*znode
	acl   []wire.ACL
	stat  wire.Stat
	names []string
	err   error
}

// Survey walks the subtree, and changes nothing. It returns a plan even with an error, for the totals so far.
func (e Edit) Survey(ctx context.Context, conn *client.Conn) (*Plan, error) {
	p := &Plan{edit: e, conn: conn, Totals: Totals{Kept: map[Reason]int{}}}
	root := &znode{path: e.Root, parent: &znode{allowsChildDeletes: e.MayDeleteRoot}}
	for pending := []*znode{root}; len(pending) > 0; {
		size := min(batchSize, len(pending))
		children, err := p.expand(ctx, pending[:size])
		if err != nil {
			return p, err
		}
		pending = append(pending[size:], children...)
	}
	p.decide()
	return p, nil
}

// Fingerprint identifies the znodes that the plan changes, and their state. Two surveys have the same fingerprint only if no such
// znode was created, deleted or given an ACL between them. For a deletion, its data and its children must be untouched too.
func (p *Plan) Fingerprint() string {
	hash := sha256.New()
	for _, z := range p.pending {
		fmt.Fprintf(hash, "%q %d %d", z.path, z.czxid, z.aversion)
		if p.deletes() {
			fmt.Fprintf(hash, " %d %d", z.mzxid, z.pzxid)
		}
	}
	return hex.EncodeToString(hash.Sum(nil))
}

func (p *Plan) deletes() bool { return p.edit.ACL == nil }

func (p *Plan) expand(ctx context.Context, batch []*znode) (children []*znode, err error) {
	if err := p.edit.OnProgress(p.Totals); err != nil {
		return nil, err
	}
	entries := make([]*treewalk.Entry[reading], len(batch))
	for i, z := range batch {
		entries[i] = &treewalk.Entry[reading]{Path: z.path, Value: reading{znode: z}}
	}
	for _, requests := range []func(*treewalk.Entry[reading]) []wire.Request{aclRequest, listRequest} {
		if err := treewalk.Pipeline(ctx, p.conn, entries, requests, p.onReply); err != nil {
			return nil, err
		}
	}
	for _, e := range entries {
		if err := p.add(e.Value); err != nil {
			return nil, err
		}
		slices.Sort(e.Value.names)
		for _, name := range e.Value.names {
			if path := strings.TrimSuffix(e.Path, "/") + "/" + name; !p.edit.Excludes(path) {
				children = append(children, &znode{path: path, parent: e.Value.znode})
			}
		}
	}
	return children, nil
}

func aclRequest(e *treewalk.Entry[reading]) []wire.Request {
	return []wire.Request{&wire.GetACL{Path: e.Path}}
}

func listRequest(e *treewalk.Entry[reading]) []wire.Request {
	if e.Value.stat.NumChildren == 0 {
		return nil
	}
	return []wire.Request{&wire.GetChildren{Path: e.Path, WithStat: true}}
}

func (p *Plan) onReply(e *treewalk.Entry[reading], reply client.Reply) {
	body, err := reply.Body()
	e.Value.err = err
	switch body := body.(type) {
	case *wire.ACLReply:
		e.Value.acl = body.ACL
		e.Value.stat = body.Stat
	case *wire.NamesStatReply:
		for _, name := range body.Names {
			p.bytes += znodeOverhead + len(e.Path) + len(name)
		}
		if p.bytes > p.edit.MaxPlanBytes {
			e.Value.err = ErrTooLarge
			return
		}
		e.Value.names = body.Names
	}
}

// add takes a znode into the plan.
func (p *Plan) add(r reading) error {
	isRoot := r.path == p.edit.Root
	switch {
	case r.err == nil:
		if err := p.checkPermissions(r); err != nil {
			return err
		}
	case isRoot:
		return r.err
	case errors.Is(r.err, wire.NoNode): // deleted meanwhile
		return nil
	case errors.Is(r.err, wire.NoAuth), errors.Is(r.err, wire.BadArguments): // the latter for a name that only ClickHouse may use
		r.kept = Unreadable
	default:
		return r.err
	}
	if isRoot {
		p.RootStat = r.stat
	}
	r.hasACL = r.err == nil && !p.deletes() && hasSameEntries(r.acl, p.edit.ACL)
	if r.kept == "" && !r.hasACL && !p.deletes() && p.edit.OnReplacedACL != nil {
		p.edit.OnReplacedACL(r.path, r.acl)
	}
	r.czxid = r.stat.Czxid
	r.mzxid = r.stat.Mzxid
	r.pzxid = r.stat.Pzxid
	r.version = r.stat.Version
	r.aversion = r.stat.Aversion
	r.childrenCreated = countCreated(r.stat)
	r.ephemeral = r.stat.EphemeralOwner != 0
	p.znodes = append(p.znodes, r.znode)
	p.Totals.Found++
	return nil
}

// countCreated returns a number that grows with each child that is created, and ignores deletions. Cversion counts both.
func countCreated(stat wire.Stat) int32 { return stat.Cversion + stat.NumChildren }

// hasSameEntries ignores the order of two ACLs, which has no effect.
func hasSameEntries(a, b []wire.ACL) bool {
	lacksSome := func(acl, of []wire.ACL) bool {
		return slices.ContainsFunc(of, func(entry wire.ACL) bool { return !slices.Contains(acl, entry) })
	}
	return !lacksSome(a, b) && !lacksSome(b, a)
}

// checkPermissions follows ZooKeeper: a deletion needs a permission on the parent, and a new ACL one on the znode itself.
func (p *Plan) checkPermissions(r reading) (err error) {
	allowed := r.parent.allowsChildDeletes
	switch {
	case !p.deletes():
		allowed, err = p.edit.Permits(r.path, r.acl, wire.PermAdmin)
	case len(r.names) > 0:
		r.allowsChildDeletes, err = p.edit.Permits(r.path, r.acl, wire.PermDelete)
	}
	if !allowed {
		r.kept = Denied
	}
	if err != nil || !allowed || p.edit.Scope == Surveyed {
		return err
	}
	// The admin permission was enough for getACL, but checkStat needs the read permission. Everything spares the same znodes as
	// Unchanged, so that one preview holds for both.
	r.readable, err = p.edit.Permits(r.path, r.acl, wire.PermRead)
	if !r.readable && p.deletes() {
		r.kept = Unreadable
	}
	return err
}

// decide divides the znodes into those to change and those to keep.
func (p *Plan) decide() {
	if p.deletes() {
		for _, z := range slices.Backward(p.znodes) {
			if z.kept != "" && z.parent.kept == "" {
				z.parent.kept = NotEmpty
			}
		}
	}
	for _, z := range p.znodes {
		switch {
		case z.hasACL:
			p.Totals.Already++
		case z.kept == "":
			p.pending = append(p.pending, z)
			if z.ephemeral {
				p.Totals.Ephemeral++
			}
		case z.kept == NotEmpty:
			p.Totals.Kept[NotEmpty]++
		default:
			p.keep(z.path, z.kept)
		}
	}
	p.Totals.Pending = len(p.pending)
	p.znodes = nil
}

func (p *Plan) keep(path string, reason Reason) {
	p.Totals.Kept[reason]++
	if len(p.Totals.Listed) < maxListed {
		p.Totals.Listed = append(p.Totals.Listed, Kept{Path: path, Reason: reason})
	}
}
