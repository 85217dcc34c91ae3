package schema

import (
	"fmt"
	"math"

	"troupe/wire"
	"troupe/wire/internal/pack"
)

// SessionGeneration is a fencing token for a session's connection: the leader's epoch in the high 32 bits, and a
// counter in the low 32. A session that reconnects gets a higher generation, and requests of the old connection are
// rejected.
type SessionGeneration uint64

// RecordFlags has the leader's settings that affect the result of a record. Servers apply a record by these flags, not
// by their own configuration, so that all get the same result.
type RecordFlags uint16

// The flags of a record. Releases up to cluster version 4 read only the first eight, so a leader may set the others
// from version 5 on. More than 16 flags, or a new field, need the next recordFormat, which this release rejects with
// ErrNewerVersion.
const (
	FlagSkipACL       RecordFlags = 1 << iota // skipACL=yes
	FlagEnforceQuota                          // enforceQuota=true
	FlagExtendedTypes                         // extendedTypesEnabled=true: TTL nodes
	FlagSASL                                  // ACLs may use the sasl scheme
	FlagX509                                  // ACLs may use the x509 scheme
	FlagFromZooKeeper                         // from Apache ZooKeeper during a migration; its ACLs are already checked
	FlagLocalSession                          // the request comes from a local session, as in ZooKeeper's localSessionsEnabled; set by the client's server
	FlagNoDigestACL                           // ACLs may not use the digest scheme
	FlagMemoryFull                            // too few servers have free memory, so the record must not add data
	FlagMemoryLow                             // a server lacks the memory to delete a large subtree in one record
	FlagKeeperClient                          // the client speaks ClickHouse Keeper's protocol; set by its server; since ClusterVersionKeeperPaths
)

// PerConnectionFlags returns the flags that the client's server, rather than the leader, may set at a cluster version.
func PerConnectionFlags(clusterVersion uint8) RecordFlags {
	if clusterVersion < ClusterVersionKeeperPaths {
		return FlagLocalSession
	}
	return FlagLocalSession | FlagKeeperClient
}

// Record is an entry of the WAL: a request that the leader has ordered, with every input that could differ between
// servers, such as the time and the client's identities. Unlike a ZooKeeper transaction, it is evaluated on every
// server.
//
// Invariant: applying the same records to the same tree gives the same result on every server. A Record is immutable.
type Record struct {
	Zxid              wire.Zxid
	ClusterVersion    uint8 // the cluster version by whose rules the record is evaluated
	Op                wire.OpCode
	Time              int64 // the leader's clock, milliseconds since 1970
	Session           wire.SessionID
	SessionGeneration SessionGeneration // generation of the connection that sent the request; 0 for the leader's own records
	Cxid              wire.Xid
	Flags             RecordFlags
	Auth              []wire.ID // the client's authenticated identities
	Body              []byte    // the request as the client encoded it

	// Request caches the decoded Body on a server that has just logged the record. It is not encoded.
	Request wire.Request
	// DecodeErr is the error of decoding Body. It is set if decoding was attempted and Request is nil.
	DecodeErr error
}

// DecodedRequest returns the cached Request or DecodeErr, or else decodes Body.
func (r *Record) DecodedRequest() (wire.Request, error) {
	if r.Request != nil || r.DecodeErr != nil {
		return r.Request, r.DecodeErr
	}
	return wire.DecodeRequest(r.Op, r.Body)
}

// Packer encodes records, znodes and sessions. Only one goroutine may use it.
type Packer struct{ w *pack.Writer }

// NewPacker returns a Packer.
func NewPacker() *Packer { return &Packer{pack.NewWriter()} }

const (
	recordFormat     = 1
	RecordFieldCount = 11 // number of elements of an encoded Record, and so its minimum size
	idFields         = 2
)

// PackRecord appends r to dst.
func (p *Packer) PackRecord(dst []byte, r *Record) []byte {
	return append(p.PackRecordHeader(dst, r), r.Body...)
}

// PackRecordHeader appends the part of an encoded record that precedes the bytes of its Body.
func (p *Packer) PackRecordHeader(dst []byte, r *Record) []byte {
	p.w.BeginArray(dst, RecordFieldCount)
	p.w.Uint(recordFormat)
	p.w.Uint(uint64(r.Zxid))
	p.w.Uint(uint64(r.ClusterVersion))
	p.w.Int(int64(r.Op))
	p.w.Int(r.Time)
	p.w.Int(int64(r.Session))
	p.w.Uint(uint64(r.SessionGeneration))
	p.w.Int(int64(r.Cxid))
	p.w.Uint(uint64(r.Flags))
	p.w.Array(len(r.Auth))
	for _, id := range r.Auth {
		p.w.Array(idFields)
		p.w.String(id.Scheme)
		p.w.String(id.ID)
	}
	p.w.BytesHeader(r.Body)
	return p.w.End()
}

// UnpackRecord decodes what Packer.PackRecord has encoded. The Body aliases b.
func UnpackRecord(b []byte) (*Record, error) {
	r := new(Record)
	if err := r.Unpack(b); err != nil {
		return nil, err
	}
	return r, nil
}

// Unpack is like UnpackRecord, but decodes into r.
func (r *Record) Unpack(b []byte) error {
	u := pack.NewReader(b)
	u.ReadHeader(RecordFieldCount, recordFormat)
	*r = Record{
		Zxid: wire.Zxid(u.Uint64()), ClusterVersion: uint8(u.Uint(math.MaxUint8)), Op: wire.OpCode(u.Int32()),
		Time: u.Int64(), Session: wire.SessionID(u.Int64()), SessionGeneration: SessionGeneration(u.Uint64()),
		Cxid: wire.Xid(u.Int32()), Flags: RecordFlags(u.Uint(math.MaxUint16)),
	}
	r.Auth = readIdentities(u)
	r.Body = u.BytesView()
	if err := u.End(); err != nil {
		return fmt.Errorf("record: %w", err)
	}
	return nil
}

// readIdentities reads the identities of a client.
func readIdentities(u *pack.Reader) []wire.ID {
	return pack.ReadCached(u, &u.IDCache, func() []wire.ID {
		n := u.Array(3)
		if n == 0 {
			return nil
		}
		ids := make([]wire.ID, n)
		for i := range ids {
			if f := u.Array(1); u.Err() == nil && f != idFields {
				u.Fail(fmt.Errorf("a client identity has an unexpected number of fields: %d", f))
			}
			ids[i] = wire.ID{Scheme: u.String(), ID: u.String()}
		}
		return ids
	})
}
