package nonblock

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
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

func TestWriteAndRead_TransferMoreThanTheSocketHolds(t *testing.T) {
	want := make([]byte, 4<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want) // never fails

	for _, size := range []int{1000, 1 << 20} { // below and above the limit for a raw system call
		writer, reader, _ := socketPair(t)
		var got []byte
		timesFull, buffer := 0, make([]byte, size)
		for sent := 0; sent < len(want); {
			part := want[sent:min(sent+size, len(want))]
			unwritten, err := Write(writer, part)
			if err != nil {
				t.Fatal(err)
			}
			sent += len(part) - len(unwritten)
			if len(unwritten) > 0 {
				timesFull++
			} else if sent < len(want) {
				continue
			}
			for n := -1; n != 0; got = append(got, buffer[:n]...) {
				n, err = Read(reader, buffer)
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		if timesFull == 0 || !bytes.Equal(got, want) {
			t.Errorf("parts of %d bytes: the socket was full %d times; %d bytes arrived, equal: %v", size, timesFull, len(got), bytes.Equal(got, want))
		}
	}
}

func TestWriteAndRead_ReportAClosedPeer(t *testing.T) {
	_, socket, closePeer := socketPair(t)
	if n, err := Read(socket, make([]byte, 1)); n != 0 || err != nil {
		t.Errorf("Read without data = %d, %v, want 0, nil", n, err)
	}
	if _, err := Read(socket, nil); !errors.Is(err, io.ErrShortBuffer) {
		t.Errorf("Read into an empty buffer: %v, want io.ErrShortBuffer", err)
	}
	if err := closePeer(); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(socket, make([]byte, 1)); err != io.EOF {
		t.Errorf("Read: %v, want io.EOF", err)
	}
	if unwritten, err := Write(socket, []byte("x")); len(unwritten) != 1 || !errors.Is(err, syscall.EPIPE) {
		t.Errorf("Write = %q, %v, want the data and EPIPE", unwritten, err)
	}
}
