// Go takes its default GODEBUG settings from the go.mod of the main module, which is not Troupe's if the binary is
// installed without a clone. These directives repeat what Troupe's go.mod says.
//
//go:debug default=go1.27
//go:debug x509negativeserial=1

package main
