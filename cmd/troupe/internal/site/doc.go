// Package site keeps the directory with an ensemble's configuration and credentials, and makes the servers match it.
//
//	zoo.cfg, grants, jaas.conf     copied to every server, like ca.pem, secret and secret.accept
//	HOST.pem, HOST.backup.env      copied only to that server, as server.pem and backup.env
//	ca.key                         never copied
//	super.*, users/NAME            what the super user and each team need to connect
//	copies.log, site.json, new     what the commands have recorded
//
// The servers need only a shell and the package, of this release or the previous one. server.sh reports a server's state,
// and installs files. All decisions are made here, in planCopy.
//
// Every command can be killed and repeated: it first changes the directory, one file at a time, and then deploys all of it.
package site
