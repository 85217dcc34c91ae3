package adminapi

import (
	"strconv"
	"strings"

	"troupe/wire"
)

// Zxid is a zxid that is a hexadecimal string in JSON, such as "0x100000001".
type Zxid wire.Zxid

func (z Zxid) String() string { return wire.Zxid(z).String() }

// MarshalText implements encoding.TextMarshaler.
func (z Zxid) MarshalText() ([]byte, error) { return []byte(z.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (z *Zxid) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(strings.TrimPrefix(string(text), "0x"), 16, 64)
	*z = Zxid(n)
	return err
}
