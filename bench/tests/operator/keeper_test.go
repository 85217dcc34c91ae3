//go:build integration

package operator

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/state"
	"troupe/wire"
)

// fourLetterWordByHTTP sends a four-letter word by HTTP, as to a ClickHouse Keeper.
func (s *server) fourLetterWordByHTTP(t *testing.T, word string) string {
	t.Helper()
	status, text, _ := fetch(t, "GET", s.commands+"/api/v1/commands/"+word, "", "")
	var answer struct{ Result string }
	if err := json.Unmarshal([]byte(text), &answer); err != nil || status != http.StatusOK {
		t.Fatalf("%s: status %d, body %s, %v; want 200 with JSON", word, status, text, err)
	}
	return answer.Result
}

// Keeper's four-letter words over HTTP take a snapshot, and transfer leadership to and from each server.
func TestKeeper_FourLetterWordsTakeSnapshotAndTransferLeadership(t *testing.T) {
	t.Parallel()
	all := start(t, 3, nil)
	c := connect(t, all[0])
	for range 10 {
		if _, err := c.Create(t.Context(), "/a", nil, wire.OpenACL, wire.ModePersistentSequential); err != nil {
			t.Fatal(err)
		}
	}
	asked, err := strconv.Atoi(all[0].fourLetterWordByHTTP(t, "csnp"))
	if err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "a checkpoint is written", func() bool {
		info := regexp.MustCompile(`last_snapshot_idx\t(\d+)\n`).FindStringSubmatch(all[0].fourLetterWordByHTTP(t, "lgif"))
		saved, err := strconv.Atoi(info[1])
		return err == nil && saved >= asked
	})
	for _, next := range all {
		wait.Until(t, "the server has a leader to ask", func() bool { return next.facts.Mode() != "" })
		if got := next.fourLetterWordByHTTP(t, "rqld"); got != "Sent leadership request to leader." {
			t.Fatalf("rqld = %q, want Keeper's confirmation", got)
		}
		wait.Until(t, "the server that asked for it leads", func() bool { return next.facts.Mode() == state.RoleLeader })
		wait.Until(t, "it has both followers", func() bool {
			mntr := next.fourLetterWordByHTTP(t, "mntr")
			return strings.Contains(mntr, "\nzk_followers\t2\n") && strings.Contains(mntr, "\nzk_synced_followers\t2\n")
		})
	}
	last := all[2]
	if got := last.fourLetterWordByHTTP(t, "ydld"); got != "Sent yield leadership request to leader." {
		t.Fatalf("ydld = %q, want Keeper's confirmation", got)
	}
	wait.Until(t, "another server leads", func() bool { return last.facts.Mode() == state.RoleFollower })
	if _, err := c.Create(t.Context(), "/b", nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Errorf("a create after five leadership transfers failed: %v", err)
	}
}

// TestKeeper_ReadinessEndpointUsesClickHouseKeeperFormat: the readiness endpoint responds in ClickHouse Keeper's
// format, which existing probes parse.
func TestKeeper_ReadinessEndpointUsesClickHouseKeeperFormat(t *testing.T) {
	all := start(t, 2, nil)
	wait.Until(t, "both servers are ready", func() bool {
		roles := ""
		for _, s := range all {
			status, text, _ := fetch(t, "GET", s.commands+"/ready", "", "")
			if status != http.StatusOK || !strings.Contains(text, `"status":"ok"`) || !strings.Contains(text, `"hasLeader":true`) {
				return false
			}
			roles += text
		}
		return strings.Contains(roles, `"role":"leader"`) && strings.Contains(roles, `"role":"follower"`)
	})
	all[0].Stop()
	wait.Until(t, "the other one is not", func() bool {
		status, text, _ := fetch(t, "GET", all[1].commands+"/ready", "", "")
		return status == http.StatusServiceUnavailable && strings.Contains(text, `"status":"fail"`) && strings.Contains(text, `"hasLeader":false`)
	})
	for word, want := range map[string]int{"xxxx": http.StatusBadRequest, "": http.StatusBadRequest, "wchp": http.StatusForbidden, "ruok": http.StatusOK} {
		if status, text, _ := fetch(t, "GET", fmt.Sprint(all[1].commands, "/api/v1/commands/", word), "", ""); status != want {
			t.Errorf("%q: status %d, body %s; want %d", word, status, text, want)
		}
	}
}
