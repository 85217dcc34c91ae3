package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

// options parses single-dash options, such as -in FILE, into a map. The options listed in flags take no value. A word
// that is not an option is stored under the key "command".
func options(args []string, flags ...string) map[string]string {
	given := map[string]string{}
	for i := 0; i < len(args); i++ {
		name := args[i]
		switch {
		case !strings.HasPrefix(name, "-"):
			given["command"] = name
		case strings.Contains(" "+strings.Join(flags, " ")+" ", " "+name+" "), i+1 == len(args):
			given[name] = "yes"
		default:
			i++
			given[name] = args[i]
		}
	}
	return given
}

// openssl emulates the openssl command, only to convert PEM files to a PKCS12 key store.
func openssl(args []string) error {
	o := options(args, "-export", "-nodes")
	if o["command"] != "pkcs12" || o["-export"] == "" {
		return errors.New("only this is there: openssl pkcs12 -export -in CERTIFICATES -inkey KEY -passout pass:PASSWORD -out FILE")
	}
	pair, err := tls.LoadX509KeyPair(o["-in"], o["-inkey"])
	if err != nil {
		return err
	}
	var chain []*x509.Certificate
	for _, der := range pair.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		chain = append(chain, c)
	}
	return storeWriter(o["-out"])(pkcs12.Modern.Encode(pair.PrivateKey, chain[0], chain[1:], strings.TrimPrefix(o["-passout"], "pass:")))
}

// storeWriter returns a function that writes a key store to a file.
func storeWriter(path string) func([]byte, error) error {
	return func(store []byte, err error) error {
		if err != nil {
			return err
		}
		return os.WriteFile(path, store, 0o600)
	}
}

// keytool emulates Java's keytool, only to copy a PKCS12 key store or to build a trust store from a PEM file.
func keytool(args []string) error {
	o := options(args, "-importkeystore", "-import", "-importcert", "-noprompt", "-trustcacerts")
	switch {
	case o["-importkeystore"] != "":
		data, err := os.ReadFile(o["-srckeystore"])
		if err != nil {
			return err
		}
		key, certificate, authorities, err := pkcs12.DecodeChain(data, o["-srcstorepass"])
		if err != nil {
			return fmt.Errorf("%s: %w", o["-srckeystore"], err)
		}
		return storeWriter(o["-destkeystore"])(pkcs12.Modern.Encode(key, certificate, authorities, o["-deststorepass"]))
	case o["-import"] != "", o["-importcert"] != "":
		authorities, err := certificates(o["-file"])
		if err != nil {
			return err
		}
		return storeWriter(o["-keystore"])(pkcs12.Modern.EncodeTrustStore(authorities, o["-storepass"]))
	}
	return errors.New("only -importkeystore and -import are there")
}

func certificates(path string) (all []*x509.Certificate, err error) {
	rest, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no certificate", path)
	}
	return all, nil
}
