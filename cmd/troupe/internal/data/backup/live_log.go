package backup

import (
	"context"
	"io"

	"troupe/actors/config"
	"troupe/wire/schema"
)

// fetchLogTail fetches the transactions after the end of the backup from the running servers, and calls the callback for each.
func fetchLogTail(ctx context.Context, dir storage, m *Manifest, cfg *config.Config, o Options, do func(*schema.Record) error) error {
	servers, err := newSources(cfg, &o)
	if err != nil {
		return err
	}
	t := &run{Options: o, servers: servers, dir: dir, manifest: m}
	defer t.close()
	err = t.readNewLog(ctx, func(c *logReader, log *logResponse) (err error) {
		for err = c.skipKnown(); err == nil && Zxid(c.lastZxid) < log.lastZxid; {
			var r *schema.Record
			r, _, err = readRecord(c.in, c.lastZxid)
			if err == nil {
				c.lastZxid, err = r.Zxid, do(r)
			}
		}
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return err
	})
	if IsAuthError(err) && o.Auth != "" && cfg != nil {
		o.Auth = "" // retry without the user's credentials, as the server's own OS user
		return fetchLogTail(ctx, dir, m, cfg, o, do)
	}
	return err
}
