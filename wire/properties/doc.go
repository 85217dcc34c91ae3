// Package properties reads the files in which people configure Java programs: Java's properties files, in
// UTF-8 or UTF-16. It does not know what a key means.
//
//	bytes -> Decode -> Text -> Parse -> []Property
package properties
