package output

import (
	"encoding/json"
	"fmt"
	"io"
)

// Result is the part that the JSON output of commands has in common. Embed it.
type Result struct {
	OK        bool      `json:"ok"`
	Error     string    `json:"error,omitempty"`
	ErrorCode ErrorCode `json:"code,omitempty"`
}

// ResultOf returns the result of a command that has ended with err, which may be nil.
func ResultOf(err error) Result {
	if err == nil {
		return Result{OK: true}
	}
	return Result{Error: err.Error(), ErrorCode: CodeOf(err)}
}

// PrintJSON prints a value as one line of JSON, escaped by EscapeJSONForTerminal.
func PrintJSON(w io.Writer, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("print result: %w", err)
	}
	_, err = io.WriteString(w, EscapeJSONForTerminal(string(b))+"\n")
	return err
}
