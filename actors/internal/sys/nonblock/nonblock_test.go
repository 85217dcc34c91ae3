package nonblock

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"syscall"
	"testing"
)

// socketPair returns the descriptors of two connected, non-blocking sockets, and a function that closes the first.
func socketPair(t *testing.T) (first, second uintptr, closeFirst func() error) {
	t.Helper()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	var files [2]*os.File
	for i, fd := range fds {
		if err := syscall.SetNonblock(fd, true); err != nil {
			t.Fatal(err)
		}
		files[i] = os.NewFile(uintptr(fd), "socket")
		t.Cleanup(func() { _ = files[i].Close() }) // the test may have closed it
	}
	return uintptr(fds[0]), uintptr(fds[1]), files[0].Close
}

// readAll appends what has arrived.
func readAll(t *testing.T, fd uintptr, got []byte) []byte {
	t.Helper()
	for buffer := make([]byte, 64<<10); ; {
		n, err := syscall.Read(int(fd), buffer)
		if errors.Is(err, syscall.EAGAIN) {
			return got
		}
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, buffer[:n]...)
	}
}

// writers has each function of the package, as one that returns how many bytes it has written.
var writers = map[string]func(fd uintptr, b []byte) (int, error){
	"Write": func(fd uintptr, b []byte) (int, error) {
		unwritten, err := Write(fd, b)
		return len(b) - len(unwritten), err
	},
	"WriteParts": func(fd uintptr, b []byte) (int, error) { return WriteParts(fd, slices.Collect(slices.Chunk(b, 1000))) },
}

func TestWrite_TransfersMoreThanTheSocketHolds(t *testing.T) {
	want := make([]byte, 4<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want) // never fails
	for name, write := range writers {
		writer, reader, _ := socketPair(t)
		var got []byte
		timesFull := 0
		for sent := 0; sent < len(want); {
			n, err := write(writer, want[sent:])
			if err != nil {
				t.Fatal(name, err)
			}
			sent += n
			if n == 0 {
				timesFull++
				got = readAll(t, reader, got)
			}
		}
		if got = readAll(t, reader, got); timesFull == 0 || !bytes.Equal(got, want) {
			t.Errorf("%s: the socket was full %d times; %d bytes arrived, equal: %v", name, timesFull, len(got), bytes.Equal(got, want))
		}
	}
}

func TestWrite_ReportsAClosedPeer(t *testing.T) {
	_, socket, closePeer := socketPair(t)
	if err := closePeer(); err != nil {
		t.Fatal(err)
	}
	for name, write := range writers {
		if n, err := write(socket, []byte("x")); n != 0 || !errors.Is(err, syscall.EPIPE) {
			t.Errorf("%s = %d, %v, want 0 and EPIPE", name, n, err)
		}
	}
}
