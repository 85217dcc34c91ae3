package responder

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// clickHouseCodes maps the ZooKeeper error codes that ClickHouse does not know, and would report without a name, to
// codes that it knows.
var clickHouseCodes = map[wire.ErrorCode]wire.ErrorCode{
	wire.QuotaExceeded:      wire.BadArguments, // not OutOfMemory, which ClickHouse would retry forever
	wire.EphemeralOnLocal:   wire.BadArguments,
	wire.ReconfigDisabled:   wire.Unimplemented, // Keeper answers a disabled reconfig with Unimplemented
	wire.NewConfigNoQuorum:  wire.OperationTimeout,
	wire.ReconfigInProgress: wire.OperationTimeout,
	wire.RequestTimeout:     wire.OperationTimeout,
	wire.ThrottledOp:        wire.OperationTimeout,
	wire.SessionClosedSasl:  wire.AuthFailed,
	wire.UnknownSession:     wire.SessionExpired,
}

// clickHouse reports whether the client is ClickHouse. Troupe's own tools use Keeper's operations too, but keep
// ZooKeeper's error codes.
func (cn *conn) clickHouse() bool { return cn.isKeeperClient && !cn.knowsAllErrorCodes }

// translateErrors replaces the error codes in a reply that ClickHouse does not know; see clickHouseCodes.
func translateErrors(r *wire.Reply) {
	if r.Err != wire.OK {
		if code, unknown := clickHouseCodes[r.Err]; unknown {
			r.Err = code
		}
		return
	}
	m, i := failedOperation(r.Body)
	if m == nil {
		return
	}
	if code, unknown := clickHouseCodes[m.Results[i].Err]; unknown {
		results := slices.Clone(m.Results) // copy, because the audit log may still read the original results
		results[i].Err = code
		r.Body = &wire.MultiReply{Results: results}
	}
}

// failedOperation returns the reply to a failed multi, and the index of the operation that failed. It returns nil for
// other bodies.
func failedOperation(body wire.Body) (*wire.MultiReply, int) {
	if m, ok := body.(*wire.MultiReply); ok {
		if i := slices.IndexFunc(m.Results, func(r wire.Result) bool { return r.Err != wire.OK }); i >= 0 {
			return m, i
		}
	}
	return nil, 0
}

// outcomeForClickHouse returns the answer that Keeper gives to a write, where that differs from ZooKeeper's.
func (vw *clientView) outcomeForClickHouse(r *schema.Record, out znode.Outcome) znode.Outcome {
	if list, ok := out.Body.(*wire.DataReply); ok && r.Op == wire.OpReconfigured {
		members := &wire.DataReply{Data: []byte(vw.members()), Stat: list.Stat}
		members.Stat.DataLength = int32(len(members.Data))
		return znode.Outcome{Body: members}
	}
	if r.Flags&schema.FlagMemoryFull == 0 || out.Panic != nil {
		return out
	}
	if m, i := failedOperation(out.Body); out.Err == wire.SystemError || m != nil && m.Results[i].Err == wire.SystemError {
		return znode.Outcome{Err: wire.OutOfMemory} // Keeper also rejects the whole multi, not one operation
	}
	return out
}
