package config

import (
	"fmt"
	"os"

	"troupe/actors/security/tlsstore"
)

// secretVariable is the environment variable with the quorum secret.
const secretVariable = "TROUPE_QUORUM_SECRET"

const minSecretBytes = 16 // minimum length in bytes; a shorter secret could be guessed

// Secret is a quorum secret. Printing a Config does not reveal it.
type Secret []byte

func (s Secret) String() string { return fmt.Sprintf("%d bytes", len(s)) }

// secretSource is one source of the quorum secret: a key, a file or the environment.
type secretSource struct {
	entry
	value string
}

// readSecrets reads the secret from the file that the configuration names, and from the environment.
func (p *parser) readSecrets() {
	if e, ok := p.entries["quorumSecretFile"]; ok && !p.rejected[e.name] {
		p.cfg.CredentialFiles = append(p.cfg.CredentialFiles, e.value)
		value, err := tlsstore.ReadSecret(e.value)
		if err != nil {
			p.invalidValue(e, err.Error())
		} else {
			p.secrets = append(p.secrets, secretSource{e, value})
			p.warnIfWorldReadable(e, e.value)
		}
	}
	if e, ok := p.entries["quorumSecret"]; ok && !p.rejected[e.name] {
		p.warnIfWorldReadable(e, e.file)
	}
	if value, ok := os.LookupEnv(secretVariable); ok {
		e := entry{key: secretVariable, file: "environment", name: secretVariable}
		p.secrets = append(p.secrets, secretSource{e, value})
	}
	p.readAcceptedSecrets()
}

// warnIfWorldReadable warns if every user of the machine can read a file with a secret.
func (p *parser) warnIfWorldReadable(e entry, path string) {
	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o004 != 0 {
		p.warn(e, fmt.Sprintf("the secret is world-readable: run chmod o= %s", path))
	}
}

// checkSecrets sets the quorum secret, if all its sources agree.
func (p *parser) checkSecrets() {
	if !p.cfg.Ensemble() {
		return
	}
	for i, s := range p.secrets {
		switch first := p.secrets[0]; {
		case len(s.value) < minSecretBytes:
			p.refuse(s.entry, fmt.Sprintf("the secret has %d bytes; want %d or more, such as the output of 'openssl rand -hex 32'",
				len(s.value), minSecretBytes))
		case p.sslQuorum:
			p.refuse(s.entry, "a quorum secret cannot be combined with sslQuorum=true; remove one of the two")
		case s.value != first.value:
			p.refuse(s.entry, fmt.Sprintf("differs from the secret in %s; keep one", first.key))
		case i == 0:
			p.cfg.QuorumSecret = Secret(s.value)
		}
	}
}
