// Package disk shows what a power loss leaves of the files of unchanged programs. Only tests import it.
//
// Mount puts a file system in user space (FUSE) over a directory. It keeps the files in memory, and records each
// operation that changes or syncs something as a Step. After the run, Recording.ImageAfterPowerLoss returns the files as a loss of
// power after any step may have left them. So one run yields every moment at which the power could have failed.
//
// The disk promises what POSIX promises, and no more:
//
//   - A sync of a file makes its data and its size durable, but not its name.
//   - A sync of a directory makes the names in it durable: new, removed and changed ones. It does not make the
//     directory's own name durable.
//   - A rename is atomic, and so is a write within a sector of 512 bytes.
//   - The LossMode decides about all else.
//
// The mount is in a mount namespace of its own, and only processes that are started with Disk.Enter see it. The process
// that serves it therefore never waits for itself, and the kernel removes the mount however that process ends. This
// needs Linux, /dev/fuse and the right to mount. There are no links and no special files.
package disk
