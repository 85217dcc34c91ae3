// Apply reads log records from standard input, each prefixed by a four-byte length, and applies them to a tree by the
// rules of the release in which it is built. After each record it prints the tree's digest, the error code, and whether
// there was a panic.
package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

func main() {
	out := bufio.NewWriter(os.Stdout)
	if err := errors.Join(apply(bufio.NewReader(os.Stdin), out), out.Flush()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func apply(in io.Reader, out io.Writer) error {
	t := znode.New()
	for {
		var length uint32
		if err := binary.Read(in, binary.BigEndian, &length); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		b := make([]byte, length)
		if _, err := io.ReadFull(in, b); err != nil {
			return err
		}
		r, err := schema.UnpackRecord(b)
		if err != nil {
			return err
		}
		r.Request, r.DecodeErr = wire.DecodeRequest(r.Op, r.Body)
		txn, o := znode.Evaluate(t, r)
		t.ApplyTxn(r, &txn, nil)
		if _, err := fmt.Fprintf(out, "%x %d %t\n", t.Digest(), o.Err, o.Panic != nil); err != nil {
			return err
		}
	}
}
