package proc

// Mount is a line of a process's mountinfo file.
type Mount struct {
	ID, Parent int
	Device     string // major:minor
	Root       string // what is mounted, as a path within the device's file system
	Point      string
	Type       string
	Options    string // those of the file system, separated by commas
}
