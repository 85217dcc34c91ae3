package production

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/wire"
)

// listSessions asks a machine's admin server as the super user, because grants turn the four-letter word dump off.
func (d *Deployment) listSessions(ctx context.Context, machine int) ([]string, error) {
	browser := &http.Client{Transport: operator.TransportOn(func() error { return d.enter(machine) })}
	defer browser.CloseIdleConnections()
	body, err := operator.AdminRequest(ctx, browser, http.MethodGet, "/commands/dump", "")
	if err != nil {
		return nil, err
	}
	var dump struct {
		ByExpiry map[string][]wire.SessionID `json:"expiry_time_to_session_ids"`
	}
	if err := json.Unmarshal(body, &dump); err != nil {
		return nil, fmt.Errorf("dump: %w", err)
	}
	var ids []string
	for _, sessions := range dump.ByExpiry {
		for _, id := range sessions {
			ids = append(ids, id.String())
		}
	}
	if len(ids) == 0 { // the caller has a session on each server
		return nil, fmt.Errorf("dump lists no session: %.300s", body)
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
