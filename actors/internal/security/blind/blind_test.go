package blind

import (
	"bytes"
	"fmt"
	"testing"
)

func TestComparison_FindsEqualSecretsAndNeverRepeatsAMessage(t *testing.T) {
	seen := map[string]bool{}
	for i := range 64 {
		mine, theirs := fmt.Sprint("secret ", i%4), fmt.Sprint("secret ", i/4%4)
		q, err := NewValue(mine).Ask()
		if err != nil {
			t.Fatal(err)
		}
		answer, err := NewValue(theirs).Answer(q.Message)
		if err != nil {
			t.Fatal(err)
		}
		if equal, err := q.Equal(answer); equal != (mine == theirs) || err != nil {
			t.Errorf("%q and %q: equal = %t, %v", mine, theirs, equal, err)
		}
		for _, part := range [][]byte{q.Message, answer[:coordinateSize], answer[coordinateSize:]} {
			if seen[string(part)] {
				t.Fatalf("%x was sent twice, so it identifies a secret", part)
			}
			seen[string(part)] = true
		}
	}
}

func TestComparison_RejectsMalformedMessages(t *testing.T) {
	v := NewValue("")
	q, err := v.Ask()
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{0, 1, 31, 32, 33, 64, 65} {
		message := bytes.Repeat([]byte{0xff}, size)
		if _, err := v.Answer(message); err == nil {
			t.Errorf("a question of %d bytes 0xff was answered", size)
		}
		if _, err := q.Equal(message); err == nil {
			t.Errorf("an answer of %d bytes 0xff was accepted", size)
		}
	}
}
