# The Debian package. VERSION, ARCH, PROGRAM and the folder TEXTS come from the release command.
name: troupe
version: ${VERSION}
arch: ${ARCH}
platform: linux
section: net
priority: optional
maintainer: The makers of Troupe
description: |
  coordination server that speaks the ZooKeeper client protocol
  Configuration, naming, locks, leader election and group membership for the
  clients, the zoo.cfg and the scripts that Apache ZooKeeper has.
depends: [passwd, procps] # procps has /bin/kill, for the unit's ExecReload
recommends: [logrotate]
scripts:
  preinstall: deb/preinst
  postinstall: deb/postinst
  preremove: deb/prerm
  postremove: deb/postrm
contents:
  - src: ${PROGRAM}
    dst: /usr/bin/troupe
    expand: true
    file_info: {mode: 0755}
  - {src: troupe, dst: /usr/bin/zkServer.sh, type: symlink}
  - {src: troupe, dst: /usr/bin/zkServer-initialize.sh, type: symlink}
  - {src: troupe, dst: /usr/bin/zkCli.sh, type: symlink}
  - {src: troupe, dst: /usr/bin/zkCleanup.sh, type: symlink}
  - src: zkEnv.sh
    dst: /usr/bin/zkEnv.sh
    file_info: {mode: 0644}
  - {src: "${TEXTS}/troupe.1.gz", dst: /usr/share/man/man1/troupe.1.gz, expand: true, file_info: {mode: 0644}}
  - {src: "${TEXTS}/troupe.bash", dst: /usr/share/bash-completion/completions/troupe, expand: true, file_info: {mode: 0644}}
  - {src: "${TEXTS}/_troupe", dst: /usr/share/zsh/vendor-completions/_troupe, expand: true, file_info: {mode: 0644}}
  - {src: "${TEXTS}/troupe.fish", dst: /usr/share/fish/vendor_completions.d/troupe.fish, expand: true, file_info: {mode: 0644}}
  - {src: "${TEXTS}/LICENSES", dst: /usr/share/doc/troupe/copyright, expand: true, file_info: {mode: 0644}}
  - {src: chart/monitoring/alerts.yml, dst: /usr/share/troupe/alerts.yml, file_info: {mode: 0644}}
  - {src: chart/monitoring/dashboard.json, dst: /usr/share/troupe/dashboard.json, file_info: {mode: 0644}}
  - src: deb/troupe.service
    dst: /usr/lib/systemd/system/troupe.service
    file_info: {mode: 0644}
  - src: deb/troupe-backup.service
    dst: /usr/lib/systemd/system/troupe-backup.service
    file_info: {mode: 0644}
  - {src: deb/backup.env, dst: /usr/share/troupe/backup.env, file_info: {mode: 0644}}
  # Don't change the two configuration files, not even their comments: for each one that the operator has edited,
  # an upgrade would ask which version to keep, and fail without a terminal.
  - src: zoo.cfg
    dst: /etc/troupe/zoo.cfg
    type: config|noreplace
    file_info: {mode: 0644}
  - src: deb/logrotate
    dst: /etc/logrotate.d/troupe
    type: config
    file_info: {mode: 0644}
