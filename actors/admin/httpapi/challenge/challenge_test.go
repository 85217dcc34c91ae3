package challenge

import (
	"strings"
	"testing"
	"time"
)

func TestResponse_IsRejectedWithWrongKeyOrServerID(t *testing.T) {
	processStart = processStart.Add(-time.Hour) // a nonce from before the start would be refused as malformed, not as expired
	key := []byte("secret")
	for name, c := range map[string]struct {
		response Response
		key      []byte
		want     bool
	}{
		"right":         {NewResponse(NewNonce(), 2, "a user", key), key, true},
		"other key":     {NewResponse(NewNonce(), 2, "", []byte("guess")), key, false},
		"other server":  {NewResponse(NewNonce(), 3, "", key), key, false},
		"no key":        {NewResponse(NewNonce(), 2, "", nil), nil, false},
		"expired nonce": {NewResponse(nonceAt(time.Since(processStart)-2*nonceLifetime), 2, "", key), key, false},
		"made-up nonce": {NewResponse("1-00", 2, "", key), key, false},
	} {
		r, ok := Parse(strings.TrimPrefix(c.response.String(), AuthScheme+" "))
		if got := ok && r.Verify(2, c.key); got != c.want {
			t.Errorf("%s: accepted = %t, want %t", name, got, c.want)
		}
	}
}

func TestResponse_DoesNotDependOnTheVersionOfUnicode(t *testing.T) {
	key := []byte("secret")
	if got, want := NewResponse("n", 2, "ü\U0001fae9", key).proof, sign(key, `troupe backup 2 "ü\U0001fae9" "n"`); got != want {
		t.Errorf("the proof is %s, want %s", got, want)
	}
}
