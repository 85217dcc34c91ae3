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
	scratch []byte         // reusable buffer for the headers of those records
	coder   coder          // a field, because a local variable would escape through PeerMessage.code
	parts   Parts          // those that PackParts has finished so far
}

// NewPacker returns a Packer.
func NewPacker() *Packer { return &Packer{w: pack.NewWriter()} }

// coder visits the fields of a message, and either encodes or decodes them, so that each message lists its fields only
// once.
type coder struct {
	packer   *Packer      // the encoder; nil when decoding
	unpacker *pack.Reader // the decoder; used if there is no encoder
	sharing  bool         // large records are not copied: see PackParts
}

// pack appends a message to dst, and leaves the result in p.w.
func (p *Packer) pack(dst []byte, m PeerMessage, sharing bool) {
	p.coder = coder{packer: p, sharing: sharing}
	p.w.Reset(dst)
	p.w.Uint(uint64(m.kind()))
	m.code(&p.coder)
}

func codeUint[T ~uint8 | ~uint32 | ~uint64](c *coder, v *T) {
	if c.packer != nil {
		c.packer.w.Uint(uint64(*v))
		return
	}
	*v = T(c.unpacker.Uint(uint64(^T(0))))
}

func codeInt[T ~int32 | ~int64](c *coder, v *T) {
	if c.packer != nil {
		c.packer.w.Int(int64(*v))
		return
	}
	if n := c.unpacker.Int64(); int64(T(n)) == n {
		*v = T(n)
	} else {
		c.fail(fmt.Errorf("the value %d is out of range for its field", n))
	}
}

func (c *coder) fail(err error) {
	if c.unpacker != nil {
		c.unpacker.Fail(err)
	}
}

func (c *coder) bool(v *bool) {
	var n uint8
	if *v {
		n = 1
	}
	codeUint(c, &n)
	*v = n != 0
}

func (c *coder) server(v *wire.ServerID) {
	n := packServerID(*v)
	codeUint(c, &n)
	*v = unpackServerID(n)
}

func (c *coder) text(v *string) {
	if c.packer != nil {
		c.packer.w.String(*v)
		return
	}
	*v = c.unpacker.String()
}

func (c *coder) bytes(v *[]byte) {
	if c.packer != nil {
		c.packer.w.Bytes(*v)
		return
	}
	*v = c.unpacker.Bytes()
}

// codeList encodes or decodes a slice whose elements take at least min bytes each.
func codeList[T any, S ~[]T](c *coder, v *S, min int, each func(*T)) {
	if c.packer != nil {
		c.packer.w.Array(len(*v))
	} else if n := c.unpacker.Array(min); n > 0 {
		*v = make(S, n)
	}
	for i := range *v {
		each(&(*v)[i])
	}
}

func (c *coder) logPosition(v *LogPosition) {
	codeUint(c, &v.CurrentEpoch)
	codeUint(c, &v.LastZxid)
	c.bool(&v.LostLog)
	c.bool(&v.LogIntact)
}

// entries encodes or decodes the log entries of a Propose message, which are its last field.
func (c *coder) entries(v *[]schema.Entry) {
	if c.packer != nil {
		for i := range *v {
			e := &(*v)[i]
			codeUint(c, &e.Zxid)
			if e.SharedBody == nil {
				c.packer.w.BytesHeader(e.Data)
			} else {
				c.packer.w.BytesLength(e.Size())
			}
			c.recordData(e.Data)
			c.recordData(e.SharedBody)
		}
		return
	}
	for c.unpacker.Err() == nil && c.unpacker.Remaining() > 0 {
		*v = append(*v, schema.Entry{Zxid: wire.Zxid(c.unpacker.Uint64()), Data: c.unpacker.BytesView()})
	}
}

// record encodes or decodes a WAL record that is embedded in a message.
func (c *coder) record(v *schema.Record) {
	if c.packer != nil {
		if c.packer.records == nil {
			c.packer.records = schema.NewPacker()
		}
		c.packer.scratch = c.packer.records.PackRecordHeader(c.packer.scratch[:0], v)
		c.packer.w.BytesLength(len(c.packer.scratch) + len(v.Body))
		c.packer.w.Raw(c.packer.scratch)
		c.recordData(v.Body)
		return
	}
	b := c.unpacker.BytesView()
	if c.unpacker.Err() != nil {
		return
	}
	c.unpacker.Fail(v.Unpack(b))
}

func (m *Notification) code(c *coder) {
	codeUint(c, &m.State)
	if m.State > Observing {
		c.fail(fmt.Errorf("unknown election state %d", m.State))
	}
	c.bool(&m.Voter)
	c.server(&m.Leader)
	c.logPosition(&m.LogPosition)
	c.bool(&m.Electable)
}

