package authn

import (
	"regexp"
	"strings"
)

// x509Scheme is the scheme that identifies a client by its TLS certificate; see package tlsserver.
type x509Scheme struct{ rejectAllScheme }

func (x509Scheme) Matches(acl, id string) bool { return acl == id }

// attributePattern matches the beginning of one part of a certificate's subject, with the attribute names that
// Java knows.
var attributePattern = regexp.MustCompile(`(?i)^\s*((OID\.)?\d+(\.\d+)+|CN|C|L|S|ST|O|OU|T|IP|STREET|DC|DNQUALIFIER|DNQ|SURNAME|` +
	`GIVENNAME|INITIALS|GENERATION|EMAIL|EMAILADDRESS|UID|SERIALNUMBER)\s*=`)

// IsValidID reports whether id has the form of a certificate's subject: NAME=value, separated by
// commas.
func (x509Scheme) IsValidID(id string) bool {
	quoted, begin := false, 0
	for i := 0; i <= len(id); i++ {
		switch {
		case i < len(id) && id[i] == '\\':
			i++
			if i == len(id) {
				return false
			}
		case i < len(id) && id[i] == '"':
			quoted = !quoted
		case i == len(id) || !quoted && strings.IndexByte(",;+", id[i]) >= 0:
			if !attributePattern.MatchString(id[begin:i]) {
				return id == ""
			}
			begin = i + 1
		}
	}
	return !quoted
}
