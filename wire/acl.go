package wire

import "bytes"

// Perm is a set of permissions.
type Perm int32

// The permissions of an ACL.
const (
	PermRead   Perm = 1
	PermWrite  Perm = 2
	PermCreate Perm = 4
	PermDelete Perm = 8
	PermAdmin  Perm = 16
	PermAll    Perm = 31
)

// permLetters has the letters of the permissions, in the order in which zkCli prints them.
const permLetters = "cdrwa"

var permOfLetter = map[rune]Perm{'c': PermCreate, 'd': PermDelete, 'r': PermRead, 'w': PermWrite, 'a': PermAdmin}

// Letters returns the permissions in zkCli notation, such as "cdrwa".
func (p Perm) Letters() (letters string) {
	for _, l := range permLetters {
		if p&permOfLetter[l] != 0 {
			letters += string(l)
		}
	}
	return letters
}

// ParsePerms parses permissions in zkCli notation. It also returns the letters that it does not know.
func ParsePerms(letters string) (p Perm, unknown []rune) {
	for _, l := range letters {
		p |= permOfLetter[l]
		if permOfLetter[l] == 0 {
			unknown = append(unknown, l)
		}
	}
	return p, unknown
}

// ID is an identity under an authentication scheme.
type ID struct{ Scheme, ID string }

// ACL grants permissions to an id.
type ACL struct {
	Perms Perm
	ID    ID
}

// OpenACL gives everybody all permissions.
var OpenACL = []ACL{{PermAll, ID{"world", "anyone"}}}

// ReadACL lets everybody read.
var ReadACL = []ACL{{PermRead, ID{"world", "anyone"}}}

// NullID represents an ACL id that is null on the wire, which ZooKeeper rejects. It is not a valid id in any scheme.
const NullID = "\x00"

const minACLBytes = 12 // minimum encoded size of an ACL entry: perms and two empty strings

func (e *Encoder) acls(v []ACL) {
	e.Int32(int32(len(v)))
	for _, a := range v {
		e.Int32(int32(a.Perms))
		e.String(a.ID.Scheme)
		e.String(a.ID.ID)
	}
}

func (d *Decoder) acls() []ACL {
	d.noACL = bytes.HasPrefix(d.buf, nullLength)
	n := d.Count(minACLBytes)
	if n == 0 {
		return nil
	}
	v := make([]ACL, n)
	for i := range v {
		v[i] = ACL{Perm(d.Int32()), ID{Scheme: d.String()}}
		id, null := d.nullString()
		if null {
			id = NullID
		}
		v[i].ID.ID = id
	}
	return v
}
