package znode

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCause_IsRecordedForEveryCodeWithSeveralCauses keeps a new check from failing without a reason for the trace.
func TestCause_IsRecordedForEveryCodeWithSeveralCauses(t *testing.T) {
	bare := regexp.MustCompile(`(?m)return (nil, )?wire\.(BadArguments|Unimplemented|SystemError|QuotaExceeded)\b.*$`)
	files, _ := filepath.Glob("*.go") // the pattern is valid
	var got []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(file, "_test.go") {
			for _, line := range bare.FindAllString(string(text), -1) {
				got = append(got, file+": "+line)
			}
		}
	}
	unreachableByClients := []string{
		"clickhouse_keeper.go: return wire.Unimplemented",  // the end of a complete switch
		"delete_and_set.go: return nil, wire.BadArguments", // deleteContainer
	}
	if !slices.Equal(got, unreachableByClients) {
		t.Errorf("these statements record no cause:\n%s\nwant e.fail in all but\n%s", strings.Join(got, "\n"), strings.Join(unreachableByClients, "\n"))
	}
}
