package subtree

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"troupe/wire"
)

const savedPlanFormat = 1

// SavedPlan is a plan that a later command can apply.
type SavedPlan struct {
	Zxid      wire.Zxid  `json:"zxid"` // see Plan.Zxid
	Overwrite bool       `json:"overwrite"`
	Origin    Origin     `json:"origin"`
	Decisions []Decision `json:"decisions"`
	// Nodes are the wanted znodes; nil if the plan was saved without its data.
	Nodes []Node `json:"-"`
}

// Origin says what a plan restores. It is zero for an import.
type Origin struct {
	Path        string    `json:"path"` // as QuotePath prints it
	RestorePath string    `json:"restore_path"`
	Zxid        wire.Zxid `json:"zxid"`
	Time        time.Time `json:"time"`
	Timeline    int       `json:"timeline,omitempty"`   // 0 if the source is a server's log
	Checkpoint  wire.Zxid `json:"checkpoint,omitempty"` // the server's checkpoint, if that was after Zxid
	ClusterID   string    `json:"cluster_id,omitempty"` // of the ensemble that the plan was made for; "" if unknown
	Unrestored  int       `json:"unrestored,omitempty"` // the number of znodes that the source lacks
}

// Save returns the plan's record, without its data.
func (p *Plan) Save(origin Origin) *SavedPlan {
	return &SavedPlan{Zxid: p.Zxid, Overwrite: p.opts.Overwrite, Origin: origin, Decisions: p.Decisions()}
}

// planFile is the JSON document of a SavedPlan.
type planFile struct {
	Format int `json:"troupe_plan"`
	// Checksum is that of the compact document without it, so that only a change of the content invalidates it.
	Checksum string `json:"sha256,omitempty"`
	*SavedPlan
	Znodes []savedNode `json:"znodes,omitempty"`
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
	quoted := strconv.Quote(string(s))
	return []byte(quoted[1 : len(quoted)-1]), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *exactString) UnmarshalText(text []byte) error {
	unquoted, err := strconv.Unquote(`"` + string(text) + `"`)
	*s = exactString(unquoted)
	return err
}

func (f planFile) checksum() (string, error) {
	f.Checksum = ""
	h := sha256.New()
	err := json.NewEncoder(h).Encode(f)
	return fmt.Sprintf("%x", h.Sum(nil)), err
}

// Encode returns the content of the plan's file.
func (s *SavedPlan) Encode() (content []byte, err error) {
	f := planFile{Format: savedPlanFormat, SavedPlan: s}
	for _, n := range s.Nodes {
		saved := savedNode{Path: exactString(n.Path), Data: n.Data, Kind: n.Kind, TTL: n.TTL,
			Version: n.Version, Aversion: n.Aversion, NextSequence: n.NextSequence, Czxid: n.Czxid, IsAboveSubtree: n.IsAboveSubtree}
		for _, a := range n.ACL {
			saved.ACL = append(saved.ACL, savedACL{exactString(a.ID.Scheme), exactString(a.ID.ID), a.Perms})
		}
		f.Znodes = append(f.Znodes, saved)
	}
	if f.Checksum, err = f.checksum(); err != nil {
		return nil, err
	}
	content, err = json.Marshal(f)
	if err == nil && len(content) >= MaxFileBytes {
		err = errors.New("the plan exceeds 1 GiB: restore smaller subtrees")
	}
	return append(content, '\n'), err
}

// ParseSavedPlan parses the result of SavedPlan.Encode.
func ParseSavedPlan(content []byte) (*SavedPlan, error) {
	const notAPlan = "it is not a complete plan that 'troupe restore --save-plan' has written"
	text, err := decode(content)
	if err != nil {
		return nil, errors.New(notAPlan)
	}
	f := planFile{SavedPlan: new(SavedPlan)}
	err = json.Unmarshal([]byte(text), &f)
	switch {
	case f.Format > savedPlanFormat:
		return nil, fmt.Errorf("it has format %d, which needs a later release of Troupe", f.Format)
	case err != nil || f.Format != savedPlanFormat:
		return nil, errors.New(notAPlan)
	}
	if sum, err := f.checksum(); err != nil || sum != f.Checksum {
		return nil, errors.New("it does not match its checksum, so it was edited or damaged: print a new plan")
	}
	for _, saved := range f.Znodes {
		n := Node{Path: string(saved.Path), Data: saved.Data, Kind: saved.Kind, TTL: saved.TTL,
			Version: saved.Version, Aversion: saved.Aversion, NextSequence: saved.NextSequence, Czxid: saved.Czxid, IsAboveSubtree: saved.IsAboveSubtree}
		for _, a := range saved.ACL {
			n.ACL = append(n.ACL, wire.ACL{Perms: a.Perms, ID: wire.ID{Scheme: string(a.Scheme), ID: string(a.ID)}})
		}
		f.Nodes = append(f.Nodes, n)
	}
	return f.SavedPlan, nil
}
