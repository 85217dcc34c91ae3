// Package sharedflags has the flags that commands of several groups share, with the behaviour behind them.
package sharedflags
