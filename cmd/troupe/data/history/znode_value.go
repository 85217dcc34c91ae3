package history

import (
	"encoding/base64"
	"strconv"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/data/subtree"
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
	v := &ZnodeValue{Version: z.Version}
	if content := string(z.Data); subtree.IsText(z.Data) {
		v.Data = &content
	} else {
		v.Base64 = base64.StdEncoding.EncodeToString(z.Data)
	}
	for _, a := range znode.MaskACL(*z.ACL) {
		v.ACL = append(v.ACL, a.ID.Scheme+":"+a.ID.ID+":"+a.Perms.Letters())
	}
	return v
}

func (v *ZnodeValue) String() string {
	data := "base64:" + v.Base64
	if v.Data != nil {
		data = strconv.Quote(*v.Data)
	}
	return data + "  version " + strconv.Itoa(int(v.Version)) + "  acl " + quoteIfNeeded(strings.Join(v.ACL, ","))
}
