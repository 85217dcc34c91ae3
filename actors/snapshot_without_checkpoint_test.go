//go:build integration

package actors

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/importer"
	"troupe/persistence/snapshot"
	"troupe/wire"
)

// streamed returns a snapshot's znodes and sessions as they are stored, and its data digest.
func streamed(t *testing.T, r snapshot.Reader, err error) (nodes []byte, sessions map[int64]string, digest uint64) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	sessions = make(map[int64]string)
	err = r.ForEachEntry(func(path string, value []byte) error {
		nodes = fmt.Appendf(nodes, "%s %x\n", path, value)
		return nil
	}, func(id int64, value []byte) error {
		sessions[id] = string(value)
		return nil
	})
	digest, digestErr := importer.DataDigest(r)
	if err := errors.Join(err, digestErr); err != nil {
		t.Fatal(err)
	}
	return nodes, sessions, digest
}

func TestReadSnapshot_EqualsTheCheckpointThatItDoesNotWrite(t *testing.T) {
	t.Parallel()
	e, random := newEnsemble(t, 3), rand.New(rand.NewPCG(1, 0))
	e.startAll()
	leader := e.leader()
	s, metrics := e.servers[leader], e.roles[leader]
	for round := range 8 {
		ctx := wait.Context(t)
		c := e.dial(leader)
		for range 60 {
			path := fmt.Sprint("/", random.IntN(4)) + []string{"", "/a", "/b", "-c"}[random.IntN(4)]
			requests := []wire.Request{
				&wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL},
				&wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL, Mode: wire.ModeEphemeral},
				&wire.SetData{Path: path, Data: fmt.Append(nil, random.Int()), Version: -1},
				&wire.Delete{Path: path, Version: -1},
			}
			_, err := c.Do(ctx, requests[random.IntN(len(requests))])
			if _, answered := errors.AsType[wire.ErrorCode](err); err != nil && !answered {
				t.Fatal(err)
			}
		}
		if round%2 == 0 {
			if err := c.Close(ctx); err != nil {
				t.Fatal(err)
			}
		}
		before, _, _ := metrics.Checkpoint.Last()
		r, err := s.ReadSnapshot(time.Minute)
		nodes, sessions, digest := streamed(t, r, err)
		log, err := s.Recent(time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		if after, _, _ := metrics.Checkpoint.Last(); after != before {
			t.Fatalf("round %d: reading has moved the checkpoint from %v to %v", round, before, after)
		}
		saved, err := s.Snapshot(time.Minute)
		wantNodes, wantSessions, wantDigest := streamed(t, saved, err)
		if saved.Zxid() != r.Zxid() {
			continue // a session has expired meanwhile
		}
		if !bytes.Equal(nodes, wantNodes) || fmt.Sprint(sessions) != fmt.Sprint(wantSessions) {
			t.Errorf("round %d: got %d sessions and\n%swant %d sessions and\n%s", round, len(sessions), nodes, len(wantSessions), wantNodes)
		}
		if digest != wantDigest || log.Digest != wantDigest || log.LastZxid != saved.Zxid() {
			t.Errorf("round %d: digests %x and %x at %v, want %x at %v", round, digest, log.Digest, log.LastZxid, wantDigest, saved.Zxid())
		}
	}
}
