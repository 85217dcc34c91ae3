package probe

import (
	"regexp"
	"strconv"

	"troupe/wire"
)

// Status is what srvr says of a server that serves.
type Status struct {
	Mode string    // such as standalone, leader or follower
	Zxid wire.Zxid // the last that the server has applied
}

var zxidLine = regexp.MustCompile(`(?m)^Zxid: 0x([0-9a-f]+)$`)

// ParseStatus parses an answer to srvr. It reports false for that of a server that does not serve.
func ParseStatus(answer string) (Status, bool) {
	mode, digits := modeLine.FindStringSubmatch(answer), zxidLine.FindStringSubmatch(answer)
	if mode == nil || digits == nil {
		return Status{}, false
	}
	zxid, err := strconv.ParseUint(digits[1], 16, 64)
	return Status{Mode: mode[1], Zxid: wire.Zxid(zxid)}, err == nil
}
