// Package cli is the shell, "troupe cli": zkCli's commands with zkCli's names,
// flags and output, on a terminal, from a pipe, or one command given as
// arguments.
//
// A line of input is split into words (tokenize.go), looked up in the table of commands (command.go),
// and its flags are parsed (flags.go). The command's function is in read.go, write.go, exact_data.go,
// watch.go, quota.go, session.go or reconfig.go. It writes to a result (result.go): lines of text or one JSON
// object, which the printer prints. Watch events come from the client's goroutine, and go to the
// same printer.
//
// Package wire/client talks to the servers. The shell adds what zkCli does beyond
// that: it checks paths before it sends them, walks trees (lister.go), and explains errors.
//
// # The line editor
//
// The shell has its own line editor (terminal.go), because it needs three things that no Go library has together: the
// cursor moves by grapheme clusters, so that Korean text, combining accents and emoji in paths stay whole; watch events
// are printed above the line while the user types; and names from the server are escaped before they are drawn.
// chzyer/readline, its fork ergochat/readline, and golang.org/x/term edit and measure single runes, and peterh/liner
// cannot print during a prompt. Bubble Tea's text input is a widget of a framework that would own the terminal.
package cli
