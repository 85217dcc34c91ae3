package recipe

import (
	"errors"
	"fmt"
	"sync/atomic"

	"troupe/wire/client"
)

// outage is what a client has learned since its last connection.
type outage struct {
	loginInDoubt atomic.Bool // after any attempt; the only field that the attempts use

	hasOlderData    bool
	isReported      bool
	isLoginReported bool
}

// describe returns what the retry listener has to be told now that all servers have failed, or nil if it knows.
func (o *outage) describe(failures error) error {
	switch {
	case errors.Is(failures, client.ErrLogin) && !o.isLoginReported:
		o.isReported = true
		o.isLoginReported = true
		return fmt.Errorf("the credentials are refused: %w", failures)
	case !o.isReported:
		o.isReported = true
		return fmt.Errorf("no server is available: %w", failures)
	}
	return nil
}
