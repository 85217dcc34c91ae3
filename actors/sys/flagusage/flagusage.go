// Package flagusage corrects the usage texts of command-line flags.
package flagusage

import "github.com/spf13/pflag"

// plainSwitch is a boolean flag's value without the method by which pflag recognizes one.
type plainSwitch struct{ pflag.Value }

// OmitSwitchValues keeps pflag from printing "[=true|false]" after each switch in a usage text.
func OmitSwitchValues(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "bool" {
			f.Value = plainSwitch{f.Value}
		}
	})
}
