package logreplay

import (
	"errors"
	"fmt"

	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// DecodeRecord decodes a record from the transaction log, or from a copy of that log. It returns ErrNewerFormat if a
// later release wrote the record, and ErrDamaged if the record is corrupt.
func DecodeRecord(e schema.Entry) (*schema.Record, error) {
	r, err := schema.UnpackRecord(e.Data)
	switch {
	case errors.Is(err, wire.ErrNewerVersion):
		return nil, fmt.Errorf("%w: cannot decode the log record at zxid %v: %w", persistence.ErrNewerFormat, e.Zxid, err)
	case err != nil:
		return nil, fmt.Errorf("%w: cannot decode the log record at zxid %v: %w", persistence.ErrDamaged, e.Zxid, err)
	case r.Zxid != e.Zxid:
		return nil, fmt.Errorf("%w: the log record stored at zxid %v contains a different zxid, %v", persistence.ErrDamaged, e.Zxid, r.Zxid)
	case r.ClusterVersion > schema.MaxClusterVersion:
		return nil, fmt.Errorf("%w: the log record at zxid %v requires cluster version %d, which this release does not support",
			persistence.ErrNewerFormat, e.Zxid, r.ClusterVersion)
	}
	return r, nil
}
