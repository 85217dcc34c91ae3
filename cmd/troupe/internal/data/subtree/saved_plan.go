package subtree

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"strconv"
	"time"

	"troupe/actors/sys/stablefmt"
	"troupe/wire"
)

const savedPlanFormat = 1

// SavedPlan is a plan that a later command can apply.
type SavedPlan struct {
	Zxid      wire.Zxid `json:"zxid"` // see Plan.Zxid
	Overwrite bool      `json:"overwrite"`
	Prune     bool      `json:"prune,omitempty"`
	Origin    Origin    `json:"origin"`
	// Nodes are the wanted znodes; nil if the plan was saved without its data.
	Nodes []Node `json:"-"`

	decisions iter.Seq[*Decision] // depth first
	spool     *spool
}

// Origin says what a plan restores. It is zero for an import.
type Origin struct {
	Path        string    `json:"path"` // as QuotePath prints it
	RestorePath string    `json:"restore_path"`
	Zxid        wire.Zxid `json:"zxid"`
	Time        time.Time `json:"time"`
	Timeline    int       `json:"timeline,omitempty"`   // 0 if the source is a server's log
	Checkpoint  wire.Zxid `json:"checkpoint,omitempty"` // unused, but part of the checksum of plans that release 0.14.0 has saved
	ClusterID   string    `json:"cluster_id,omitempty"` // of the ensemble that the plan was made for; "" if unknown
	Unrestored  int       `json:"unrestored,omitempty"` // the number of znodes that the source lacks
	Undo        string    `json:"undo,omitempty"`       // the zxids of the change that the plan undoes
}

// Save returns the plan's record, without its data.
func (p *Plan) Save(origin Origin) *SavedPlan {
	return &SavedPlan{Zxid: p.Zxid, Overwrite: p.opts.Overwrite, Prune: p.opts.Prune, Origin: origin, decisions: p.decisions(), spool: p.spool}
}

type savedNode struct {
	Path           exactString   `json:"path"`
	Data           []byte        `json:"base64"`
	ACL            []savedACL    `json:"acl"`
	Kind           wire.NodeKind `json:"kind,omitempty"`
	TTL            int64         `json:"ttl_ms,omitempty"`
	Version        int32         `json:"version,omitempty"`
	Aversion       int32         `json:"aversion,omitempty"`
	NextSequence   int32         `json:"sequence,omitempty"`
	Czxid          wire.Zxid     `json:"czxid,omitempty"`
	IsAboveSubtree bool          `json:"ancestor,omitempty"`
	Reversal       *Reversal     `json:"undo,omitempty"`
}

type savedACL struct {
	Scheme exactString `json:"scheme"`
	ID     exactString `json:"id"`
	Perms  wire.Perm   `json:"perms"`
}

// exactString survives JSON even if it is not valid UTF-8.
type exactString string

// MarshalText implements encoding.TextMarshaler.
func (s exactString) MarshalText() ([]byte, error) {
	quoted := stablefmt.Sprintf("%q", string(s))
	return []byte(quoted[1 : len(quoted)-1]), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *exactString) UnmarshalText(text []byte) error {
	unquoted, err := strconv.Unquote(`"` + string(text) + `"`)
	*s = exactString(unquoted)
	return err
}

// Write writes the plan's file: a JSON object that ends with the checksum of its compact form without that field, so that
// only a change of the content invalidates it.
func (s *SavedPlan) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	sum, err := s.writeFields(out)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, `,"sha256":%q}`+"\n", sum)
	return out.Flush()
}

