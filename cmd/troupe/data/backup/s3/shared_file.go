package s3

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"strings"

	"troupe/wire/properties"
)

// maxSharedFileBytes limits the size of AWS's config and credentials files.
const maxSharedFileBytes = 4 << 20

// sharedFile is AWS's config file or its credentials file. The SDK parses these files, but skips in silence a file that
// it cannot open and a line that it does not understand. The next source of credentials or Amazon's endpoint would then
// take the place of what the user has configured, so the files are checked first.
type sharedFile struct {
	path   string
	exists bool
	text   string // as the SDK is to read it; "" if err is set
	// needsCopy means that the SDK would not get text from path, as when the file has a byte order mark.
	needsCopy bool
	err       error
}

// readSharedFile reads and checks a file. A missing file is no error.
func readSharedFile(kind, path string, keepsQuotes bool) sharedFile {
	f := sharedFile{path: path}
	info, err := os.Stat(path)
	if err == nil {
		f.exists = true
		f.needsCopy = !info.Mode().IsRegular()
		err = f.read(keepsQuotes)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.err = fmt.Errorf("cannot read the AWS %s file %s: %w", kind, path, err)
	}
	return f
}

// validLine matches a blank line, a comment, a section's header, a setting, or an indented line that continues one.
var validLine = regexp.MustCompile(`^(\s*$|\s*[#;]|\s*\[.*\]\s*([#;].*)?$|\s*[^\[\s].*[=:]|\s+[^\[\s])`)

func (f *sharedFile) read(keepsQuotes bool) error {
	in, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer in.Close()
	data, err := io.ReadAll(io.LimitReader(in, maxSharedFileBytes+1))
	if err != nil {
		return err
	}
	if len(data) > maxSharedFileBytes {
		return fmt.Errorf("it exceeds the limit of %d MiB", maxSharedFileBytes>>20)
	}
	decoded, err := properties.Decode(data)
	if err != nil {
		return err
	}
	for i, line := range strings.Split(decoded.Content, "\n") {
		if !validLine.MatchString(line) { // the error does not quote the line, which may hold a secret
			return fmt.Errorf("it is malformed: line %d is neither [SECTION] nor KEY = VALUE", i+1)
		}
	}
	f.text = sectionHeader.ReplaceAllStringFunc(maskCommands(decoded.Content), maskCommentSigns)
	if !keepsQuotes {
		f.text = sectionHeader.ReplaceAllStringFunc(f.text, unquoteHeader)
	}
	f.text = defaultHeader.ReplaceAllString(f.text, "${1}[default]")
	f.text = indentedIdentity.ReplaceAllString(f.text, "$1")
	f.needsCopy = f.needsCopy || f.text != string(data)
	return nil
}

// unquoteHeader removes the quotation marks with which the AWS CLI writes [profile 'night backup'], and which the SDK takes
// for a part of the name.
func unquoteHeader(header string) string {
	if quotedHeader.MatchString(header) {
		header = quotation.ReplaceAllString(header, "$1$2")
	}
	return header
}

// maskCommentSigns masks the signs in a section's name for which the SDK would add its settings to the previous section.
func maskCommentSigns(name string) string {
	return commentSign.ReplaceAllStringFunc(name, maskSyntax.Replace)
}

var (
	sectionHeader = regexp.MustCompile(`(?m)^[ \t]*\[([^\]\n]*)\]`)
	quotedHeader  = regexp.MustCompile(`^[ \t]*\[[ \t]*(?:profile|sso-session|services)[ \t]+['"]`)
	quotation     = regexp.MustCompile(`'([^']*)'|"([^"]*)"`)
	commentSign   = regexp.MustCompile(`[#;]`)
	// defaultHeader matches the default profile's other name. If a file has both, the SDK drops the section [default].
	defaultHeader = regexp.MustCompile(`(?m)^([ \t]*)\[profile[ \t]+default\]`)
	// indentedIdentity matches an indented setting that decides the identity. None is ever nested, but the SDK would take
	// it for a part of an empty setting above it, such as "aws_session_token =".
	indentedIdentity = regexp.MustCompile(`(?im)^[ \t]+((?:(?:aws|credential|sso|role)_\w+|source_profile|web_identity_token_file|external_id|mfa_serial)[ \t]*[=:])`)
	// storeSetting matches the settings that say where the store is.
	storeSetting = regexp.MustCompile(`(?im)^([ \t]*)((?:region|endpoint_url)[ \t]*[=:])`)
	// tuning matches the settings that decide neither the identity nor the store, and whose values the SDK validates.
	tuning = regexp.MustCompile(`(?im)^([ \t]*)((?:retry_mode|max_attempts|defaults_mode|account_id_endpoint_mode|disable_clock_skew_correction|\w+_(?:checksum|compression)\w*)[ \t]*[=:])`)
	// sourceReference matches the settings by which a profile refers to a source of credentials.
	sourceReference = regexp.MustCompile(`(?im)^([ \t]*)((?:source_profile|credential_source|sso_session)[ \t]*[=:])`)
)

// ignore hides settings from the SDK. It renames them, so that the lines that continue them stay theirs.
func (f *sharedFile) ignore(settings *regexp.Regexp) {
	text := settings.ReplaceAllString(f.text, "${1}ignored_$2")
	f.needsCopy = f.needsCopy || text != f.text
	f.text = text
}

// withPaths calls use with paths from which the SDK can read the files' text once. The SDK accepts only paths, so a copy
// is passed through a pipe, which keeps its secrets off the disk.
func withPaths(files []sharedFile, use func(paths []string) error) error {
	paths := make([]string, len(files))
	for i, f := range files {
		switch {
		case f.text == "":
			paths[i] = os.DevNull
		case !f.needsCopy:
			paths[i] = f.path
		default:
			r, w, err := os.Pipe()
			if err != nil {
				return err
			}
			defer r.Close()
			go func() {
				defer w.Close()
				_, _ = w.WriteString(f.text) // fails only if use has returned without reading
			}()
			paths[i] = fmt.Sprintf("/dev/fd/%d", r.Fd())
			if _, err := os.Stat(paths[i]); err != nil {
				return fmt.Errorf("cannot pass %s to AWS's SDK: %w", f.path, err)
			}
		}
	}
	return use(paths)
}
