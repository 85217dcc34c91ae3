package quorum

import (
	"fmt"
	"strings"

	"troupe/wire"
)

// JoinIDs formats server ids with a separator.
func JoinIDs(ids []wire.ServerID, separator string) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = fmt.Sprint(id)
	}
	return strings.Join(words, separator)
}

// NameServers names servers in a sentence: "server 2", or "servers 2, 3 and 5".
func NameServers(ids []wire.ServerID) string {
	switch len(ids) {
	case 0:
		return "no server"
	case 1:
		return fmt.Sprint("server ", ids[0])
	}
	last := len(ids) - 1
	return fmt.Sprintf("servers %s and %d", JoinIDs(ids[:last], ", "), ids[last])
}
