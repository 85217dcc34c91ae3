package peermsg

import (
	"fmt"

	"troupe/wire"
	"troupe/wire/internal/pack"
	"troupe/wire/schema"
)

// Packer encodes peer messages and Hellos. Only one goroutine may use it.
type Packer struct {
	w       *pack.Writer
	records *schema.Packer // encodes the WAL records inside a message
	scratch []byte         // reusable buffer for encoding those records
}

// NewPacker returns a Packer.
func NewPacker() *Packer { return &Packer{w: pack.NewWriter()} }

// coder visits the fields of a message, and either encodes or decodes them, so that each message lists its fields only
// once.
type coder struct {
	p *Packer      // the encoder; nil when decoding
	u *pack.Reader // the decoder; used if there is no encoder
}

func number[T ~uint8 | ~uint32 | ~uint64](c *coder, v *T) {
	if c.p != nil {
		c.p.w.Uint(uint64(*v))
		return
	}
	*v = T(c.u.Uint(uint64(^T(0))))
}

func signed[T ~int32 | ~int64](c *coder, v *T) {
	if c.p != nil {
		c.p.w.Int(int64(*v))
		return
	}
	if n := c.u.Int64(); int64(T(n)) == n {
		*v = T(n)
	} else {
		c.fail(fmt.Errorf("the value %d is out of range for its field", n))
	}
}

func (c *coder) fail(err error) {
	if c.u != nil {
		c.u.Fail(err)
	}
}

func (c *coder) bool(v *bool) {
	var n uint8
	if *v {
		n = 1
	}
	number(c, &n)
	*v = n != 0
}

func (c *coder) server(v *wire.ServerID) {
	n := packServerID(*v)
	number(c, &n)
	*v = unpackServerID(n)
}

func (c *coder) text(v *string) {
	if c.p != nil {
		c.p.w.String(*v)
		return
	}
	*v = c.u.String()
}

func (c *coder) bytes(v *[]byte) {
	if c.p != nil {
		c.p.w.Bytes(*v)
		return
	}
	*v = c.u.Bytes()
}

// list encodes or decodes a slice whose elements take at least min bytes each.
func list[T any, S ~[]T](c *coder, v *S, min int, each func(*T)) {
	if c.p != nil {
		c.p.w.Array(len(*v))
	} else if n := c.u.Array(min); n > 0 {
		*v = make(S, n)
	}
	for i := range *v {
		each(&(*v)[i])
	}
}

func (c *coder) logPosition(v *LogPosition) {
	number(c, &v.CurrentEpoch)
	number(c, &v.LastZxid)
	c.bool(&v.LostLog)
	c.bool(&v.LogIntact)
}

// entries encodes or decodes the log entries of a Propose message, which are its last field.
func (c *coder) entries(v *[]schema.Entry) {
	if c.p != nil {
		for i := range *v {
			number(c, &(*v)[i].Zxid)
			c.p.w.Bytes((*v)[i].Data)
		}
		return
	}
	for c.u.Err() == nil && c.u.Remaining() > 0 {
		*v = append(*v, schema.Entry{Zxid: wire.Zxid(c.u.Uint64()), Data: c.u.BytesView()})
	}
}

// record encodes or decodes a WAL record that is embedded in a message.
func (c *coder) record(v *schema.Record) {
	if c.p != nil {
		if c.p.records == nil {
			c.p.records = schema.NewPacker()
		}
		c.p.scratch = c.p.records.PackRecord(c.p.scratch[:0], v)
		c.p.w.Bytes(c.p.scratch)
		return
	}
	b := c.u.BytesView()
	if c.u.Err() != nil {
		return
	}
	r, err := schema.UnpackRecord(b)
	if err != nil {
		c.u.Fail(err)
		return
	}
	*v = *r
}

func (m *Notification) code(c *coder) {
	number(c, &m.State)
	if m.State > Observing {
		c.fail(fmt.Errorf("unknown election state %d", m.State))
	}
	c.bool(&m.Voter)
	c.server(&m.Leader)
	c.logPosition(&m.LogPosition)
	c.bool(&m.Electable)
}

func (m *FollowerInfo) code(c *coder) {
	number(c, &m.JoinAttemptID)
	c.bool(&m.Voter)
	c.bool(&m.NeedSnapshot)
	number(c, &m.AcceptedEpoch)
	c.logPosition(&m.LogPosition)
	c.text(&m.ClusterID)
	number(c, &m.CommittedZxid)
	list(c, &m.LastZxidPerEpoch, 1, func(z *wire.Zxid) { number(c, z) })
	list(c, &m.AttachedSessions, 3, func(a *AttachedSession) {
		signed(c, &a.Session)
		number(c, &a.Generation)
		signed(c, &a.Timeout)
	})
}

func (m *NewEpoch) code(c *coder) { number(c, &m.JoinAttemptID); number(c, &m.Epoch) }

