package imageconfig

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
)

func TestVariables_ReadAFileHoweverItWasSaved(t *testing.T) {
	for content, want := range map[string]string{
		"p\u00e9\n": "p\u00e9", "\ufeffp\u00e9\r\n": "p\u00e9", "\xff\xfep\x00\xe9\x00\r\x00\n\x00": "p\u00e9",
		"p\xe9": "", "p\x00w\x00": "", // they are refused
	} {
		path := filepath.Join(t.TempDir(), "password")
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		v := newVariables([]string{"ZOO_CLIENT_PASSWORD_FILE=" + path})
		if got := v.value("ZOO_CLIENT_PASSWORD"); got != want || (v.err() != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", content, got, v.err(), want)
		}
	}
}
