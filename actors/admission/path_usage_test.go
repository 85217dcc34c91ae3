package admission

import (
	"testing"
	"time"
)

func TestRecordPath_KeepsClickHousePathsWithEmoji(t *testing.T) {
	for path, want := range map[string]string{"/tables/😀": "/tables/😀", "/tables/\x01": "/"} {
		var c Controller
		c.RecordPath(path, 1, 100, time.Millisecond)
		c.paths.rotate(time.Second)
		if got := c.Paths(); len(got) != 1 || got[0].Path != want {
			t.Errorf("rows after a request for %q = %+v, want one for %q", path, got, want)
		}
	}
}
