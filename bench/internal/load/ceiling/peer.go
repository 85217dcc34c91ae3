package ceiling

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
)

// The baseline's replication protocol, big-endian: the server sends each batch as a 4-byte length and its bytes, and a
// peer answers with the 8-byte count of the batches that it has synced so far.
const (
	batchHeaderSize = 4
	maxBatchBytes   = 64 << 20 // maximum batch size in bytes; more than all clients together have outstanding
	ackSize         = 8
	peerBufferBytes = 1 << 20 // bytes of a peer's input buffer
)

// ServePeer runs a replica of the baseline server's journal. It accepts one server at a time, and writes that server's
// batches to a file of journalBytes in dir. It returns when the listener is closed or the journal fails. Batches that arrive
// during an fsync share the next one.
func ServePeer(dir string, journalBytes int64, l net.Listener) error {
	j, err := openJournal(dir, journalBytes)
	if err != nil {
		return err
	}
	for {
		socket, err := l.Accept()
		if err != nil {
			return err
		}
		err = j.follow(socket)
		socket.Close()
		if errors.Is(err, errJournal) {
			return err
		}
	}
}

// follow appends the batches that arrive on a connection to the journal, until the sender closes the connection.
func (j *journal) follow(socket net.Conn) error {
	in := bufio.NewReaderSize(socket, peerBufferBytes)
	var pending []byte
	for received := uint64(0); ; {
		pending = pending[:0]
		for more := true; more; more = in.Buffered() >= batchHeaderSize {
			var err error
			pending, err = readBatch(in, pending)
			if err != nil {
				return err
			}
			received++
		}
		if err := j.write(pending); err != nil {
			return fmt.Errorf("%w: %w", errJournal, err)
		}
		if _, err := socket.Write(binary.BigEndian.AppendUint64(nil, received)); err != nil {
			return err
		}
	}
}

// readBatch waits for a whole batch and appends its bytes to those of earlier batches.
func readBatch(in *bufio.Reader, to []byte) ([]byte, error) {
	var head [batchHeaderSize]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return to, err
	}
	size := int(binary.BigEndian.Uint32(head[:]))
	if size > maxBatchBytes {
		return to, fmt.Errorf("batch of %d bytes", size)
	}
	at := len(to)
	to = slices.Grow(to, size)[:at+size]
	_, err := io.ReadFull(in, to[at:])
	return to, err
}

// peers are the replicas of the baseline server's journal.
type peers struct {
	sockets []net.Conn
	// Only the goroutine that syncs the journal uses sent and buf.
	sent uint64 // number of batches
	buf  []byte

	mu      sync.Mutex
	changed *sync.Cond
	durable []uint64 // by peer: how many batches it has made durable
	err     error    // why a peer has stopped answering
}

// connect connects to the peers. If any is unreachable or fails later, all writes fail.
func connect(addrs []string) (*peers, error) {
	p := &peers{durable: make([]uint64, len(addrs))}
	p.changed = sync.NewCond(&p.mu)
	for _, addr := range addrs {
		socket, err := net.Dial("tcp", addr)
		if err != nil {
			return nil, errors.Join(err, p.close())
		}
		p.sockets = append(p.sockets, socket)
	}
	for i := range p.sockets {
		go p.readAcks(i)
	}
	return p, nil
}

func (p *peers) close() error {
	var errs []error
	for _, s := range p.sockets {
		errs = append(errs, s.Close())
	}
	return errors.Join(errs...)
}

// readAcks reads a peer's acknowledgements.
func (p *peers) readAcks(i int) {
	in := bufio.NewReader(p.sockets[i])
	var ack [ackSize]byte
	for {
		_, err := io.ReadFull(in, ack[:])
		p.mu.Lock()
		if err != nil {
			p.err = fmt.Errorf("peer %v: %w", p.sockets[i].RemoteAddr(), err)
		} else {
			p.durable[i] = binary.BigEndian.Uint64(ack[:])
		}
		p.changed.Broadcast()
		p.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// send gives a batch to all peers.
func (p *peers) send(batch []byte) error {
	p.buf = append(binary.BigEndian.AppendUint32(p.buf[:0], uint32(len(batch))), batch...)
	p.sent++
	for _, s := range p.sockets {
		if _, err := s.Write(p.buf); err != nil {
			return err
		}
	}
	return nil
}

// awaitQuorum returns when the last batch is durable on a majority, this server included.
func (p *peers) awaitQuorum() error {
	needed := (len(p.sockets) + 1) / 2
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.err == nil {
		have := 0
		for _, n := range p.durable {
			if n >= p.sent {
				have++
			}
		}
		if have >= needed {
			return nil
		}
		p.changed.Wait()
	}
	return p.err
}
