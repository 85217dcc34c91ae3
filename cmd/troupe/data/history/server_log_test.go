package history

import (
	"errors"
	"fmt"
	"testing"

	"troupe/persistence"
)

func TestRetryWhileFilesChange_ReportsDamageOnlyIfItRepeats(t *testing.T) {
	segment := 0
	trimmed := retryWhileFilesChange(func() error {
		segment++
		return fmt.Errorf("%w: segment %d is missing", persistence.ErrDamaged, segment)
	})
	if !errors.Is(trimmed, errLogChangesTooFast) {
		t.Errorf("another segment is gone in each attempt: got %v", trimmed)
	}
	if err := retryWhileFilesChange(func() error { return persistence.ErrDamaged }); !errors.Is(err, persistence.ErrDamaged) {
		t.Errorf("the same damage in each attempt: got %v", err)
	}
}
