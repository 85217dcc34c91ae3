package stablefmt

import (
	"crypto/sha256"
	"fmt"
	"io"
	"testing"
	"unicode"
)

func TestSprintf_QuotesEveryCharacterAsInUnicode15(t *testing.T) {
	const want = "16b542ce88f56592ef0c3304b0268cb2099cf05082c38420d53bf8b585a1d74a" // from package fmt of Go 1.26
	h := sha256.New()
	for r := range unicode.MaxRune + 1 {
		io.WriteString(h, Sprintf("%q\n", string(r)))
	}
	if got := fmt.Sprintf("%x", h.Sum(nil)); got != want {
		t.Errorf("the checksum is %s, want %s", got, want)
	}
}

func TestIsPrint_RejectsControlAndLaterCharacters(t *testing.T) {
	for r, want := range map[rune]bool{'a': true, '한': true, '\n': false, '\u31ef': false} {
		if got := IsPrint(r); got != want {
			t.Errorf("IsPrint(%U) = %t, want %t", r, got, want)
		}
	}
}
