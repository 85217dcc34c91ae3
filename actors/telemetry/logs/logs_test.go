package logs

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

func TestSetLevel_AppliesToDerivedLoggersAndReverts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		root, c := New(&out, zerolog.InfoLevel)
		log := root.With().Str("actor", "tree").Logger()
		log.Debug().Msg("before")
		c.SetLevel(zerolog.DebugLevel, time.Minute)
		log.Debug().Msg("during")
		time.Sleep(2 * time.Minute)
		log.Debug().Msg("after")
		if want := `{"level":"debug","actor":"tree","message":"during"}` + "\n"; out.String() != want {
			t.Errorf("log = %q, want %q", out.String(), want)
		}
	})
}

func TestRecent_LogBufferKeepsNewestCompleteLines(t *testing.T) {
	log, c := New(io.Discard, zerolog.InfoLevel)
	for i := range 50_000 {
		log.Info().Int("n", i).Msg("a line")
	}
	got := c.RecentLines()
	if len(got) > maxRecentBytes || got[0] != '{' || !bytes.HasSuffix(got, []byte(`"n":49999,"message":"a line"}`+"\n")) {
		t.Errorf("%d bytes, from %.40q; want at most %d, whole lines, up to the last", len(got), got, maxRecentBytes)
	}
}
