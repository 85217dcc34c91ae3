package config

import (
	"fmt"
	"slices"
	"strings"

	"troupe/actors/security/grants"
	"troupe/wire/peermsg"
	"troupe/wire/properties"
)

// grantsKey has the form of a custom provider, because release 0.14.0 refuses to start with one. It would ignore any other
// new key, and a rollback would then open the tree.
const grantsKey = "authProvider.grants"

// maxGrantsFileSize is enough for more than 100,000 grants.
const maxGrantsFileSize = 16 << 20

// wordsWithPaths show every team's paths to anybody.
var wordsWithPaths = []string{"dump", "wchc", "wchp"}

// GrantsDisableWord reports whether a four-letter word is off because of grants, whatever the whitelist says.
func (c *Config) GrantsDisableWord(word string) bool {
	return c.Grants != nil && slices.Contains(wordsWithPaths, word)
}

// CurrentGrants returns the most recently reloaded grants, or nil if the configuration has none.
func (c *Config) CurrentGrants() *grants.Table { return c.WithCurrentCredentials().Grants }

// checkGrants reads the grants file, and refuses the settings that would lead around it.
func (p *parser) checkGrants() {
	e, ok := p.entries[grantsKey]
	if !ok || p.rejected[e.name] {
		return
	}
	if !p.onDisk {
		p.refuse(e, "this key refers to a file, so it can be used only in a configuration that is loaded from disk")
		return
	}
	if !p.cfg.Admin.SuperUsersOnly {
		p.invalidValue(p.entries[superUsersOnlyKey], "with "+grantsKey+", only super users may administer, since an administrator can export every znode")
	}
	if p.cfg.OldPasswords {
		p.invalidValue(p.entries["sessionPasswords"], "with "+grantsKey+", a session's password must be random, or another team could resume and close the session")
	}
	p.cfg.CredentialFiles = append(p.cfg.CredentialFiles, e.value)
	all, err := readGrants(e.value)
	if err != nil {
		p.invalidValue(e, err.Error())
		return
	}
	p.cfg.Grants = grants.NewTable(all)
	p.warnOfUnusableGrants(e, all)
	p.warnOfDisabledWords()
}

// warnOfDisabledWords explains a refusal that would otherwise blame the whitelist, in ZooKeeper's words.
func (p *parser) warnOfDisabledWords() {
	listed := slices.DeleteFunc(slices.Clone(wordsWithPaths), func(word string) bool { return !p.cfg.FourLetterWords[word] })
	if len(listed) > 0 {
		p.warn(p.entries[fourLetterWordsKey], "with "+grantsKey+", the words that show paths are refused in spite of this whitelist: "+
			strings.Join(listed, ", "))
	}
}

func readGrants(path string) ([]grants.Grant, error) {
	data, err := properties.ReadFilePrefix(path, maxGrantsFileSize+1)
	if err != nil {
		return nil, err
	}
	if len(data) > maxGrantsFileSize {
		return nil, fmt.Errorf("the file has more than %d MiB", maxGrantsFileSize>>20)
	}
	text, err := properties.Decode(data)
	if err != nil {
		return nil, err
	}
	return grants.Parse([]byte(text.Content))
}

// warnOfUnusableGrants names the first identity as which no client can authenticate, which is usually a typo.
func (p *parser) warnOfUnusableGrants(e entry, all []grants.Grant) {
	l := &p.cfg.Secure.Login
	i := slices.IndexFunc(all, func(g grants.Grant) bool {
		if g.Identity.Scheme == "x509" {
			return !p.tls.secure.TLSEnabled()
		}
		return l.Kerberos == nil && len(l.Passwords(g.Identity.ID)) == 0
	})
	if i < 0 || p.rejected[jaasKey] {
		return
	}
	why := "the JAAS file has no such user"
	if all[i].Identity.Scheme == "x509" {
		why = "the server has no TLS port for clients"
	}
	name, _, hasSuffix := strings.Cut(all[i].Identity.ID, ":") // what follows may be a password, from a copied --auth
	if hasSuffix && all[i].Identity.Scheme == "sasl" {
		why = "the name is followed by a colon, but a grant has neither a password nor an ACL's permissions"
	}
	p.warn(e, fmt.Sprintf("no client can use the grant of %s to %s:%s: %s",
		properties.TruncateAndEscape(all[i].Path), all[i].Identity.Scheme, properties.TruncateAndEscape(name), why))
}

func (c *Config) describeGrantChanges(next *Config) (all []string) {
	if c.Grants == next.Grants {
		return nil
	}
	for _, g := range c.Grants.Without(next.Grants) {
		all = append(all, fmt.Sprintf("removed the grant %q", g))
	}
	for _, g := range next.Grants.Without(c.Grants) {
		all = append(all, fmt.Sprintf("added the grant %q", g))
	}
	return all
}

// PeerEnforcesGrants reports whether a peer's shared settings say that it has a grants file.
func PeerEnforcesGrants(theirs []peermsg.Setting) bool {
	return valueOf(theirs, grantsKey) == yesOrNo(true)
}
