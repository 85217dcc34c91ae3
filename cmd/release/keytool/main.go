// Keytool stands in for Java's keytool in the container image, for the two calls with which Bitnami's Helm chart converts
// its certificates.
package main

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

func main() {
	if err := keytool(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "keytool:", err)
		os.Exit(1)
	}
}

// options parses single-dash options, such as -in FILE, into a map. The options listed in flags take no value.
func options(args []string, flags ...string) map[string]string {
	given := map[string]string{}
	for i := 0; i < len(args); i++ {
		name := args[i]
		switch {
		case slices.Contains(flags, name), !strings.HasPrefix(name, "-"), i+1 == len(args):
			given[name] = "yes"
		default:
			i++
			given[name] = args[i]
		}
	}
	return given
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
	return errors.New("this image has no Java: only -importkeystore and -import are supported")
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
