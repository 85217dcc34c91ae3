version: 2
updates:
  # The binary embeds the versions and licenses of its modules. On a pull request for the directory /, also run:
  #   go test -tags integration ./cmd/troupe/internal/commands/helpcmd/license -update
  #   go mod tidy -C cmd/release
  - package-ecosystem: gomod
    directories: [/, /cmd/release, /.ci/tools]
    schedule:
      interval: weekly
    groups:
      modules:
        update-types: [minor, patch]
  - package-ecosystem: pip
    directory: /.ci/tools/python
    schedule:
      interval: weekly
  - package-ecosystem: npm
    directory: /.ci/tools/javascript
    schedule:
      interval: weekly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
