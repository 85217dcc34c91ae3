package history

import (
	"encoding/base64"
	"strconv"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// ZnodeValue is the data and the ACL of a znode. Password hashes are masked.
type ZnodeValue struct {
	Data    *string  `json:"data,omitempty"`   // the data, if they are text
	Base64  string   `json:"base64,omitempty"` // the data, if they are binary
	ACL     []string `json:"acl"`
	Version int32    `json:"version"`
}

func valueOf(z *schema.Znode) *ZnodeValue {
	if z == nil {
		return nil
	}
	v := &ZnodeValue{ACL: encodeACL(*z.ACL), Version: z.Version}
	v.Data, v.Base64 = encodeData(z.Data)
	return v
}

func (v *ZnodeValue) String() string {
	return formatData(v.Data, v.Base64) + "  version " + strconv.Itoa(int(v.Version)) + "  " + formatACL(v.ACL)
}

// RequestedValue is the data, the ACL, or both, that a request asks for. Password hashes are masked.
type RequestedValue struct {
	Data   *string  `json:"data,omitempty"`   // the data, if they are text
	Base64 string   `json:"base64,omitempty"` // the data, if they are binary
	ACL    []string `json:"acl,omitempty"`
}

// requestedBy returns nil for an operation that has no value.
func requestedBy(op wire.Request) *RequestedValue {
	v := new(RequestedValue)
	switch op := op.(type) {
	case *wire.Create:
		v.Data, v.Base64 = encodeData(op.Data)
		v.ACL = encodeACL(op.ACL)
	case *wire.SetData:
		v.Data, v.Base64 = encodeData(op.Data)
	case *wire.SetACL:
		v.ACL = encodeACL(op.ACL)
	default:
		return nil
	}
	return v
}

func (v *RequestedValue) String() string {
	var parts []string
	if v.Data != nil || v.Base64 != "" {
		parts = append(parts, formatData(v.Data, v.Base64))
	}
	if v.ACL != nil {
		parts = append(parts, formatACL(v.ACL))
	}
	return strings.Join(parts, "  ")
}

func encodeData(data []byte) (text *string, binary string) {
	if subtree.IsText(data) {
		return new(string(data)), ""
	}
	return nil, base64.StdEncoding.EncodeToString(data)
}

func encodeACL(acl []wire.ACL) (entries []string) {
	for _, a := range znode.MaskACL(acl) {
		entries = append(entries, a.ID.Scheme+":"+a.ID.ID+":"+a.Perms.Letters())
	}
	return entries
}

func formatData(text *string, binary string) string {
	if text != nil {
		return strconv.Quote(*text)
	}
	return "base64:" + binary
}

func formatACL(entries []string) string { return "acl " + quoteIfNeeded(strings.Join(entries, ",")) }
