package follower

import (
	"errors"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// fakeIncoming counts the calls of its methods.
type fakeIncoming struct {
	put, finished, aborted int
	err                    error // the error that PutChunk returns
	quarantineErr          error // the error that KeepReplacedData returns
}

func (i *fakeIncoming) PutChunk([]byte) error { i.put++; return i.err }
func (i *fakeIncoming) KeepReplacedData(peermsg.CopyContent) (string, error) {
	return "", i.quarantineErr
}
func (i *fakeIncoming) SetHistory(peermsg.EpochHistory) {}
func (i *fakeIncoming) SetRuns(peermsg.StandaloneRuns)  {}
func (i *fakeIncoming) Finish() error                   { i.finished++; return nil }
func (i *fakeIncoming) Abort() error                    { i.aborted++; return nil }

// TestStore_DiscardsSnapshotThatCompletesAfterTheFollowerStops: a snapshot whose last chunk arrives after the role has
// ended is deleted. By then the server may have acknowledged transactions that the snapshot lacks.
func TestStore_DiscardsSnapshotThatCompletesAfterTheFollowerStops(t *testing.T) {
	for name, err := range map[string]error{"complete": nil, "the disk is full": errors.New("full")} {
		in := &fakeIncoming{err: err}
		f := &Follower{o: Options{ReceiveSnapshot: func(wire.Zxid, uint64, *peermsg.Recovery) (IncomingSnapshot, error) { return in, nil }}}
		f.receiving = &snapshotReceipt{chunks: make(chan *peermsg.SnapshotChunk, 2)}
		r := f.receiving
		r.chunks <- &peermsg.SnapshotChunk{}
		r.chunks <- &peermsg.SnapshotChunk{Last: true}
		f.abortTransfer()
		f.storeSnapshot(r, func(*snapshotStored) {})
		if in.put == 0 || in.finished != 0 || in.aborted != 1 {
			t.Errorf("%s: got %+v; want a partly written snapshot that is aborted once", name, in)
		}
	}
}

func TestStore_KeepsDoubtfulDataIfQuarantineFails(t *testing.T) {
	in := &fakeIncoming{quarantineErr: errors.New("ten directories")}
	f := &Follower{o: Options{ReceiveSnapshot: func(wire.Zxid, uint64, *peermsg.Recovery) (IncomingSnapshot, error) { return in, nil }}}
	r := &snapshotReceipt{replaced: peermsg.CopyContent{Cause: peermsg.CopyUnproven}, complete: true, chunks: make(chan *peermsg.SnapshotChunk, 1)}
	r.chunks <- &peermsg.SnapshotChunk{Last: true}
	close(r.chunks)
	var last snapshotStored
	f.storeSnapshot(r, func(s *snapshotStored) { last = *s })
	if last.err == nil || last.finish != nil {
		t.Errorf("got %+v, want an error", last)
	}
}
