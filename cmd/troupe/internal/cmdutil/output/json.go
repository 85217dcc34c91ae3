package output

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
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

// PrintSuccess prints one JSON object that has "ok":true and the fields of a struct, which may be nil.
func PrintSuccess(w io.Writer, fields any) error {
	if chosen, ok := fields.(*any); ok { // the command has chosen its result while it ran
		fields = *chosen
	}
	b, err := json.Marshal(fields)
	if err != nil {
		return fmt.Errorf("print result: %w", err)
	}
	rest, isObject := strings.CutPrefix(string(b), "{")
	if !isObject || rest == "}" {
		return PrintJSON(w, ResultOf(nil))
	}
	if long, ok := fields.(LongResult); ok {
		return printLong(w, "{"+strings.TrimSuffix(rest, "}"), long)
	}
	return PrintJSON(w, json.RawMessage(`{"ok":true,`+rest))
}

// LongResult is a result with one more field, an array that may be too long to have in memory.
type LongResult interface {
	// JSONArray returns the field's name, and a function that passes each element to print.
	JSONArray() (name string, each func(print func(any)) error)
}

// printLong prints the beginning of a JSON object, the result's array, and the fields of a Result. Those come last, because
// reading the array can fail after a part of it was printed.
func printLong(w io.Writer, beginning string, result LongResult) (err error) {
	out, separator := bufio.NewWriter(w), ""
	name, each := result.JSONArray()
	fmt.Fprintf(out, "%s,%q:[", EscapeJSONForTerminal(beginning), name)
	unread := each(func(element any) {
		b, failed := json.Marshal(element)
		fmt.Fprint(out, separator, EscapeJSONForTerminal(string(b)))
		separator, err = ",", cmp.Or(err, failed)
	})
	err = cmp.Or(err, unread)
	outcome, _ := json.Marshal(ResultOf(err)) // a Result has only strings and a bool
	fmt.Fprintf(out, "],%s\n", EscapeJSONForTerminal(string(outcome[1:])))
	if err = cmp.Or(err, out.Flush()); err != nil {
		return &ExitError{Status: 1, Err: err} // no second object must follow
	}
	return nil
}

// BindJSON adds the flag --json. Package commands prints the object of a command that fails.
func BindJSON(cmd *cobra.Command, asJSON *bool) {
	cmd.Flags().BoolVar(asJSON, "json", false, "print one JSON object")
}

// WithJSON adds --json to a command that prints its progress as it goes, and fills in the struct that result points to.
// With the flag, that text goes to the standard error, and the standard output has only the result.
func WithJSON(cmd *cobra.Command, result any) *cobra.Command {
	var asJSON bool
	BindJSON(cmd, &asJSON)
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !asJSON {
			return run(cmd, args)
		}
		out := cmd.OutOrStdout()
		cmd.SetOut(cmd.ErrOrStderr())
		if err := run(cmd, args); err != nil {
			return err
		}
		return PrintSuccess(out, result)
	}
	return cmd
}

// IsJSON reports whether the user has passed --json.
func IsJSON(cmd *cobra.Command) bool {
	f := cmd.Flags().Lookup("json")
	return f != nil && f.Value.String() == "true"
}
