package zab

import (
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// Finalizing an upgrade rules out a rollback, so neither a client nor another internal record may cause it.
func TestFinalize_CannotBeForged(t *testing.T) {
	for _, r := range []schema.Record{
		{Op: wire.OpError, Session: 7, Cxid: finalizeXid},
		{Op: wire.OpError, Session: 7, Cxid: finalizeAllowAbsentXid},
		{Op: wire.OpError},
		{Op: wire.OpDeleteContainer, Cxid: finalizeXid},
	} {
		if isFinalizeRequest(&r) {
			t.Errorf("isFinalizeRequest(%+v) = true, want false", r)
		}
	}
}
