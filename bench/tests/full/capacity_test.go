//go:build integration

package full

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"troupe/bench/servers"
)

// TestSize_DocumentedZnodeCountFitsTheMemoryLimit: a server has room for as many znodes of 100 bytes as the manual says. TROUPE_FULL has the number of znodes
// and the limit in MiB, such as 1000000/400.
func TestSize_DocumentedZnodeCountFitsTheMemoryLimit(t *testing.T) {
	znodes, limit := 20_000, 96
	if text := os.Getenv("TROUPE_FULL"); text != "" {
		if _, err := fmt.Sscanf(text, "%d/%d", &znodes, &limit); err != nil {
			t.Fatalf("TROUPE_FULL=%s: %v", text, err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	s, err := servers.Start(ctx, servers.ServerSpec{Kind: servers.Troupe, Dir: t.TempDir() + "/server.1", Binary: memoryLimitWrapper(t, limit)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Kill() }) // the error is irrelevant once the test has ended
	killIfOverLimit(t, s, limit)
	c := dial(t, s.Addr)
	const each = 1000 // znodes per parent
	for i := range znodes / each {
		if n := fill(t, c, fmt.Sprintf("/%d", i), 100, each); n < each {
			t.Fatalf("creates were refused after %d znodes, want the documented number to fit", i*each+n)
		}
	}
	for _, when := range []string{"filled", "started again"} {
		t.Logf("%s, %d znodes, limit %d MiB: %s", when, znodes, limit, memoryNeededMetric(ctx, t, s))
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := s.Restart(ctx); err != nil {
			t.Fatal(err)
		}
	}
	log, err := os.ReadFile(s.LogPath)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(log), "memory is nearly full") {
		t.Error("the server logged that memory is nearly full, want no warning")
	}
}

// memoryNeededMetric returns the line of mntr that says how much of its memory the server needs.
func memoryNeededMetric(ctx context.Context, t *testing.T, s *servers.Server) string {
	t.Helper()
	all, err := s.FourLetterWord(ctx, "mntr")
	if err != nil {
		t.Fatal(err)
	}
	_, line, found := strings.Cut(all, "zk_memory_needed_percent\t")
	if !found {
		t.Fatal("mntr lacks zk_memory_needed_percent")
	}
	percent, _, _ := strings.Cut(line, "\n")
	return percent + " % needed"
}
