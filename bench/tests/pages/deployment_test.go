//go:build integration

package pages

import (
	"strings"
	"testing"
)

func TestSubtrees_DocumentedDeploymentReachesTheMachines(t *testing.T) {
	t.Parallel()
	mirror, deploy, _ := strings.Cut(commandsOf(t, "subtrees", "## Deploy a directory"), "\n")
	out := carryOut(t, plain+`
await() { timeout 60 sh -c "until $1; do sleep 0.05; done"; }
mkdir -p app/.git
echo 'replicas: 3' > app/app.yaml
echo old > app/old.yaml
{ `+mirror+`
} 2>mirror.log
`+deploy+`
await '[ -s /var/lib/reloads ]'
echo 'replicas: 5' > app/app.yaml
rm app/old.yaml
`+deploy+`
await 'grep 5 /var/lib/reloads'
diff -r -x '.*' app /etc/app
troupe import /etc/app --as /config/app --prune --dry-run --exit-code
tr '\n' , < /var/lib/reloads
`, map[string]string{"systemctl": "#!/bin/sh\ncat /etc/app/* >> /var/lib/reloads\n"})
	wantInOrder(t, out, "Applied: 4 created", "-replicas: 3\n+replicas: 5", "The plan is atomic", "1 overwritten, 1 deleted", "app/ has 2 znodes",
		"replicas: 3,old,replicas: 5,")
}
