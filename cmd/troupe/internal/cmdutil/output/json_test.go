package output

import (
	"errors"
	"strings"
	"testing"
)

type longResult struct {
	Count int `json:"count"`
	err   error
}

func (r longResult) JSONArray() (string, func(func(any)) error) {
	return "changes", func(print func(any)) error {
		print("a")
		print("b")
		return r.err
	}
}

func TestPrintSuccess_ClaimsSuccessOnlyForACompleteArray(t *testing.T) {
	var out strings.Builder
	err := PrintSuccess(&out, longResult{Count: 2})
	if want := `{"count":2,"changes":["a","b"],"ok":true}` + "\n"; err != nil || out.String() != want {
		t.Errorf("got %q and %v, want %q", out.String(), err, want)
	}

	out.Reset()
	unreadable := errors.New("unreadable")
	err = PrintSuccess(&out, longResult{Count: 3, err: unreadable})
	if want := `{"count":3,"changes":["a","b"],"ok":false,"error":"unreadable","code":"` + string(CodeOf(unreadable)) + "\"}\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
	if exit, ok := errors.AsType[*ExitError](err); !ok || exit.Status != 1 || !errors.Is(exit.Err, unreadable) {
		t.Errorf("error = %#v, want an ExitError, after which no second object is printed", err)
	}
}
