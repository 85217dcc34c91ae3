package etcd

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers of PutRequest and RangeRequest in etcd's rpc.proto. The two requests are encoded here because etcd's
// client library would be linked into the server's binary, and would appear in its vulnerability scans.
const (
	fieldKey          = 1
	fieldValue        = 2 // field of PutRequest
	fieldSerializable = 7 // field of RangeRequest
)

// Client is one gRPC connection to one member. It is safe for concurrent use.
type Client struct{ conn *grpc.ClientConn }

// Dial returns a client for the member at addr. It connects on first use.
func Dial(addr string) (*Client, error) {
	conn, err := grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(rawCodec{})))
	return &Client{conn}, err
}

// Close closes the connection.
func (c *Client) Close() error { return c.conn.Close() }

// Put sets the value of a key.
func (c *Client) Put(ctx context.Context, key string, value []byte) error {
	request := protowire.AppendTag(encodeKey(key), fieldValue, protowire.BytesType)
	var reply []byte
	return c.conn.Invoke(ctx, "/etcdserverpb.KV/Put", protowire.AppendBytes(request, value), &reply)
}

// Get reads a key, and fails if the reply is too short to hold a value of the expected size. The read is serializable:
// like a ZooKeeper read, it is answered from the member's own state.
func (c *Client) Get(ctx context.Context, key string, size int) error {
	request := protowire.AppendTag(encodeKey(key), fieldSerializable, protowire.VarintType)
	var reply []byte
	if err := c.conn.Invoke(ctx, "/etcdserverpb.KV/Range", protowire.AppendVarint(request, 1), &reply); err != nil {
		return err
	}
	if len(reply) < len(key)+size {
		return fmt.Errorf("get %s: the reply has %d bytes, too few for a value of %d", key, len(reply), size)
	}
	return nil
}

func encodeKey(key string) []byte {
	return protowire.AppendString(protowire.AppendTag(nil, fieldKey, protowire.BytesType), key)
}

// rawCodec passes encoded protobuf messages through: requests as []byte, replies as *[]byte.
type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }

func (rawCodec) Marshal(v any) ([]byte, error) { return v.([]byte), nil }

func (rawCodec) Unmarshal(data []byte, v any) error {
	*v.(*[]byte) = data
	return nil
}
