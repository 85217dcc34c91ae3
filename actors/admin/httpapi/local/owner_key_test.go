package local

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
)

func TestKey_IsPrivateAndLastsForOneRunOfTheServer(t *testing.T) {
	dir := t.TempDir()
	if k, err := key(nil).store(dir); len(k) > 0 || err == nil {
		t.Errorf("without its directory, the key is %q, %v; want none and an error", k, err)
	}
	require.NoError(t, errors.Join(os.Mkdir(filepath.Dir(keyPath(dir)), 0o755), os.WriteFile(keyPath(dir), []byte("old"), 0o644)))
	store := func(k key) key {
		k, err := k.store(dir)
		require.NoError(t, err)
		info, err := os.Stat(keyPath(dir))
		require.NoError(t, err)
		if text, err := os.ReadFile(keyPath(dir)); !bytes.Equal(text, k) || len(k) < 16 || info.Mode() != 0o600 {
			t.Fatalf("the file has %q, %v, and mode %v; want the long key %q and 0600", text, err, info.Mode(), k)
		}
		return k
	}
	first := store(nil)
	require.NoError(t, os.Remove(keyPath(dir)))
	if restored, next := store(first), store(nil); !bytes.Equal(restored, first) || bytes.Equal(next, first) {
		t.Errorf("%q becomes %q after a deletion and %q after a restart, want only the restart to change it", first, restored, next)
	}
}

func TestAnswerChallenge_GivesAwayNoProof(t *testing.T) {
	answer := func(p *Peer, nonce string) string {
		w := httptest.NewRecorder()
		p.AnswerChallenge(w, &http.Request{Header: http.Header{nonceHeader: {nonce}}})
		return w.Header().Get(proofHeader)
	}
	p := &Peer{sameUser: true, key: key("secret")}
	if p.IsServerOwner(&http.Request{Header: http.Header{ownerHeader: {answer(p, "owner")}}}) {
		t.Error("the server's answer passes as the owner's proof")
	}
	if got := answer(p, "") + answer(new(Peer), "nonce"); got != "" {
		t.Errorf("without a nonce or a key, the answer is %q, want none", got)
	}
}
