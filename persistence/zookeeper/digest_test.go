package zookeeper

import (
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

// runInCharset restarts the server with a JVM that encodes the characters of "é설" like this.
func (a *apache) runInCharset(acute, hangul string) DigestMismatch {
	a.restart(false)
	a.name = "é설"
	a.charset = strings.NewReplacer("é", acute, "설", hangul)
	for range 40 {
		a.step()
	}
	_, l, err := a.load()
	require.NoError(a, err)
	return l.DigestMismatch
}

func TestDigest_MatchesInTheUsualCharsets(t *testing.T) {
	a := newApache(t, 1, false)
	for name, encoded := range map[string][2]string{"UTF-8": {"é", "설"}, "ASCII": {"?", "?"}, "Latin-1": {"\xe9", "?"}} {
		if got := a.runInCharset(encoded[0], encoded[1]); got.Zxid != 0 {
			t.Errorf("%s: mismatch = %+v, want none", name, got)
		}
	}
}

func TestDigest_AnotherCharsetHasARemedyThatWorks(t *testing.T) {
	a := newApache(t, 1, false)
	if got := a.runInCharset("?", "\xbc\xb3").CharsetAdvice(); !strings.Contains(got, "/é설") || !strings.Contains(got, "file.encoding=UTF-8") {
		t.Errorf("advice for EUC-KR = %q, want a znode and the remedy", got)
	}
	if got := a.runInCharset("é", "설"); got.Zxid != 0 {
		t.Errorf("mismatch after the remedy = %+v, want none", got)
	}
}

func TestDigest_MismatchLastsUntilADigestMatches(t *testing.T) {
	var d TreeDigest
	var got DigestMismatch
	got.Compare(1, &d, 7)
	got.Compare(2, &d, 8)
	if got.Zxid != 1 || got.CharsetAdvice() != "" {
		t.Errorf("mismatch = %+v, want one at zxid 1 that no charset explains", got)
	}
	if got.Compare(3, &d, 0); got.Zxid != 0 {
		t.Errorf("mismatch after a match = %+v, want none", got)
	}
}
