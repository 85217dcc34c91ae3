package sasl

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Names maps Kerberos principals to ACL ids.
type Names struct {
	Rules                   []Rule // the first matching rule gives the short name; no rules means DEFAULT
	Realm                   string // the default realm
	RemoveHost, RemoveRealm bool   // leave these parts out of the id
}

// Rule is one of Hadoop's auth_to_local rules: DEFAULT, or RULE:[n:format](match)s/from/to/g. DEFAULT is for
// principals of the default realm, whose short name is the first component.
type Rule struct {
	components     int    // 0 for DEFAULT
	format         string // $0 is the realm, $1 the first component, $2 the host
	match, pattern *regexp.Regexp
	replacement    string // the replacement; $1 refers to a capture group of the pattern
	replaceAll     bool   // replace every match, not only the first (the g flag)
}

// ID returns the id of a principal in ACLs: its short name, with the host and the realm unless these are removed.
// If no rule fits, the id is the whole principal.
func (n *Names) ID(principal string) string {
	name, realm, hasRealm := strings.Cut(principal, "@")
	service, host, hasHost := strings.Cut(name, "/")
	if strings.ContainsAny(host, "/") || strings.ContainsAny(realm, "/@") {
		return principal
	}
	id, ok := n.shortName(service, host, realm, hasHost, hasRealm)
	if !ok {
		return principal
	}
	if hasHost && !n.RemoveHost {
		id += "/" + host
	}
	if hasRealm && !n.RemoveRealm {
		id += "@" + realm
	}
	return id
}

// shortName returns the short name of a principal, and false if no rule fits.
func (n *Names) shortName(service, host, realm string, hasHost, hasRealm bool) (string, bool) {
	if !hasRealm {
		return service, !hasHost
	}
	parts := []string{realm, service}
	if hasHost {
		parts = append(parts, host)
	}
	rules := n.Rules
	if len(rules) == 0 {
		rules = []Rule{{}}
	}
	for _, r := range rules {
		if id, fits := r.apply(parts, n.Realm); fits {
			return id, !strings.ContainsAny(id, "/@")
		}
	}
	return "", false
}

// apply returns the short name of a principal, and false if the rule does not fit. parts are the realm and the
// components.
func (r *Rule) apply(parts []string, realm string) (string, bool) {
	if r.components == 0 {
		return parts[1], parts[0] == realm
	}
	if len(parts)-1 != r.components {
		return "", false
	}
	base := parameterPattern.ReplaceAllStringFunc(r.format, func(p string) string {
		n, _ := strconv.Atoi(p[1:]) // cannot fail: ParseRules has validated the format
		return parts[n]
	})
	if r.match != nil && !r.match.MatchString(base) {
		return "", false
	}
	if r.pattern == nil {
		return base, true
	}
	if r.replaceAll {
		return r.pattern.ReplaceAllString(base, r.replacement), true
	}
	at := r.pattern.FindStringSubmatchIndex(base)
	if at == nil {
		return base, true
	}
	return base[:at[0]] + string(r.pattern.ExpandString(nil, r.replacement, base, at)) + base[at[1]:], true
}

var (
	parameterPattern = regexp.MustCompile(`\$\d+`)
	rulePattern      = regexp.MustCompile(`^\s*(?:(DEFAULT)|RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:s/([^/]*)/([^/]*)/(g)?)?)`)
)

// ParseRules parses a string of rules.
func ParseRules(s string) ([]Rule, error) {
	var rules []Rule
	for rest := s; strings.TrimSpace(rest) != ""; {
		m := rulePattern.FindStringSubmatch(rest)
		if m == nil {
			return nil, fmt.Errorf("invalid auth_to_local rule: want DEFAULT or RULE:[n:format](match)s/from/to/ at %q", strings.TrimSpace(rest))
		}
		rest = rest[len(m[0]):]
		r, err := newRule(m)
		if err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	return rules, nil
}

// newRule builds a Rule from the submatches of the regular expression rulePattern.
func newRule(m []string) (r Rule, err error) {
	if m[1] != "" {
		return Rule{}, nil
	}
	r = Rule{format: m[3], replacement: parameterPattern.ReplaceAllStringFunc(m[6], func(p string) string { return "${" + p[1:] + "}" }),
		replaceAll: m[7] != ""}
	r.components, err = strconv.Atoi(m[2])
	if err != nil || r.components < 1 || r.components > 2 {
		return r, fmt.Errorf("invalid auth_to_local rule: the number of principal components (the n in RULE:[n:format]) is %s, but must be 1 or 2", m[2])
	}
	for _, p := range parameterPattern.FindAllString(r.format, -1) {
		if n, err := strconv.Atoi(p[1:]); err != nil || n > r.components {
			return r, fmt.Errorf("invalid auth_to_local rule: its format refers to component %s, "+
				"but the rule applies to principals with only %d components", p, r.components)
		}
	}
	if m[4] != "" {
		r.match, err = regexp.Compile(`^(?:` + m[4] + `)$`)
		if err != nil {
			return r, err
		}
	}
	if m[5] != "" {
		r.pattern, err = regexp.Compile(m[5])
	}
	return r, err
}
