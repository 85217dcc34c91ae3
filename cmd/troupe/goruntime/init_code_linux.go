package goruntime

import (
	"fmt"
	"os"
	"reflect"
	"strings"

	"golang.org/x/sys/unix"
)

// unmapInitCode takes the binary's code out of the resident set. The kernel maps it again from the page cache where it is
// needed. Every linked package runs its initialization in every process, and the kernel maps the code around each page
// fault, so a server would otherwise keep the code of all commands resident, such as AWS's SDK.
func unmapInitCode() error {
	code, err := readCodeMapping()
	if err != nil || code.isModified {
		return err
	}
	if _, _, errno := unix.Syscall(unix.SYS_MADVISE, code.start, code.end-code.start, unix.MADV_DONTNEED); errno != 0 {
		return fmt.Errorf("madvise: %w", errno)
	}
	return nil
}

// mapping is a range of addresses in /proc/self/smaps.
type mapping struct {
	start, end  uintptr
	residentKiB int
	// isModified means that the file cannot bring all pages back, as when a debugger has set breakpoints, or a packer has
	// unpacked the code.
	isModified bool
}

func readCodeMapping() (mapping, error) {
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		return mapping{}, err
	}
	return findMapping(string(smaps), reflect.ValueOf(findMapping).Pointer())
}

// findMapping returns the mapping that contains an address.
func findMapping(smaps string, address uintptr) (m mapping, err error) {
	for line := range strings.Lines(smaps) {
		key, rest, _ := strings.Cut(line, " ")
		switch {
		case !strings.HasSuffix(key, ":"):
			m = mapping{}
			_, err = fmt.Sscanf(key, "%x-%x", &m.start, &m.end)
		case address < m.start || address >= m.end:
		case key == "Rss:":
			_, err = fmt.Sscan(rest, &m.residentKiB)
		case key == "Anonymous:", key == "Swap:":
			m.isModified = m.isModified || strings.TrimSpace(rest) != "0 kB"
			if key == "Swap:" { // it follows the other two
				return m, nil
			}
		}
		if err != nil {
			return mapping{}, fmt.Errorf("/proc/self/smaps: %q: %w", line, err)
		}
	}
	return mapping{}, fmt.Errorf("/proc/self/smaps does not describe the address %#x", address)
}
