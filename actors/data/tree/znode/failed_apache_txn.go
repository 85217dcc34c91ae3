package znode

import (
	"troupe/wire"
	"troupe/wire/schema"
)

// failure decodes the reply to a request that the Apache ZooKeeper ensemble, which this server follows, has refused.
func failure(body []byte) Outcome {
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