func (m *AckEpoch) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.Epoch)
	c.bool(&m.NewlyAccepted)
	c.logPosition(&m.LogPosition)
}

func (m *Truncate) code(c *coder) { number(c, &m.JoinAttemptID); number(c, &m.After) }
func (m *NewLeader) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.Epoch)
	c.text(&m.ClusterID)
}
func (m *AckNewLeader) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.Zxid)
	c.bool(&m.LogIntact)
}
func (m *UpToDate) code(c *coder) { number(c, &m.JoinAttemptID); number(c, &m.Committed) }
func (m *Leave) code(c *coder)    { number(c, &m.JoinAttemptID); c.text(&m.Reason) }

func (m *Propose) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.Committed)
	c.entries(&m.Entries)
}

func (m *Ack) code(c *coder)             { number(c, &m.JoinAttemptID); number(c, &m.Zxid) }
func (m *ObserverAck) code(c *coder)     { number(c, &m.JoinAttemptID); number(c, &m.Zxid) }
func (m *Commit) code(c *coder)          { number(c, &m.JoinAttemptID); number(c, &m.Zxid) }
func (m *QuorumCommit) code(c *coder)    { number(c, &m.JoinAttemptID); number(c, &m.Zxid) }
func (m *PauseWrites) code(c *coder)     { number(c, &m.JoinAttemptID) }
func (m *PauseWritesAck) code(c *coder)  { number(c, &m.JoinAttemptID) }
func (m *ApplyLatency) code(c *coder)    { number(c, &m.Nanos) }
func (m *VerifyLeader) code(c *coder)    { number(c, &m.JoinAttemptID); number(c, &m.Round) }
func (m *VerifyLeaderAck) code(c *coder) { number(c, &m.JoinAttemptID); number(c, &m.Round) }
func (m *EpochRollover) code(c *coder)   { number(c, &m.JoinAttemptID); number(c, &m.Epoch) }
func (m *AckEpochRollover) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.Epoch)
	c.bool(&m.OK)
}
func (m *DigestRequest) code(c *coder) { number(c, &m.JoinAttemptID); number(c, &m.Zxid) }
func (m *Digest) code(c *coder)        { number(c, &m.JoinAttemptID); number(c, &m.Zxid); number(c, &m.Value) }

func (m *DigestMismatch) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.Zxid)
	number(c, &m.Value)
	c.bool(&m.NoQuorum)
}

func (m *ProgressReport) code(c *coder) {
	number(c, &m.JoinAttemptID)
	list(c, &m.Learners, 5, func(s *LearnerProgress) {
		c.server(&s.Server)
		c.bool(&s.Serving)
		number(c, &s.AckedZxid)
		signed(c, &s.MissingRecords)
		signed(c, &s.LagNanos)
	})
}

func (m *MemoryReport) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.UsedPercent)
	c.bool(&m.Full)
}

func (m *TenureHistory) code(c *coder) {
	number(c, &m.JoinAttemptID)
	list(c, &m.EpochHistory, 2, func(t *LeaderTenure) { number(c, &t.First); number(c, &t.Number) })
}

func (m *LogDiverged) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.LearnerZxid)
	number(c, &m.LeaderZxid)
}

func (m *TransferLeadership) code(c *coder) { number(c, &m.JoinAttemptID); c.server(&m.Server) }

func (m *SubmitRequest) code(c *coder) {
	number(c, &m.JoinAttemptID)
	list(c, &m.Requests, schema.RecordFieldCount, func(r *schema.Record) { c.record(r) })
}

func (m *OpenSessionRequest) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.RequestID)
	signed(c, &m.Session)
	signed(c, &m.Timeout)
	c.bytes(&m.Password)
}

func (m *OpenSessionReply) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.RequestID)
	signed(c, &m.Session)
	number(c, &m.Generation)
	c.bool(&m.IsNew)
}

func (m *SyncRequest) code(c *coder) { number(c, &m.JoinAttemptID); number(c, &m.RequestID) }
func (m *SyncReply) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.RequestID)
	number(c, &m.Zxid)
}

func (m *TouchSessions) code(c *coder) {
	number(c, &m.JoinAttemptID)
	list(c, &m.Sessions, 1, func(s *wire.SessionID) { signed(c, s) })
}

func (m *SessionMovedNotice) code(c *coder) {
	number(c, &m.JoinAttemptID)
	signed(c, &m.Session)
	number(c, &m.Generation)
}

func (m *SnapshotBegin) code(c *coder) {
	number(c, &m.JoinAttemptID)
	number(c, &m.Zxid)
	number(c, &m.Digest)
	number(c, &m.Bytes)
}

func (m *SnapshotChunk) code(c *coder) {
	number(c, &m.JoinAttemptID)
	c.bool(&m.Last)
	c.bytes(&m.Data)
}
func (m *SnapshotCredit) code(c *coder) { number(c, &m.JoinAttemptID) }
