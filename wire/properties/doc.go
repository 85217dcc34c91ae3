// Package properties reads the files in which people configure Java programs: Java's properties files, in
// whatever encoding an editor has saved them. It does not know what a key means.
//
//	bytes -> Decode -> Text -> Parse -> []Property
package properties