// writeFields writes the object without its checksum and its closing brace, an element at a time.
func (s *SavedPlan) writeFields(w io.Writer) (checksum string, err error) {
	h, size := sha256.New(), 0
	write := func(prefix string, value any, without string) {
		b, failed := json.Marshal(value)
		b = append([]byte(prefix), bytes.TrimSuffix(b, []byte(without))...)
		h.Write(b)
		n, unwritten := w.Write(b)
		size, err = size+n, cmp.Or(err, failed, unwritten)
	}
	write("", struct {
		Format int `json:"troupe_plan"`
		*SavedPlan
		Decisions [0]Decision `json:"decisions"`
	}{Format: savedPlanFormat, SavedPlan: s}, "]}")
	prefix := ""
	for d := range s.decisions {
		write(prefix, d, "")
		prefix = ","
	}
	prefix = `],"znodes":[`
	for _, n := range s.Nodes {
		saved := savedNode{Path: exactString(n.Path), Data: n.Data, Kind: n.Kind, TTL: n.TTL,
			Version: n.Version, Aversion: n.Aversion, NextSequence: n.NextSequence, Czxid: n.Czxid, IsAboveSubtree: n.IsAboveSubtree,
			Reversal: n.Reversal}
		for _, a := range n.ACL {
			saved.ACL = append(saved.ACL, savedACL{exactString(a.ID.Scheme), exactString(a.ID.ID), a.Perms})
		}
		write(prefix, saved, "")
		prefix = ","
	}
	_, unwritten := io.WriteString(w, "]")
	h.Write([]byte("]}\n"))
	const checksumRoom = 100
	if int64(size+checksumRoom) > maxFileBytes {
		return "", errors.New("the plan exceeds 1 GiB: restore smaller subtrees")
	}
	return fmt.Sprintf("%x", h.Sum(nil)), cmp.Or(err, unwritten, s.spool.err)
}

// ParseSavedPlan reads what SavedPlan.Write has written.
func ParseSavedPlan(file io.Reader) (*SavedPlan, error) {
	decisions := &table[Decision, *Decision]{spool: new(spool)}
	s := &SavedPlan{decisions: decisions.all, spool: decisions.spool}
	var format int
	var checksum string
	fields := map[string]any{"troupe_plan": &format, "sha256": &checksum, "zxid": &s.Zxid, "overwrite": &s.Overwrite, "prune": &s.Prune,
		"origin": &s.Origin}
	d := json.NewDecoder(textReader(file))
	err := decodeMembers(d, '{', func() error {
		name, err := d.Token()
		switch {
		case err != nil:
			return err
		case name == "decisions":
			return decodeMembers(d, '[', func() error {
				var one Decision
				err := d.Decode(&one)
				decisions.add(&one)
				return err
			})
		case name == "znodes":
			return decodeMembers(d, '[', func() error { return s.decodeNode(d) })
		}
		return d.Decode(cmp.Or[any](fields[fmt.Sprint(name)], new(json.RawMessage)))
	})
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return nil, err
	}
	switch _, end := d.Token(); {
	case format > savedPlanFormat:
		return nil, fmt.Errorf("it has format %d, which needs a later release of Troupe", format)
	case err != nil || end != io.EOF || format != savedPlanFormat:
		return nil, errors.New("it is not a complete plan that 'troupe restore --save-plan' has written")
	}
	sum, err := s.writeFields(io.Discard)
	if err == nil && sum != checksum {
		err = errors.New("it does not match its checksum, so it was edited or damaged: print a new plan")
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// decodeMembers reads a JSON object or array, and calls decode for each of its members.
func decodeMembers(d *json.Decoder, opening json.Delim, decode func() error) error {
	if token, err := d.Token(); token != opening {
		return cmp.Or(err, fmt.Errorf("want %v", opening))
	}
	for d.More() {
		if err := decode(); err != nil {
			return err
		}
	}
	_, err := d.Token()
	return err
}

func (s *SavedPlan) decodeNode(d *json.Decoder) error {
	var saved savedNode
	if err := d.Decode(&saved); err != nil {
		return err
	}
	n := Node{Path: string(saved.Path), Data: saved.Data, Kind: saved.Kind, TTL: saved.TTL,
		Version: saved.Version, Aversion: saved.Aversion, NextSequence: saved.NextSequence, Czxid: saved.Czxid, IsAboveSubtree: saved.IsAboveSubtree,
		Reversal: saved.Reversal}
	for _, a := range saved.ACL {
		n.ACL = append(n.ACL, wire.ACL{Perms: a.Perms, ID: wire.ID{Scheme: string(a.Scheme), ID: string(a.ID)}})
	}
	s.Nodes = append(s.Nodes, n)
	return nil
}
