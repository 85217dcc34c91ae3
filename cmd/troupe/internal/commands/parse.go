package commands

import (
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/data/backup"
)

// Parse implements entrypoint.Commands.
func (t Tree) Parse(args []string, defaultConfig string) entrypoint.Command {
	root := t.NewRoot()
	cmd, rest, err := root.Find(normalizeLongFlags(root, t.NormalizeFlags(args)))
	if err != nil || cmd.Flags().Lookup("config") == nil {
		return entrypoint.Command{}
	}
	cmd.InitDefaultHelpFlag()
	flags := cmd.Flags()
	if cmd.ParseFlags(rest) != nil || flags.Changed("help") || cmd.ValidateArgs(flags.Args()) != nil {
		return entrypoint.Command{} // the command prints its help, or the error
	}
	c := entrypoint.Command{ConfigPath: flags.Lookup("config").Value.String()}
	if c.ConfigPath == "" {
		c.ConfigPath = defaultConfig
		c.HasNoConfig = flags.Changed("port")
	}
	c.Purpose = entrypoint.Purpose(cmd.Annotations[entrypoint.PurposeAnnotation])
	if from := flags.Lookup(cmd.Annotations[entrypoint.BackupFlagAnnotation]); from != nil && !backup.IsURL(from.Value.String()) {
		c.BackupDir = from.Value.String()
	}
	return c
}
