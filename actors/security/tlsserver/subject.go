package tlsserver

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"
	"unicode/utf16"
)

// dnKeywords maps the OIDs of distinguished name attributes to Java's keywords. Java writes other attributes as OIDs.
var dnKeywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.9": "STREET",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

// attribute is one attribute of an X.500 distinguished name, with its encoded value.
type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

type attributeSET []attribute

// FormatSubject returns the subject of a certificate in the form that Java uses (RFC 2253), as it is in ACLs.
func FormatSubject(c *x509.Certificate) string {
	name, err := formatDN(c.RawSubject)
	if err != nil {
		return c.Subject.String() // fallback that should not occur, since the certificate has been parsed before
	}
	return name
}

// formatDN formats a DER-encoded distinguished name as Java does (RFC 2253).
func formatDN(der []byte) (string, error) {
	var name []attributeSET
	if _, err := asn1.Unmarshal(der, &name); err != nil {
		return "", err
	}
	var parts []string
	for _, n := range slices.Backward(name) {
		var values []string
		for _, a := range n {
			values = append(values, a.String())
		}
		parts = append(parts, strings.Join(values, "+"))
	}
	return strings.Join(parts, ","), nil
}

func (a attribute) String() string {
	keyword, known := dnKeywords[a.Type.String()]
	text, isText := textOf(a.Value)
	if !known || !isText {
		if !known {
			keyword = a.Type.String()
		}
		return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return keyword + "=" + escape(text)
}

// textOf decodes an ASN.1 string of a distinguished name. It returns false for other ASN.1 types.
func textOf(v asn1.RawValue) (string, bool) {
	switch v.Tag {
	case asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagIA5String, asn1.TagGeneralString:
		return string(v.Bytes), v.Class == asn1.ClassUniversal
	case asn1.TagT61String:
		runes := make([]rune, len(v.Bytes))
		for i, b := range v.Bytes {
			runes[i] = rune(b)
		}
		return string(runes), true
	case asn1.TagBMPString:
		units := make([]uint16, len(v.Bytes)/2)
		for i := range units {
			units[i] = uint16(v.Bytes[2*i])<<8 | uint16(v.Bytes[2*i+1])
		}
		return string(utf16.Decode(units)), true
	}
	return "", false
}

// escape puts backslashes before characters that would end a value, and before spaces at its ends.
func escape(s string) string {
	inner := strings.Trim(s, " \r\n")
	lead := strings.Index(s, inner)
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == 0:
			b.WriteString(`\00`)
			continue
		case strings.ContainsRune(",=+<>#;\"\\", r), i < lead, i >= lead+len(inner):
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
