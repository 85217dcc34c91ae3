package replica

import (
	"errors"
	"fmt"

	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// DecodeRecord decodes a record of the transaction log, or of a copy of it. It returns ErrNewerFormat for a record that a later version
// has written, and ErrDamaged for a damaged one.
func DecodeRecord(e schema.Entry) (*schema.Record, error) {
	r, err := schema.UnpackRecord(e.Data)
	switch {
	case errors.Is(err, wire.ErrNewer):
		return nil, fmt.Errorf("%w: record %v: %w", persistence.ErrNewerFormat, e.Zxid, err)
	case err != nil:
		return nil, fmt.Errorf("%w: record %v: %w", errDamaged, e.Zxid, err)
	case r.Zxid != e.Zxid:
		return nil, fmt.Errorf("%w: record %v contains the zxid %v", errDamaged, e.Zxid, r.Zxid)
	case r.ClusterVersion > schema.MaxClusterVersion:
		return nil, fmt.Errorf("%w: record %v is of cluster version %d", persistence.ErrNewerFormat, e.Zxid, r.ClusterVersion)
	}
	return r, nil
}
