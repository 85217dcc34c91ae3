package znode

import (
	"troupe/wire"
	"troupe/wire/schema"
)

// failedApacheTxn converts the body of an error record to the client's reply. Such a record is written during a migration, when
// the Apache ZooKeeper leader that this server follows has rejected a request.
func failedApacheTxn(body []byte) Outcome {
	f, err := schema.DecodeFailedWrite(body)
	switch {
	case err != nil || len(f.Codes) == 0:
		return Outcome{Err: wire.MarshallingError}
	case !f.Multi:
		return Outcome{Err: f.Codes[0]}
	}
	results := make([]wire.Result, len(f.Codes))
	for i, code := range f.Codes {
		results[i] = wire.Result{Op: wire.OpError, Err: code}
	}
	return Outcome{Body: &wire.MultiReply{Results: results}}
}
