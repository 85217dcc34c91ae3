package metrics

// Mailboxes has mailbox statistics for all actors of one kind.
type Mailboxes struct {
	Actors         int
	QueuedMessages int // number of messages in all mailboxes
	MaxQueueLength int // number of messages in the fullest mailbox
}

// Add returns the statistics with one more mailbox, of the given length.
func (m Mailboxes) Add(waiting int) Mailboxes {
	return Mailboxes{m.Actors + 1, m.QueuedMessages + waiting, max(m.MaxQueueLength, waiting)}
}
