//go:build integration

package pages

import (
	"os/exec"
	"testing"

	"troupe/bench/tests/servertest"
)

func TestRecipes_NginxStepsWorkOnStockDebian(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.RequireDependency(t, exec.Command("/usr/sbin/nginx", "-v").Run())
	steps := stepsOf(t, "recipes", "## Feed a list of instances to nginx", 3)
	carryOut(t, localServer+`mount -t tmpfs none /var/log
mount -t tmpfs none /run
export TMPDIR=$PWD
mkdir /var/log/nginx /var/lib/nginx
sed -i 's/^user .*/user root;/' /etc/nginx/nginx.conf # an unprivileged namespace has no other user
trap '[ $? = 0 ] || cat mirror.log web-*.log' EXIT
answers() { curl -fsS http://localhost/ | grep "$1"; }
service nginx start
answers 'Welcome to nginx'
`+steps[1]+`{ `+steps[2]+`} 2>mirror.log
{ `+substitute(t, steps[3], "done\n", "instances=\"$instances $!\"\ndone\n")+`} >>greeting
grep -x 'Hello from 800[12]' greeting
await sh -c 'test $(wc -l </etc/nginx/web.servers) = 2'
await answers 'Hello from 8001'
await answers 'Hello from 8002'

# nginx rejects an address, and can still be restarted.
troupe cli create /services/web/invalid 127.0.0.1:port
await grep 'check command has rejected' mirror.log
grep 'invalid port' mirror.log
service nginx restart
answers Hello
troupe cli delete /services/web/invalid

# The last entry disappears while its instance still serves.
python3 -m http.server --bind 127.0.0.1 8003 2>web-8003.log &
troupe register /services/web --data 127.0.0.1:8003 --health-check 127.0.0.1:8003 -- sleep 600 &
last=$!
await grep :8003 /etc/nginx/web.servers
kill $instances
await sh -c '! grep ":800[12]" /etc/nginx/web.servers'
kill $last
await grep 'the list is empty' mirror.log
test "$(cat /etc/nginx/web.servers)" = 'server 127.0.0.1:8003;'
await answers 'Directory listing'
`, nil)
}
