// Package keystore reads the formats in which ZooKeeper's servers and clients store keys and
// certificates: JKS and PKCS12, as Java's keytool writes them, and PEM. It recognizes a format by the
// content, not by the file's name. It opens no files itself, and no error shows a password.
package keystore
