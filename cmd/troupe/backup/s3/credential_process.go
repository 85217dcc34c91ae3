package s3

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
)

const (
	// maxProcessOutput limits each of a credential process's two output streams.
	maxProcessOutput = 1 << 20
	// maxProcessReason is how much of the end of its standard error an error quotes.
	maxProcessReason = 1000
	// processWaitDelay is how long its children may keep its output open after it has ended.
	processWaitDelay = 5 * time.Second
)

// labeledSecret matches secrets that nobody has returned yet, as in the trace of a credential process that fails.
var labeledSecret = regexp.MustCompile(`(?i)((?:access_?key_?id|secret_?access_?key|session_?token)\\?["']?\s*[:=]\s*\\?["']?)[\w+/=.-]{8,}`)

// process is the command line of a credential_process. It is run as the AWS CLI runs it. The SDK's own way needs a shell,
// which the static image lacks, mixes the program's standard error into the log, and quotes its output in errors.
type process string

// processError is the failure of a credential process. Its text has nothing of the process's standard output.
type processError struct{ reason string }

func (e *processError) Error() string { return e.reason }

// Retrieve implements aws.CredentialsProvider.
func (p process) Retrieve(ctx context.Context) (aws.Credentials, error) {
	args, err := p.args()
	if err != nil {
		return aws.Credentials{}, &processError{err.Error()}
	}
	var stdout, stderr limitedBuffer
	c, err := processcreds.NewProviderCommand(processcreds.NewCommandBuilderFunc(func(ctx context.Context) (*exec.Cmd, error) {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Stdin = os.Stdin
		cmd.Stdout = &stdout
		cmd.Stderr = &stderr
		cmd.WaitDelay = processWaitDelay
		return cmd, nil
	})).Retrieve(ctx)
	if err == nil {
		return c, nil
	}
	_, hasFailed := errors.AsType[*exec.ExitError](err)
	hasNotStarted := errors.As(err, new(*exec.Error)) || errors.As(err, new(*os.PathError))
	reason := args[0] + " did not print valid credentials: want JSON with Version 1, AccessKeyId, SecretAccessKey, and any Expiration in RFC 3339 format"
	switch {
	case stdout.isFull || stderr.isFull:
		reason = fmt.Sprintf("%s printed more than %d MiB", args[0], maxProcessOutput>>20)
	case hasFailed, hasNotStarted, errors.Is(err, exec.ErrWaitDelay):
		reason = fmt.Sprintf("%s: %v", args[0], errors.Unwrap(err)) // the SDK says whether it timed out
	}
	if said := labeledSecret.ReplaceAllString(strings.Join(strings.Fields(stderr.content.String()), " "), "$1[redacted]"); said != "" {
		reason += fmt.Sprintf(": %q", said[max(0, len(said)-maxProcessReason):])
	}
	return aws.Credentials{}, &processError{reason}
}

// args splits the command line at white space, with the quotes and backslashes of a POSIX shell, and expands nothing.
func (p process) args() (args []string, err error) {
	line := string(p)
	if _, err := exec.LookPath(line); err == nil { // a path with spaces, whose quotes the SDK has removed
		return []string{line}, nil
	}
	var word strings.Builder
	var quote byte
	inWord := false
	for i := 0; i < len(line); i++ {
		c := line[i]
		isEscape := c == '\\' && i+1 < len(line) && (quote == 0 || quote == '"' && (line[i+1] == '"' || line[i+1] == '\\'))
		switch {
		case isEscape:
			i++
			word.WriteByte(line[i])
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote == 0 && (c == ' ' || c == '\t' || c == '\n'):
			if inWord {
				args = append(args, word.String())
			}
			word.Reset()
			inWord = false
			continue
		default:
			word.WriteByte(c)
		}
		inWord = true
	}
	if inWord {
		args = append(args, word.String())
	}
	if quote != 0 || len(args) == 0 {
		return nil, errors.New("the command is empty, or lacks a closing quotation mark")
	}
	return args, nil
}

// restoreQuotes undoes the SDK's removal of the quotation marks at both ends of a value, which turns
// `"/opt/my tool" --user "a b"` into `/opt/my tool" --user "a b`.
func restoreQuotes(value, files string) string {
	for _, quote := range []string{`"`, `'`} {
		if strings.Contains(value, quote) && strings.Contains(files, quote+value+quote) {
			return quote + value + quote
		}
	}
	return value
}

// limitedBuffer fails once it would exceed maxProcessOutput, which closes the process's pipe.
type limitedBuffer struct {
	content bytes.Buffer
	isFull  bool
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.content.Len()+len(p) > maxProcessOutput {
		b.isFull = true
		return 0, errors.New("too much output")
	}
	return b.content.Write(p)
}
