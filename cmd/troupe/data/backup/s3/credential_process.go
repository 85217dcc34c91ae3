package s3

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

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
// which the static image lacks, mixes the program's standard error into the log, and quotes its output in errors. It also
// demands a Version in that output, which 0.10.0 did not.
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
	ctx, cancel := context.WithTimeout(ctx, processcreds.DefaultTimeout)
	defer cancel()
	var stdout, stderr limitedBuffer
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stdin = os.Stdin
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	cmd.WaitDelay = processWaitDelay
	var printed processcreds.CredentialProcessResponse
	var reason string
	switch err := cmd.Run(); {
	case stdout.isFull || stderr.isFull:
		reason = fmt.Sprintf("%s printed more than %d MiB", args[0], maxProcessOutput>>20)
	case err != nil && ctx.Err() != nil:
		reason = fmt.Sprintf("%s timed out: %v", args[0], err)
	case err != nil:
		reason = fmt.Sprintf("%s: %v", args[0], err)
	case json.Unmarshal(stdout.content.Bytes(), &printed) != nil, printed.AccessKeyID == "", printed.SecretAccessKey == "":
		reason = args[0] + " did not print valid credentials: want JSON with AccessKeyId, SecretAccessKey, and any Expiration in RFC 3339 format"
	default:
		return aws.Credentials{
			AccessKeyID:     printed.AccessKeyID,
			SecretAccessKey: printed.SecretAccessKey,
			SessionToken:    printed.SessionToken,
			CanExpire:       printed.Expiration != nil,
			Expires:         aws.ToTime(printed.Expiration),
		}, nil
	}
	if said := labeledSecret.ReplaceAllString(strings.Join(strings.Fields(stderr.content.String()), " "), "$1[redacted]"); said != "" {
		reason += fmt.Sprintf(": %q", said[max(0, len(said)-maxProcessReason):])
	}
	return aws.Credentials{}, &processError{reason}
}

// args splits the command line at white space, with the quotes and backslashes of a POSIX shell, and expands nothing.
// 0.10.0 knew no quoting, so a mark that cannot be meant as such stays in its word, as in o'brien and CORP\bob.
func (p process) args() (args []string, err error) {
	line := unmaskSyntax.Replace(string(p))
	var word strings.Builder
	var quote byte
	inWord := false
	for i := 0; i < len(line); i++ {
		c := line[i]
		isEscape := c == '\\' && i+1 < len(line) && (quote == 0 || quote == '"' && (line[i+1] == '"' || line[i+1] == '\\'))
		switch {
		case !inWord && (c == '#' || c == ';'): // a comment
			i = len(line)
			continue
		case quote == 0 && isPartOfName(line, i):
			word.WriteByte(c)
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
	if len(args) == 1 {
		if _, err := exec.LookPath(args[0]); err != nil { // in an INI file, a whole value may be quoted
			args = strings.Fields(args[0])
		}
	}
	if quote != 0 || len(args) == 0 {
		return nil, errors.New("the command is empty, or lacks a closing quotation mark")
	}
	return args, nil
}

// isPartOfName reports whether line[i] is a backslash that escapes nothing, or an apostrophe that begins no quotation.
func isPartOfName(line string, i int) bool {
	isLetter := func(at int) bool {
		return at >= 0 && at < len(line) && (line[at] >= utf8.RuneSelf || unicode.IsLetter(rune(line[at])) || unicode.IsDigit(rune(line[at])))
	}
	isBetweenLetters := func(at int) bool { return isLetter(at-1) && isLetter(at+1) }
	switch line[i] {
	case '\\':
		return isLetter(i + 1)
	case '\'':
		distance := 1 + strings.IndexByte(line[i+1:], '\'')
		return distance == 0 || isBetweenLetters(i) && isBetweenLetters(i+distance)
	}
	return false
}

// The SDK's parser removes quotation marks from both ends of a value, and cuts it at " #" or " ;" even between them. It
// turns `"/opt/my tool" --user "a b"` into `/opt/my tool" --user "a b`. So these characters pass through the parser as
// ones from Unicode's private use area.
var (
	quotedCommand = regexp.MustCompile(`(?im)^[ \t]*credential_process[ \t]*[=:].*["'].*`)
	maskSyntax    = strings.NewReplacer(`"`, "\ue000", `'`, "\ue001", "#", "\ue002", ";", "\ue003")
	unmaskSyntax  = strings.NewReplacer("\ue000", `"`, "\ue001", `'`, "\ue002", "#", "\ue003", ";")
)

// maskCommands prepares the text of a shared file for the SDK's parser.
func maskCommands(text string) string {
	return quotedCommand.ReplaceAllStringFunc(text, maskSyntax.Replace)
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
