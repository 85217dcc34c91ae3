// Package grants tests that real servers keep teams apart, on the client port, on the admin port and in the commands, and that
// real applications work under a grant. It contains only tests.
package grants
