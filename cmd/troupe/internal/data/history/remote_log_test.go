package history

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/probe"
	"troupe/wire/schema"
)

// sampleReply returns a reply of retained_log with one record.
func sampleReply() (b []byte) {
	record := schema.NewSessionClaim(7, 1)
	record.Zxid = 1
	record.ClusterVersion = schema.ClusterVersionFirst
	for _, f := range []adminapi.Frame{
		{Kind: adminapi.FrameHeader, Value: []byte(`{"committed":1}`)},
		{Kind: adminapi.FrameRecord, Key: binary.BigEndian.AppendUint64(nil, 1), Value: schema.NewPacker().PackRecord(nil, &record)},
		{Kind: adminapi.FrameEnd},
	} {
		b = f.Append(b)
	}
	return b
}

func spoolFile(t *testing.T) *os.File {
	file, err := os.CreateTemp(t.TempDir(), "")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, file.Close()) })
	return file
}

func TestSpool_RefusesEveryPrefixOfAReply(t *testing.T) {
	reply, file := sampleReply(), spoolFile(t)
	for n := range len(reply) {
		if _, err := spool(bytes.NewReader(reply[:n]), file); !errors.Is(err, errCutShort) {
			t.Errorf("%d of %d bytes: got %v, want %v", n, len(reply), err, errCutShort)
		}
	}
}

func FuzzSpool(f *testing.F) {
	f.Add(sampleReply())
	f.Fuzz(func(t *testing.T, reply []byte) {
		log, err := spool(bytes.NewReader(reply), spoolFile(t))
		if err != nil {
			return
		}
		err = log.scanCheckpoint(func(string, []byte) error { return nil }, func(int64, []byte) error { return nil })
		require.NoError(t, err)
		_ = log.scan(func(*schema.Record) error { return nil }) // a record may be invalid, but must cause no panic
	})
}

func TestReadServers_GoesOnToAServerThatSendsItsWholeLog(t *testing.T) {
	reply := func(contentType string, body []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", contentType)
			_, _ = io.Copy(w, bytes.NewReader(body)) // the client reports a failure
		}
	}
	earlierRelease := reply("application/json", []byte(`{"error":"`+probe.UnknownCommandText+`retained_log"}`))
	cutShort := reply("application/octet-stream", sampleReply()[:len(sampleReply())-1])
	read := func(handlers ...http.HandlerFunc) (*History, error) {
		return ReadServers(t.Context(), func(yield func(*remote.AdminClient, error) bool) {
			_ = slices.ContainsFunc(handlers, func(h http.HandlerFunc) bool {
				server := httptest.NewServer(h)
				defer server.Close()
				return !yield(new(remote.Identity).AdminClientAt(server.URL))
			})
		}, Query{Path: "/"})
	}
	_, err := read(earlierRelease, cutShort)
	if !errors.Is(err, errCutShort) || !strings.Contains(err.Error(), "upgrade the server") {
		t.Errorf("got %v, want each server's reason", err)
	}
	h, err := read(earlierRelease, cutShort, reply("application/octet-stream", sampleReply()))
	require.NoError(t, err)
	if want := wire.Zxid(1).String(); h.LastZxid != want {
		t.Errorf("the history ends at %q, want %s", h.LastZxid, want)
	}
}
