package etcd

import (
	"context"
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers in etcd's rpc.proto.
const (
	fieldHeader   = 1 // of StatusResponse
	fieldLeader   = 4 // of StatusResponse
	fieldMemberID = 2 // of ResponseHeader
)

// Leader returns the address of the member that leads, or "" if none of them does.
func Leader(ctx context.Context, addrs []string) (string, error) {
	for _, addr := range addrs {
		c, err := Dial(addr)
		if err != nil {
			return "", err
		}
		var status []byte
		err = c.conn.Invoke(ctx, "/etcdserverpb.Maintenance/Status", []byte{}, &status)
		if err = errors.Join(err, c.Close()); err != nil {
			return "", err
		}
		header, _ := protowire.ConsumeBytes(fieldOf(status, fieldHeader))
		member, _ := protowire.ConsumeVarint(fieldOf(header, fieldMemberID))
		leader, _ := protowire.ConsumeVarint(fieldOf(status, fieldLeader))
		if leader != 0 && leader == member {
			return addr, nil
		}
	}
	return "", nil
}

// fieldOf returns the encoded value of a message's field, or nil if it is missing.
func fieldOf(message []byte, wanted protowire.Number) []byte {
	for len(message) > 0 {
		number, _, length := protowire.ConsumeField(message)
		if length < 0 {
			break
		}
		if number == wanted {
			return message[protowire.SizeTag(number):length]
		}
		message = message[length:]
	}
	return nil
}