func (m *FollowerInfo) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	c.bool(&m.Voter)
	c.bool(&m.NeedSnapshot)
	codeUint(c, &m.AcceptedEpoch)
	c.logPosition(&m.LogPosition)
	c.text(&m.ClusterID)
	codeUint(c, &m.CommittedZxid)
	codeList(c, &m.LastZxidPerEpoch, 1, func(z *wire.Zxid) { codeUint(c, z) })
	codeList(c, &m.AttachedSessions, 3, func(a *AttachedSession) {
		codeInt(c, &a.Session)
		codeUint(c, &a.Generation)
		codeInt(c, &a.Timeout)
	})
}

func (m *NewEpoch) code(c *coder) { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Epoch) }

func (m *AckEpoch) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Epoch)
	c.bool(&m.NewlyAccepted)
	c.logPosition(&m.LogPosition)
}

func (m *Truncate) code(c *coder) { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.After) }
func (m *NewLeader) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Epoch)
	c.text(&m.ClusterID)
}
func (m *AckNewLeader) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Zxid)
	c.bool(&m.LogIntact)
}
func (m *UpToDate) code(c *coder) { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Committed) }
func (m *Leave) code(c *coder)    { codeUint(c, &m.JoinAttemptID); c.text(&m.Reason) }

func (m *Propose) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Committed)
	c.entries(&m.Entries)
}

func (m *Ack) code(c *coder)             { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Zxid) }
func (m *ObserverAck) code(c *coder)     { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Zxid) }
func (m *Commit) code(c *coder)          { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Zxid) }
func (m *QuorumCommit) code(c *coder)    { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Zxid) }
func (m *ApplyLatency) code(c *coder)    { codeUint(c, &m.Nanos) }
func (m *VerifyLeader) code(c *coder)    { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Round) }
func (m *VerifyLeaderAck) code(c *coder) { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Round) }
func (m *EpochRollover) code(c *coder)   { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Epoch) }
func (m *AckEpochRollover) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Epoch)
	c.bool(&m.OK)
}
func (m *DigestRequest) code(c *coder) { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.Zxid) }
func (m *Digest) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Zxid)
	codeUint(c, &m.Value)
}

func (m *DigestMismatch) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Zxid)
	codeUint(c, &m.Value)
	c.bool(&m.NoQuorum)
}

func (m *ProgressReport) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeList(c, &m.Learners, 5, func(s *LearnerProgress) {
		c.server(&s.Server)
		c.bool(&s.Serving)
		codeUint(c, &s.AckedZxid)
		codeInt(c, &s.MissingRecords)
		codeInt(c, &s.LagNanos)
	})
}

func (m *MemoryReport) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.UsedPercent)
	c.bool(&m.Full)
}

func (m *TenureHistory) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeList(c, &m.EpochHistory, 2, func(t *LeaderTenure) { codeUint(c, &t.First); codeUint(c, &t.Number) })
}

func (m *LogDiverged) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.LearnerZxid)
	codeUint(c, &m.LeaderZxid)
}

func (m *TransferLeadership) code(c *coder) { codeUint(c, &m.JoinAttemptID); c.server(&m.Server) }

func (m *SubmitRequest) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeList(c, &m.Requests, schema.RecordFieldCount, func(r *schema.Record) { c.record(r) })
}

func (m *OpenSessionRequest) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.RequestID)
	codeInt(c, &m.Session)
	codeInt(c, &m.Timeout)
	c.bytes(&m.Password)
}

func (m *OpenSessionReply) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.RequestID)
	codeInt(c, &m.Session)
	codeUint(c, &m.Generation)
	c.bool(&m.IsNew)
}

func (m *SyncRequest) code(c *coder) { codeUint(c, &m.JoinAttemptID); codeUint(c, &m.RequestID) }
func (m *SyncReply) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.RequestID)
	codeUint(c, &m.Zxid)
}

func (m *TouchSessions) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeList(c, &m.Sessions, 1, func(s *wire.SessionID) { codeInt(c, s) })
}

func (m *SessionMovedNotice) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeInt(c, &m.Session)
	codeUint(c, &m.Generation)
}

func (m *SnapshotBegin) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	codeUint(c, &m.Zxid)
	codeUint(c, &m.Digest)
	codeUint(c, &m.Bytes)
}

func (m *SnapshotChunk) code(c *coder) {
	codeUint(c, &m.JoinAttemptID)
	c.bool(&m.Last)
	c.bytes(&m.Data)
}
func (m *SnapshotCredit) code(c *coder) { codeUint(c, &m.JoinAttemptID) }
