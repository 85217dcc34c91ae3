package tlsserver

import (
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"troupe/wire"
)

// Types of subject alternative names, by their X.509 tags.
const (
	sanEmail     = 1
	altDNS       = 2
	altDirectory = 4
	altURI       = 6
	altAddress   = 7
	sanObjectID  = 8
)

// altTypeNames names the supported types of subject alternative names in messages.
var altTypeNames = map[int]string{
	sanEmail: "email address", altDNS: "DNS name", altDirectory: "directory name",
	altURI: "URI", altAddress: "IP address", sanObjectID: "object identifier",
}

var altExtension = asn1.ObjectIdentifier{2, 5, 29, 17}

// altNames returns a certificate's alternative names of one kind, in the form that Java uses.
func altNames(c *x509.Certificate, kind int) (names []string, err error) {
	for _, e := range c.Extensions {
		if !e.Id.Equal(altExtension) {
			continue
		}
		var all []asn1.RawValue
		if _, err := asn1.Unmarshal(e.Value, &all); err != nil {
			return nil, err
		}
		for _, n := range all {
			if n.Class != asn1.ClassContextSpecific || n.Tag != kind {
				continue
			}
			name, err := altText(n)
			if err != nil {
				return nil, err
			}
			names = append(names, name)
		}
	}
	return names, nil
}

func altText(n asn1.RawValue) (string, error) {
	switch n.Tag {
	case sanEmail, altDNS, altURI:
		return string(n.Bytes), nil
	case altDirectory:
		return formatDN(n.Bytes)
	case altAddress:
		a, ok := netip.AddrFromSlice(n.Bytes)
		if !ok {
			return "", errors.New("a subject alternative name in the client's certificate is not a valid IP address")
		}
		return wire.FormatIPLikeJava(a.Unmap()), nil
	case sanObjectID:
		var id asn1.ObjectIdentifier
		_, err := asn1.UnmarshalWithParams(n.FullBytes, &id, "tag:"+strconv.Itoa(sanObjectID))
		return id.String(), err
	}
	return "", fmt.Errorf("ssl.x509.clientCertIdSanMatchType=%d is not a supported type of subject alternative name; "+
		"want 1 (email address), 2 (DNS name), 4 (directory name), 6 (URI), 7 (IP address) or 8 (object identifier)", n.Tag)
}

// byAltName extracts a client's ACL identity from the one subject alternative name that matches the rule.
func byAltName(c *x509.Certificate, rule *AltName) (string, error) {
	names, err := altNames(c, rule.Kind)
	if err != nil {
		return "", err
	}
	var fitting []string
	for _, n := range names {
		if rule.Match.MatchString(n) {
			fitting = append(fitting, n)
		}
	}
	if len(fitting) != 1 {
		return "", fmt.Errorf("the client's certificate must have exactly one subject alternative name of type %s that matches "+
			"ssl.x509.clientCertIdSanMatchRegex, but %d of %d match", altTypeNames[rule.Kind], len(fitting), len(names))
	}
	found := rule.Extract.FindStringSubmatch(fitting[0])
	if found == nil || found[rule.Group] == "" {
		return "", fmt.Errorf("cannot derive the client's identity from its certificate: "+
			"ssl.x509.clientCertIdSanExtractRegex extracts nothing from the subject alternative name %s", strings.ToValidUTF8(fitting[0], "?"))
	}
	return found[rule.Group], nil
}
