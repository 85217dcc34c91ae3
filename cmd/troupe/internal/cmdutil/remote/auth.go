package remote

import (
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

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire/credentials"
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

// Bind adds the flags to a command. about is help text that says what the credentials are for.
func (a *AuthFlags) Bind(cmd *cobra.Command, about string) {
	cmd.Flags().StringArrayVar(&a.Credentials, "auth", nil, about+"; without the password, as in digest:super, the command prompts for it")
	cmd.Flags().StringVar(&a.file, "auth-file", "", "a file with credentials in the format of --auth, one per line; or set $"+AuthEnvVar)
	a.fileFlag = cmd.Flags().Lookup("auth-file")
}

// Read returns the credentials. It prompts at the terminal for missing passwords.
func (a *AuthFlags) Read(errs io.Writer) (all []string, err error) {
	all = slices.Clone(a.Credentials)
	if slices.ContainsFunc(all, func(one string) bool { return !strings.Contains(one, ":") && one != "ip" && one != "x509" }) {
		return nil, output.Usagef("--auth: %w", credentials.ErrNoScheme)
	}
	if len(all) == 0 && a.file == "" {
		all, err = credentials.ParseAuth(os.Getenv(AuthEnvVar))
		if err != nil {
			return nil, output.Usagef("$%s: %w", AuthEnvVar, err)
		}
	}
	if a.file != "" {
		more, err := credentials.ReadAuthFile(a.file)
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
func (a *AuthFlags) noteTrailingSpace(all []string) {
	for _, one := range all {
		if password := passwordOf(one); a.fileFlag != nil && password != strings.TrimRightFunc(password, unicode.IsSpace) {
			hint := fmt.Sprintf("the password of %s in %s ends in a space, which counts as part of it", credentials.WithoutPassword(one), a.file)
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
