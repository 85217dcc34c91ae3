package remote

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"troupe/cmd/troupe/cmdutil/output"
	"troupe/wire/properties"
)

// AuthEnvVar is the environment variable with credentials.
const AuthEnvVar = "TROUPE_AUTH"

// AuthFlags are the flags --auth and --auth-file, which take credentials as scheme:credential. A password on the
// command line is visible to other users while the process starts, so it can also come from a file, the environment or a prompt.
type AuthFlags struct {
	Credentials []string
	file        string
	fileFlag    *pflag.Flag // carries the FailureHint; nil if no command has these flags
}

// Bind adds the flags to a command. The string argument is help text that says what the credentials are for.
func (a *AuthFlags) Bind(cmd *cobra.Command, about string) {
	cmd.Flags().StringArrayVar(&a.Credentials, "auth", nil, about+"; without the password, as in digest:super, the command prompts for it")
	cmd.Flags().StringVar(&a.file, "auth-file", "", "a file with credentials in the format of --auth, one per line; or set $"+AuthEnvVar)
	a.fileFlag = cmd.Flags().Lookup("auth-file")
}

// Read returns the credentials. It prompts at the terminal for missing passwords.
func (a *AuthFlags) Read(errs io.Writer) (all []string, err error) {
	all = slices.Clone(a.Credentials)
	if slices.ContainsFunc(all, func(one string) bool { return !strings.Contains(one, ":") && one != "ip" && one != "x509" }) {
		return nil, output.Usagef("--auth: %w", errNoScheme)
	}
	if len(all) == 0 && a.file == "" {
		all, err = parseCredentials(os.Getenv(AuthEnvVar))
		if err != nil {
			return nil, output.Usagef("$%s: %w", AuthEnvVar, err)
		}
	}
	if a.file != "" {
		more, err := readCredentials(a.file)
		if err != nil {
			return nil, output.Usagef("--auth-file: %w", err)
		}
		if info, err := os.Stat(a.file); err == nil && info.Mode().Perm()&0o004 != 0 {
			fmt.Fprintf(errs, "warning: the password file is world-readable: run chmod o= %s\n", a.file)
		}
		all = append(all, more...)
		a.noteTrailingSpace(more)
	}
	for i, one := range all {
		_, name, _ := strings.Cut(one, ":")
		if !hasPassword(one) || name == "" || strings.Contains(name, ":") {
			continue
		}
		password, err := promptPassword(errs, "Password of "+name+": ")
		if err != nil {
			return nil, output.WithCode(output.Usage, err)
		}
		all[i] = one + ":" + password
	}
	return all, nil
}

const hintAnnotation = "failure-hint"

// noteTrailingSpace prepares the FailureHint for a password that ends in a space, which an editor does not show.
func (a *AuthFlags) noteTrailingSpace(credentials []string) {
	for _, one := range credentials {
		if password := passwordOf(one); a.fileFlag != nil && password != strings.TrimRightFunc(password, unicode.IsSpace) {
			hint := fmt.Sprintf("the password of %s in %s ends in a space, which counts as part of it", withoutPassword(one), a.file)
			a.fileFlag.Annotations = map[string][]string{hintAnnotation: {hint}}
		}
	}
}

// FailureHint returns what may be wrong with the credentials that a command has read, or "".
func FailureHint(cmd *cobra.Command) string {
	if flag := cmd.Flags().Lookup("auth-file"); flag != nil {
		return strings.Join(flag.Annotations[hintAnnotation], "")
	}
	return ""
}

// These limits apply to --auth-file, which may name a device or the wrong file by mistake.
const (
	maxAuthFileBytes = 64 << 10
	maxCredentials   = 100
)

// readCredentials returns the credentials in a file, which is in UTF-8 or UTF-16.
func readCredentials(path string) ([]string, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxAuthFileBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxAuthFileBytes {
		return nil, fmt.Errorf("%s exceeds the limit of %d KiB: want a line such as digest:super:PASSWORD", path, maxAuthFileBytes>>10)
	}
	text, err := properties.Decode(data)
	if err != nil {
		return nil, err
	}
	if before, _, isInvalid := strings.Cut(text.Content, string(unicode.ReplacementChar)); isInvalid {
		return nil, fmt.Errorf("%s: line %d is not valid UTF-8; save the file as UTF-8", path, strings.Count(before, "\n")+1)
	}
	if strings.TrimSpace(text.Content) == "" {
		return nil, fmt.Errorf("%s has no credentials: want a line such as digest:super:PASSWORD", path)
	}
	return parseCredentials(text.Content)
}

// errNoScheme reports a credential without a scheme. It does not quote the input, which may be a bare password.
var errNoScheme = errors.New("invalid credential: want a scheme and a user before the password, as in digest:super:PASSWORD")

// parseCredentials returns the lines of a text that are not blank. Blanks at the end of a line belong to its password.
func parseCredentials(text string) (all []string, err error) {
	for line := range strings.Lines(text) {
		line = strings.TrimRight(strings.TrimLeft(line, " \t"), "\r\n")
		switch {
		case strings.Contains(line, ":") && len(all) == maxCredentials:
			return nil, fmt.Errorf("more than %d credentials", maxCredentials)
		case strings.ContainsFunc(withoutPassword(line), func(r rune) bool { return !unicode.IsGraphic(r) }):
			// Prompts and errors show the scheme and the user, so they must be safe on a terminal.
			return nil, fmt.Errorf("the scheme or user of credential %d has a control character", len(all)+1)
		case strings.Contains(line, ":"):
			all = append(all, line)
		case line != "":
			return nil, errNoScheme
		}
	}
	return all, nil
}

// withoutPassword returns the scheme and user of a credential.
func withoutPassword(credential string) string {
	parts := strings.SplitN(credential, ":", 3)
	return strings.Join(parts[:min(2, len(parts))], ":")
}

// promptPassword reads a password from the terminal without echo. If a signal ends the process meanwhile, the
// terminal is restored first.
func promptPassword(errs io.Writer, prompt string) (string, error) {
	in := int(os.Stdin.Fd())
	before, err := term.GetState(in)
	if err != nil {
		return "", fmt.Errorf("the password is missing, and there is no terminal to ask for it: use --auth-file, or set the environment variable %s",
			AuthEnvVar)
	}
	signals, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT, syscall.SIGHUP)
	defer signal.Stop(signals)
	defer close(done)
	go func() {
		select {
		case s := <-signals:
			_ = term.Restore(in, before) // fails if the terminal is gone
			fmt.Fprintln(errs)
			os.Exit(128 + int(s.(syscall.Signal))) // as a shell reports death by that signal
		case <-done:
		}
	}()
	fmt.Fprint(errs, prompt)
	password, err := term.ReadPassword(in)
	fmt.Fprintln(errs)
	return string(password), err
}
