package ldb

import "github.com/syndtr/goleveldb/leveldb"

// transaction atomically writes data that may be too large for memory. It blocks all other writes to the database until
// Commit or Discard.
type transaction struct {
	db    *DB
	tr    *leveldb.Transaction
	ended bool
}

// Begin opens a transaction. It fails after any earlier write error.
func (d *DB) Begin() (*transaction, error) {
	if err := d.BeginOp(); err != nil {
		return nil, err
	}
	err := d.WriteFailure()
	if err == nil {
		var tr *leveldb.Transaction
		tr, err = d.LevelDB.OpenTransaction()
		if err == nil {
			return &transaction{db: d, tr: tr}, nil
		}
		d.stopWrites(err)
		err = d.WriteFailure()
	}
	d.EndOp()
	return nil, err
}

// stopWrites stops all writes after a transaction has failed to begin or commit. LevelDB then still holds locks on which
// its Close would block forever, after it has stopped the compactions. So Close runs in a background goroutine.
func (d *DB) stopWrites(err error) {
	d.Disk.StopWrites(err)
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.stuck {
		d.stuck = true
		go func() { _ = d.LevelDB.Close() }()
	}
}

func (t *transaction) Write(b *leveldb.Batch) error {
	if err := t.tr.Write(b, nil); err != nil {
		t.db.Disk.StopWrites(err)
		return t.db.WriteFailure()
	}
	return nil
}

// Commit makes the transaction durable. If that fails, LevelDB retries for seconds, but Commit returns as soon as
// writing has stopped.
func (t *transaction) Commit() error {
	done := make(chan error, 1)
	go func() { done <- t.tr.Commit() }()
	var err error
	select {
	case err = <-done:
	case <-t.db.Disk.failure.done():
		err = t.db.Disk.WriteFailure()
	}
	t.ended = true
	if err != nil {
		t.db.stopWrites(err)
		err = t.db.WriteFailure()
	}
	t.db.EndOp()
	return err
}

// Discard drops the transaction, unless it has ended.
func (t *transaction) Discard() {
	if !t.ended {
		t.ended = true
		t.tr.Discard()
		t.db.EndOp()
	}
}
