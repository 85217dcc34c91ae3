// @ts-nocheck
// words has the console's texts, in each of its languages.
export const words = {
  en: {
    other: 'Korean', otherCode: 'ko',
    ensemble: 'Ensemble', sessions: 'Sessions', tree: 'Tree', servers: 'Servers', skip: 'Skip to the content', pages: 'Pages',
    leader: 'This server is the leader', follower: 'This server is a follower of server {}', observer: 'This server is an observer of server {}', standalone: 'A standalone server',
    'read-only': 'Partitioned from the quorum: read-only mode', none: 'This server does not serve clients',
    leads: 'leader', led: 'was the leader', then: 'was {}', unlisted: 'connected, but not a member', itsConsole: 'console', here: 'this server', observes: 'observer', alone: 'This server is not a member of an ensemble.',
    'check leader': 'has a leader', 'check up to date': 'up to date', 'check memory': 'memory', 'check other servers': 'warning', 'check dataDir': 'dataDir is writable', 'check dataLogDir': 'dataLogDir is writable',
    rate: 'Requests per second', latency: 'Latency, ms', outstanding: 'Outstanding requests',
    connections: 'Connections', znodes: 'Znodes', ephemerals: 'Ephemeral znodes', watches: 'Watches', size: 'Data', zxid: 'Last zxid', uptime: 'Uptime',
    findSession: 'Session, client or path', refresh: 'Refresh', noSessions: 'No session matches.', shown: '{} of {} sessions with a connection, an ephemeral znode or a watch on this server',
    client: 'Client', elsewhere: 'not connected to this server', lookAt: 'Open on server {}', timeout: 'Timeout', last: 'Last request', average: 'Average latency', ms: '{} ms',
    ephemeralPaths: 'Ephemeral', watchPaths: 'Watches', more: 'and {} more',
    path: 'Path', show: 'Show', user: 'User', password: 'Password', logIn: 'Log in',
    mayNot: 'Log in as a user who may read this znode.', 'mayNot loggedIn': 'The ACL of this znode does not let your user read it.',
    logOut: 'Log out', whoMay: 'Log in as a SASL user, as a digest user who appears in an ACL, or as the super user.',
    logInToEdit: 'Editing needs a login.', firstUser: 'No user yet? Run this command on the machine of the server, choose a password, and log in as admin. For a super user, see troupe help authentication.',
    edit: 'Edit data', editACL: 'Edit ACL', acl: 'ACL', newChild: 'New child', delete: 'Delete', save: 'Save', create: 'Create', cancel: 'Cancel', name: 'Name',
    sureDelete: 'Delete this znode?', noWayBack: 'Its data is lost.', parentACL: 'It gets the ACL of its parent.',
    asHex: 'The data is not plain text: edit it as hexadecimal digits.', badHex: 'Want hexadecimal digits, two for each byte.',
    'why unknown': 'The user or the password is wrong. A digest user must appear in an ACL.', 'why wait': 'A login from your address has failed. Wait some seconds and try again.',
    'why login': 'Your login has ended. Log in again.', 'why NoAuth': 'The ACL does not allow that.', 'why path': 'The path is not valid.', 'why size': 'The data is larger than jute.maxbuffer allows.',
    'why outcome': 'The connection was lost. Check whether the change was applied.', 'why -101': 'The znode no longer exists.', 'why acl': 'The permissions are some of the letters cdrwa.', 'why -114': 'The ACL is not valid: check its schemes and ids.',
    'why -103': 'The znode was modified concurrently, so nothing was saved. Look at its current state first.', 'why -108': 'An ephemeral znode has no children.',
    'why -110': 'There is already a znode of that name.', 'why -111': 'The znode has children. Delete them first.', 'why -125': 'A quota does not allow that.',
    'why request': 'The server did not understand the request.', 'why name': 'The server does not know the host name in the address bar. Use its IP address or its host name, log in, or set admin.hostNames.', refused: 'The server refused: {} ({}).',
    data: 'Data', text: 'Text', json: 'JSON', hex: 'Hex', noData: 'No data.', cut: 'The first {} bytes of {}.', children: 'Children',
    created: 'Created', changed: 'Changed', version: 'Version', owner: 'Session', length: 'Bytes',
    gone: 'The server does not answer.',
    'status healthy': 'Healthy', 'status degraded': 'Degraded', 'status unavailable': 'Unavailable', 'status unreachable': 'No answer',
    'title healthy': 'The ensemble is healthy', 'title degraded': 'The ensemble is degraded', 'title unavailable': 'Outage: no leader, no writes', 'title unreachable': 'This server does not answer',
    healthyVoters: '{} of {} voters are healthy.', tolerates: 'Failure tolerance: {}.', toleratesNone: 'Failure tolerance: 0. Losing one more voter causes an outage.',
    outage: 'This server is not part of a quorum of the {} voters. If the others have one, only this server is affected: check their consoles.', outageAlone: 'This standalone server does not serve clients.',
    noRedundancy: 'A standalone server has no failure tolerance.', askAnother: 'The state of the ensemble is unknown. Open the console of another server.',
    'member down': 'Server {} is down or not connected to the leader.', 'member syncing': 'Server {} is catching up with the leader.', 'member lagging': 'Server {} is {} s behind the leader.', 'member unknown': 'The leader has not reported on server {}.',
    versionHeld: 'Cluster version {} is held: the upgrade is not finalized, and can be rolled back.', serversThen: 'Servers before the outage',
    reads: 'reads', writes: 'writes', minutesAgo: '−{} min', now: 'now', holder: 'Lock holder', holds: 'first in line',
    current: 'up to date', away: 'not connected', catchesUp: 'catching up', behind: '{} writes behind for {} ms',
    lagTold: 'Lag as reported every second by the leader, server {}.',
    held: 'Automatic membership changes are paused.', lastChange: 'Last membership change: {}.',
    lagThen: 'There is no leader. Last known state, as of {}.',
    lagUnknown: 'The leader, server {}, has not reported the lag. If this persists, it runs an earlier release: open its console.',
    notIncluded: 'Server {0} is not included: {1}', costRate: 'Cost/s', requestRate: 'Requests/s', byteRate: 'Bytes/s', queued: 'Waiting',
    memoryHeld: 'Memory', rateLimit: 'Rate limit', memoryRefused: 'refused: low memory', sortBy: 'Sort by', perSecond: '{} requests/s', endSession: 'End session',
    endWarning: 'Its ephemeral znodes are deleted, which releases its locks. This cannot be undone.', endForbidden: 'This needs all permissions on /.', logInOnTree: 'Log in on the Tree page.',
    load: 'Load', busiest: 'Busiest subtrees',
    subtree: 'Subtree', readsASecond: 'Reads/s', writesASecond: 'Writes/s', sinceStart: 'Since the start', others: 'all others',
    measured: 'Including all descendants, as of {}.', measuring: 'The tree is being measured.',
    'why all': 'This is shown to users with every permission on /.', 'why away': 'This server does not serve clients at the moment.',
  },
  ko: {
    other: 'English', otherCode: 'en',
    ensemble: '앙상블', sessions: '세션', tree: '트리', servers: '서버', skip: '본문으로 건너뛰기', pages: '페이지',
    leader: '이 서버가 리더입니다', follower: '팔로워입니다. 리더는 {}번 서버입니다', observer: '옵저버입니다. 리더는 {}번 서버입니다', standalone: '단독 서버입니다',
    'read-only': '다른 서버와 연결이 끊겨 읽기만 처리합니다', none: '이 서버는 지금 클라이언트 요청을 처리하지 않습니다',
    leads: '리더', led: '이전 리더', then: '당시 {}', unlisted: '연결되어 있지만 멤버가 아님', itsConsole: '콘솔', here: '이 서버', observes: '옵저버', alone: '이 서버는 앙상블에 속해 있지 않습니다.',
    'check leader': '리더 있음', 'check up to date': '최신 상태', 'check memory': '메모리', 'check other servers': '경고', 'check dataDir': 'dataDir 쓰기 가능', 'check dataLogDir': 'dataLogDir 쓰기 가능',
    rate: '초당 요청 수', latency: '지연 시간(ms)', outstanding: '처리 중인 요청',
    connections: '이 서버의 연결', znodes: 'znode', ephemerals: '임시 znode', watches: '이 서버의 워치', size: '데이터', zxid: '마지막 zxid', uptime: '가동 시간',
    findSession: '세션, 클라이언트 또는 경로', refresh: '새로 고침', noSessions: '일치하는 세션이 없습니다.', shown: '이 서버에 연결이나 워치가 있거나 임시 znode가 있는 세션 {} / {}개',
    client: '클라이언트', elsewhere: '이 서버에 연결되어 있지 않음', lookAt: '{}번 서버에서 찾기', timeout: '타임아웃', last: '마지막 요청', average: '평균 지연 시간', ms: '{}ms',
    ephemeralPaths: '임시 znode', watchPaths: '워치', more: '그 밖에 {}개',
    path: '경로', show: '보기', user: '사용자', password: '비밀번호', logIn: '로그인',
    mayNot: '이 znode를 읽을 수 있는 사용자로 로그인하세요.', 'mayNot loggedIn': '이 znode의 ACL은 현재 사용자에게 읽기를 허용하지 않습니다.',
    logOut: '로그아웃', whoMay: 'SASL 사용자, ACL에 지정된 digest 사용자 또는 super 사용자로 로그인하세요.',
    logInToEdit: '편집하려면 로그인해야 합니다.', firstUser: '아직 사용자가 없다면 서버가 있는 머신에서 아래 명령을 실행해 비밀번호를 정한 뒤 admin으로 로그인하세요. super 사용자는 troupe help authentication을 참고하세요.',
    edit: '데이터 편집', editACL: 'ACL 편집', acl: 'ACL', newChild: '하위 znode 만들기', delete: '삭제', save: '저장', create: '만들기', cancel: '취소', name: '이름',
    sureDelete: '이 znode를 삭제할까요?', noWayBack: '삭제한 데이터는 되돌릴 수 없습니다.', parentACL: '상위 znode의 ACL이 적용됩니다.',
    asHex: '일반 텍스트가 아니므로 16진수로 편집합니다.', badHex: '바이트마다 두 자리의 16진수를 입력하세요.',
    'why unknown': '사용자 또는 비밀번호가 올바르지 않습니다. digest 사용자는 ACL에 지정되어 있어야 합니다.', 'why wait': '이 주소에서 로그인에 실패했습니다. 몇 초 뒤에 다시 시도하세요.',
    'why login': '로그인이 만료되었습니다. 다시 로그인하세요.', 'why NoAuth': 'ACL이 허용하지 않는 작업입니다.', 'why path': '올바른 경로가 아닙니다.', 'why size': '데이터가 jute.maxbuffer 한도를 넘습니다.',
    'why outcome': '연결이 끊겼습니다. 변경되었는지 확인하세요.', 'why -101': 'znode가 더 이상 없습니다.', 'why acl': '권한은 cdrwa 중에서 지정하세요.', 'why -114': '서버가 이 ACL을 받아들이지 않습니다. scheme과 id를 확인하세요.',
    'why -103': '그사이에 znode가 변경되었습니다. 먼저 다시 확인하세요.', 'why -108': '임시 znode에는 하위 znode를 만들 수 없습니다.',
    'why -110': '같은 이름의 znode가 이미 있습니다.', 'why -111': '하위 znode가 있습니다. 먼저 삭제하세요.', 'why -125': '할당량을 초과합니다.',
    'why request': '서버가 요청을 이해하지 못했습니다.', 'why name': '주소창의 호스트 이름을 서버가 알지 못합니다. IP 주소나 서버의 호스트 이름으로 접속하거나, 로그인하거나, admin.hostNames를 설정하세요.', refused: '서버가 거부했습니다. 오류 코드 {1}',
    data: '데이터', text: '텍스트', json: 'JSON', hex: '16진수', noData: '데이터가 없습니다.', cut: '전체 {1}바이트 중 처음 {0}바이트입니다.', children: '하위 znode',
    created: '생성', changed: '변경', version: '버전', owner: '세션', length: '바이트 수',
    gone: '서버가 응답하지 않습니다.',
    'status healthy': '정상', 'status degraded': '일부 장애', 'status unavailable': '사용 불가', 'status unreachable': '응답 없음',
    'title healthy': '앙상블이 정상입니다', 'title degraded': '앙상블에 일부 장애가 있습니다', 'title unavailable': '서비스 중단: 리더가 없어 쓰기가 불가능합니다', 'title unreachable': '이 서버가 응답하지 않습니다',
    healthyVoters: '투표 서버 {1}대 중 {0}대가 정상입니다.', tolerates: '허용 가능한 장애: {}대.', toleratesNone: '허용 가능한 장애: 0대. 투표 서버가 한 대 더 중단되면 서비스가 멈춥니다.',
    outage: '이 서버는 투표 서버 {}대의 쿼럼에 속해 있지 않습니다. 다른 서버들이 쿼럼을 이루고 있다면 이 서버만의 문제입니다. 다른 서버의 콘솔을 확인하세요.', outageAlone: '이 단독 서버는 클라이언트 요청을 처리하지 않습니다.',
    noRedundancy: '단독 서버는 장애를 허용하지 않습니다.', askAnother: '앙상블의 상태를 알 수 없습니다. 다른 서버의 콘솔을 여세요.',
    'member down': '{}번 서버가 중단되었거나 리더에 연결되어 있지 않습니다.', 'member syncing': '{}번 서버가 리더를 따라잡는 중입니다.', 'member lagging': '{}번 서버가 리더보다 {}초 뒤처져 있습니다.', 'member unknown': '리더가 {}번 서버의 상태를 알려 주지 않았습니다.',
    versionHeld: '클러스터 버전 {}(으)로 유지 중입니다. 업그레이드가 확정되지 않아 롤백할 수 있습니다.', serversThen: '중단 이전의 서버 상태',
    reads: '읽기', writes: '쓰기', minutesAgo: '−{}분', now: '현재', holder: '잠금 보유자', holds: '첫 번째 순서',
    current: '최신 상태', away: '연결되지 않음', catchesUp: '따라잡는 중', behind: '쓰기 {}건, {}ms 뒤처짐',
    lagTold: '리더인 {}번 서버가 1초마다 알려 주는 값입니다.',
    held: '자동 멤버십 변경이 일시 중지되었습니다.', lastChange: '마지막 멤버십 변경: {}.',
    lagThen: '지금은 리더가 없습니다. {} 기준 서버 상태입니다.',
    lagUnknown: '리더인 {}번 서버에서 아직 다른 서버의 상태를 받지 못했습니다. 계속 이 상태라면 리더가 이전 버전입니다. 리더의 콘솔에서 확인하세요.',
    notIncluded: '서버 {0} 제외됨: {1}', costRate: '초당 비용', requestRate: '초당 요청', byteRate: '초당 바이트', queued: '대기',
    memoryHeld: '메모리', rateLimit: '속도 제한', memoryRefused: '거부됨: 메모리 부족', sortBy: '정렬 기준', perSecond: '초당 요청 {}개', endSession: '세션 종료',
    endWarning: '임시 znode가 삭제되고 잠금이 해제됩니다. 되돌릴 수 없습니다.', endForbidden: '/에 대한 모든 권한이 필요합니다.', logInOnTree: '트리 페이지에서 로그인하세요.',
    load: '부하', busiest: '요청이 많은 하위 트리',
    subtree: '하위 트리', readsASecond: '읽기/초', writesASecond: '쓰기/초', sinceStart: '시작 이후', others: '나머지',
    measured: '각 경로 아래의 모든 znode를 합한 값입니다({} 기준).', measuring: '트리를 측정하고 있습니다.',
    'why all': '/에 대한 모든 권한이 있는 사용자에게만 표시됩니다.', 'why away': '이 서버는 지금 클라이언트 요청을 처리하지 않습니다.',
    said: { // what servers say, with {} for what varies
      'ensemble.servers does not resolve: {}; correct the setting or the DNS record': 'ensemble.servers의 이름을 조회할 수 없습니다({0}). ensemble.servers 설정이나 DNS를 바로잡으세요',
      'too few voters answer; this server keeps its role for up to syncLimit ticks, and writes wait; check the network between the servers':
        '응답하는 투표 서버가 너무 적습니다. 이 서버는 최대 syncLimit 틱 동안 역할을 유지하며, 쓰기는 대기합니다. 서버 사이의 네트워크를 확인하세요',
      'the ensemble waits for a quorum; start the voters, unless a recovery has left them out. If a server runs but does not answer, check the firewall and the source address of the connections. If a majority is permanently lost or has moved, see \'troupe ensemble recover --help\'':
        '앙상블이 쿼럼을 기다립니다. 복구에서 제외된 서버가 아니라면 투표 서버를 시작하세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 과반수가 영구히 없어졌거나 이전되었다면 troupe ensemble recover --help를 참고하세요',
      'the first election after a recovery waits for every voter, and these are missing: {}; start them, after \'troupe ensemble recover\' on each, even an empty one. To do without a server, delete its line in every zoo.cfg, stop the servers, run \'troupe ensemble recover\' on each, even an empty one, and start them':
        '복구 후 첫 선거는 모든 투표 서버를 기다립니다. 빠진 서버: {0}. 빈 서버를 포함한 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요. 서버를 제외하려면 모든 zoo.cfg에서 그 줄을 삭제한 다음, 서버를 중지하고, 빈 서버를 포함한 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요',
      'the newest recovered disk is that of server {}, which cannot lead because it is an observer or has weight 0; make it a voter of nonzero weight in every zoo.cfg, stop the servers, run \'troupe ensemble recover\' on each, even an empty one, and start them':
        '복구된 디스크 중 {0}번 서버의 것이 가장 최신이지만, 옵저버나 가중치가 0인 서버는 리더가 될 수 없습니다. 모든 zoo.cfg에서 가중치가 0이 아닌 투표 서버로 바꾼 다음, 서버를 중지하고, 빈 서버를 포함한 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요',
      'recovery conflict: {}': '복구 충돌: {0}',
      'a fenced copy of server {} runs at {}, and could take that member\'s place if it restarts; stop the copy, and empty its data directories. For a test system, run \'troupe ensemble recover --copy\' on it instead':
        '{0}번 서버의 차단된 복사본이 {1}에서 실행 중이며, 다시 시작되면 그 멤버를 대신할 수 있습니다. 복사본을 중지하고 데이터 디렉터리를 비우세요. 테스트 시스템이라면 대신 troupe ensemble recover --copy를 실행하세요',
      'restore conflict: {}': '복원 충돌: {0}',
      'ensemble.servers does not list any address of this server; add its address, or set ensemble.address': 'ensemble.servers에 이 서버의 주소가 없습니다. 주소를 추가하거나 ensemble.address를 설정하세요',
      'the bootstrap needs all {} servers, and {} does not answer ({}); start it. If it is permanently gone, remove it from ensemble.servers and restart this server': '서버 {0}대가 모두 연결되어야 앙상블이 시작됩니다. {1}에서 응답이 없습니다({2}). 그 서버를 시작하세요. 영구히 없어진 서버라면 ensemble.servers에서 제거하고 이 서버를 다시 시작하세요',
      'the bootstrap needs {} servers, but {}; start the missing servers, or set the same ensemble.size on all servers': '부트스트랩에는 서버 {0}대가 필요합니다({1}). 빠진 서버를 시작하거나 모든 서버의 ensemble.size를 같게 하세요',
      'another process runs as server {}, at {}, so this server does not vote; stop this server if it was started from a copy of that server\'s disk. If the other process is the copy, stop that one, and restart this server':
        '다른 프로세스가 {1}에서 {0}번 서버로 실행 중이어서 이 서버는 투표하지 않습니다. 이 서버를 그 서버의 디스크 사본으로 시작했다면 이 서버를 중지하세요. 다른 프로세스가 사본이면 그것을 중지하고 이 서버를 다시 시작하세요',
      'split brain: this server is fenced, because it is unused or out of date, and has found another ensemble ({}). This server\'s data is kept ({}); if it does not belong to that ensemble, correct the addresses or stop that ensemble, and restart this server. To join that ensemble instead, see Split brain in \'troupe help recovery\'':
        '스플릿 브레인: 이 서버는 사용된 적이 없거나 오래된 상태에서 다른 앙상블({0})을 발견하여 펜싱되었습니다. 이 서버의 데이터({1})는 보존됩니다. 그 앙상블에 속한 서버가 아니면 주소를 고치거나 그 앙상블을 중지한 뒤 이 서버를 다시 시작하세요. 그 앙상블에 참여하려면 troupe help recovery의 Split brain을 보세요',
      'split brain: another ensemble shares this one\'s history or addresses ({}), and its clients see different data; stop the side that should not run, or correct the address that leads from one side to the other. Keep the data of both sides, and see Split brain in \'troupe help recovery\'':
        '스플릿 브레인: 이력이나 주소가 겹치는 다른 앙상블({0})이 있고, 그 클라이언트는 다른 데이터를 봅니다. 실행되면 안 되는 쪽을 중지하거나, 한쪽에서 다른 쪽을 가리키는 주소를 고치세요. 양쪽 데이터를 모두 보존하고 troupe help recovery의 Split brain을 보세요',
      'the ensemble has lost committed writes ({}); a server that had them keeps them in troupe.before-*: see Lost writes in \'troupe help recovery\'. Then run \'troupe ensemble acknowledge\' to clear this report':
        '앙상블이 커밋된 쓰기를 잃었습니다({0}). 그 쓰기를 가지고 있던 서버가 troupe.before-*에 보관합니다. troupe help recovery의 Lost writes를 본 뒤 troupe ensemble acknowledge를 실행하여 이 보고를 지우세요',
      'this server\'s data is out of date: {} has a newer membership configuration; start any member that is stopped, so that this server can catch up with a leader. If a server runs but does not answer, check the firewall and the source address of the connections. If the other members are permanently lost, or are copies that should not run, stop them and restart this server. If only an observer has the newer membership, see A majority has lost its disks in \'troupe help self-managed\'':
        '이 서버의 데이터가 오래되었습니다. {0}에 더 새로운 멤버십 구성이 있습니다. 중지된 멤버가 있으면 시작하세요. 그러면 이 서버가 리더를 따라잡습니다. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 다른 멤버를 영구히 잃었거나 그 멤버가 실행되면 안 되는 사본이면 그것을 중지하고 이 서버를 다시 시작하세요. 새 멤버십이 옵저버에만 있으면 troupe help self-managed의 A majority has lost its disks를 보세요',
      'this server is checking whether it belongs to an ensemble that is already running': '이미 실행 중인 앙상블에 속해 있는지 확인하고 있습니다',
      'this server has no data, and does not bootstrap an ensemble, because it is configured to start as a follower, or awaits a repair or recovery; start the servers that have the data, or add it to the running ensemble. To bootstrap a new ensemble instead, remove startAsFollower (start_as_follower) on one server or, failing that, set trustEmptyServers=true for one start': '이 서버는 비어 있고, 팔로워로 시작하도록 설정되었거나 복구를 기다리고 있으므로 앙상블을 부트스트랩하지 않습니다. 데이터가 있는 서버를 시작하거나 실행 중인 앙상블에 추가하세요. 새 앙상블이라면 한 서버에서 startAsFollower(start_as_follower)를 제거하거나, 복구 후라면 trustEmptyServers=true로 한 번 시작하세요',
      'this server has damaged data ({}), and cannot repair itself yet: {}; see Repair a damaged server in \'troupe help recovery\'': '이 서버의 데이터가 손상되었고({0}) 아직 스스로 복구할 수 없습니다({1}). troupe help recovery의 Repair a damaged server를 보세요',
      '{}, so this server acknowledges no writes: {}; do not restart it until then': '데이터 파일이 사라져 이 서버는 쓰기를 승인하지 않습니다({0}). 조치({1}) 전에는 재시작하지 마세요',
      'this server has damaged files ({}), and keeps serving from memory: {}; do not restart it before they are repaired': '이 서버의 파일이 손상되어({0}) 메모리의 데이터로 서비스하고 있습니다({1}). 복구되기 전에는 재시작하지 마세요',
      'ZOO_ENABLE_AUTH is set, and the root ACL is not restricted yet, so this server admits no client: {}': 'ZOO_ENABLE_AUTH가 설정되었지만 루트 ACL이 아직 제한되지 않아 이 서버는 클라이언트를 받지 않습니다({0})',
      'all servers have answered, and are about to bootstrap the ensemble; if this persists, set the same ensemble.servers on all servers': '모든 서버가 응답했으며 곧 앙상블을 부트스트랩합니다. 이 상태가 계속되면 모든 서버의 ensemble.servers를 같게 하세요',
      'an ensemble exists, but none of its members answers: {}; start them, or add their addresses to ensemble.servers. This server will not bootstrap a new ensemble. If a server runs but does not answer, check the firewall and the source address of the connections. If all members are permanently lost, see All members are lost in \'troupe help self-managed\'': '이미 앙상블이 있지만 응답하는 서버가 없습니다({0}). 그 서버들을 시작하거나 ensemble.servers에 주소를 추가하세요. 이 서버는 새 앙상블을 만들지 않고 그 앙상블에 참여합니다. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 모두 영구히 손실되었다면 troupe help self-managed의 All members are lost를 보세요',
      '{} belongs to an ensemble that has no leader; run \'troupe status\' on that server, which says what is missing. If a majority has permanently lost its data, set trustEmptyServers=true on this server for one start':
        '{0}이(가) 속한 앙상블에 리더가 없습니다. 그 서버에서 troupe status를 실행하면 무엇이 부족한지 알 수 있습니다. 과반수의 데이터를 되찾을 수 없으면 이 서버를 한 번만 trustEmptyServers=true로 시작하세요',
      'the leader at {} has not admitted this server yet: {}': '{0}의 리더가 아직 이 서버를 받아들이지 않았습니다: {1}',
      'the bootstrap was interrupted, and most of the servers that took part in it are missing; start them with their original disks. If a server runs but does not answer, check the firewall and the source address of the connections. If the disks are permanently lost, set trustEmptyServers=true on this server for one start': '부트스트랩이 중단되었고, 부트스트랩에 참여했던 서버 대부분이 없습니다. 그 서버들을 원래 디스크로 시작하세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 디스크를 되찾을 수 없으면 이 서버를 한 번만 trustEmptyServers=true로 시작하세요',
      'this server is using {} percent of its memory; give it more memory, or delete znodes: writes that add data are rejected unless a quorum has free memory': '이 서버는 메모리의 {0}%를 사용하고 있습니다. 메모리를 늘리거나 znode를 삭제하세요. 메모리에 여유가 있는 서버가 쿼럼에 미치지 못하면 데이터를 늘리는 쓰기는 거부됩니다',
      'too few voters can be reached; run \'troupe status\' on the other voters, and start any that is stopped':
        '연결되는 투표 서버가 부족합니다. 다른 투표 서버에서 troupe status를 실행하고, 중지된 서버가 있으면 시작하세요',
      'too few voters can be reached': '연결되는 투표 서버가 부족합니다',
      'server {}: host name {} does not resolve; correct its address or the DNS record': '{0}번 서버: 호스트 {1}을(를) 찾을 수 없습니다. 주소나 DNS를 바로잡으세요',
      'server {}: connection refused at {}; start it, or correct its address': '{0}번 서버: {1}에서 연결이 거부되었습니다. 서버를 시작하거나 주소를 바로잡으세요',
      'server {}: {} does not answer; check that its machine is running, and that no firewall blocks the connection': '{0}번 서버: {1}에서 응답이 없습니다. 서버 장비를 켜거나 네트워크와 방화벽을 확인하세요',
      'server {}: the link is rejected by server {}: {}': '{0}번 서버와의 연결을 {1}번 서버가 거부합니다: {2}',
      'server {}: {}': '{0}번 서버: {1}',
      'this server is not a member of the ensemble; stop it, or add it with \'troupe ensemble add\'. If the ensemble uses ensemble.servers, let this server rejoin by moving the \'troupe\' subdirectory of its dataDir and dataLogDir to a safe place and restarting it': '이 서버는 앙상블의 멤버가 아닙니다. 서버를 중지하세요. 멤버로 만들려면 \'troupe ensemble add\'를 실행하거나, ensemble.servers를 쓰는 경우 dataDir와 dataLogDir의 troupe 디렉터리를 안전한 곳으로 옮긴 뒤 다시 시작하세요',
      'this server is not a member of the ensemble': '이 서버는 앙상블의 멤버가 아닙니다',
      'too few of the reachable voters have their data; the empty voters may have lost acknowledged writes. If a voter that has the data is stopped, start it. If a server runs but does not answer, check the firewall and the source address of the connections. If the data of the empty voters is permanently lost, delete the lines of any lost machines in every zoo.cfg, stop the servers, run \'troupe ensemble recover\' on each, even an empty one, and start them. With ensemble.servers, set trustEmptyServers=true on the empty servers for one start instead. If no server has data, see A majority has lost its data in \'troupe help recovery\'':
        '연결된 투표 서버 가운데 데이터가 있는 서버가 부족합니다. 빈 투표 서버는 확인 응답한 쓰기를 잃었을 수 있습니다. 데이터가 있는 투표 서버가 중지되어 있으면 시작하세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 빈 투표 서버의 데이터를 되찾을 수 없으면 모든 zoo.cfg에서 없어진 머신의 줄을 삭제한 다음, 서버를 중지하고, 빈 서버를 포함한 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요. ensemble.servers를 쓴다면 대신 빈 서버를 한 번만 trustEmptyServers=true로 시작하세요. 데이터가 있는 서버가 없으면 troupe help recovery의 A majority has lost its data를 보세요',
      'an edit of the server.N, group.N or weight.N lines, or the growth of a standalone server, is unfinished, and the previous voters have no quorum: the missing ones ({}) may have later writes; start the missing voters. If a server runs but does not answer, check the firewall and the source address of the connections. If they are permanently lost, delete their lines in every zoo.cfg, stop the servers, run \'troupe ensemble recover\' on each, even an empty one, and start them. If no server has data, see A majority has lost its data in \'troupe help recovery\'':
        'server.N, group.N 또는 weight.N 설정의 수정이나 단독 서버의 확장이 끝나지 않았는데, 이전 투표 서버가 쿼럼을 채우지 못합니다. {0}번 서버에 더 최신 쓰기가 있을 수 있습니다. 빠진 투표 서버를 시작하세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 그 서버를 되찾을 수 없다면 모든 zoo.cfg에서 그 줄을 삭제한 다음, 서버를 중지하고, 빈 서버를 포함한 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요. 데이터가 있는 서버가 없으면 troupe help recovery의 A majority has lost its data를 보세요',
      'this server is still synchronizing with the leader': '이 서버는 아직 리더와 동기화하고 있습니다',
      'the ensemble has a leader, but this server is not connected to it; compare the membership configuration of both servers, and check the network between them':
        '앙상블에 리더가 있지만 이 서버는 리더와 연결되어 있지 않습니다. 두 서버의 멤버십 구성을 비교하고 그 사이의 네트워크를 확인하세요',
      'the ensemble has a leader, but this server is not connected to it': '앙상블에 리더가 있지만 이 서버는 리더와 연결되어 있지 않습니다',
      'no leader has been elected yet': '아직 리더가 선출되지 않았습니다',
      'this server has committed writes up to {}, which the ensemble lacks; it discards these writes and copies the ensemble\'s data. A copy of its old data is kept in its dataDir as troupe.before-*. To revert to that copy, see Diverged logs in \'troupe help recovery\'':
        '이 서버에는 앙상블에 없는 커밋된 쓰기가 {0}까지 있습니다. 이 서버는 그 쓰기를 버리고 앙상블의 데이터를 복사합니다. 기존 데이터의 사본은 dataDir에 troupe.before-*로 보관됩니다. 그 데이터로 되돌리려면 \'troupe help recovery\'의 Diverged logs를 보세요',
      'this server and another voter have committed different writes, and there is no quorum without both of them; start any voter that is stopped, or see Diverged logs in \'troupe help recovery\'':
        '이 서버와 다른 투표 서버에 서로 다른 쓰기가 커밋되어 있고, 둘 다 있어야 쿼럼이 됩니다. 중지된 투표 서버가 있으면 시작하거나 troupe help recovery의 Diverged logs를 보세요',
      'this server has elected server {}, which does not lead yet; if this persists, run \'troupe status\' on that server':
        '이 서버는 서버 {0}을(를) 선출했지만 그 서버는 아직 리더가 아닙니다. 이 상태가 계속되면 그 서버에서 \'troupe status\'를 실행하세요',
      'servers {} and {} each ran standalone, and their data differ or cannot be compared ({}); nothing is deleted; choose the server whose data to keep, and stop all servers. On the others, move the \'troupe\' subdirectory of dataDir and dataLogDir to a safe place. Then start all servers':
        '서버 {0}, {1}은(는) 각각 단독으로 실행되었고 데이터가 서로 다르거나 비교할 수 없습니다({2}). 아무것도 삭제되지 않았습니다. 데이터를 유지할 서버를 선택하고 모든 서버를 중지하세요. 나머지 서버에서 dataDir와 dataLogDir의 troupe 디렉터리를 안전한 곳으로 옮기세요. 그런 다음 모든 서버를 시작하세요',
      'servers {} and {} each have imported a standalone ZooKeeper, and their data differ or cannot be compared ({}); nothing is deleted; choose the server whose data to keep, and stop all servers. On the others, move the subdirectories \'troupe\' and \'version-2\' of dataDir and dataLogDir to a safe place. Then start all servers':
        '서버 {0}, {1}은(는) 각각 단독 실행 ZooKeeper의 데이터를 가져왔으며 데이터가 서로 다르거나 비교할 수 없습니다({2}). 아무것도 삭제되지 않았습니다. 데이터를 유지할 서버를 선택하고 모든 서버를 중지하세요. 나머지 서버에서 dataDir와 dataLogDir의 troupe 및 version-2 디렉터리를 안전한 곳으로 옮기세요. 그런 다음 모든 서버를 시작하세요',
      'digest mismatch: {}; nothing is deleted; decide which servers have the correct data, and stop all servers. On each server with wrong data, move the \'troupe\' subdirectory of dataDir and dataLogDir to a safe place, and set trustEmptyServers=true for one start. Then start all servers':
        '다이제스트 불일치: {0}. 아무것도 삭제되지 않았습니다. 어느 서버의 데이터가 올바른지 결정하고 모든 서버를 중지하세요. 데이터가 잘못된 각 서버에서 dataDir와 dataLogDir의 troupe 디렉터리를 안전한 곳으로 옮기고, 다음 한 번의 시작에만 trustEmptyServers=true를 설정하세요. 그런 다음 모든 서버를 시작하세요',
      'this server has replicated the data of an Apache ZooKeeper ensemble, but that ensemble has not handed over: the takeover is incomplete; restore the \'follow\' setting and run \'troupe takeover\', or, if other servers have already taken over, start them. If a server runs but does not answer, check the firewall and the source address of the connections. If the old ensemble is permanently lost, set trustCopiedData=true on all new servers for one start':
        '이 서버는 아직 인계하지 않은 Apache ZooKeeper 앙상블의 데이터를 복사했습니다. follow를 다시 설정하고 \'troupe takeover\'를 실행하거나, 인계받은 서버들을 시작하십시오. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 기존 앙상블을 영구히 잃었다면 모든 새 서버에 trustCopiedData=true를 설정하고 한 번 시작하십시오',
      'split brain: the old ZooKeeper ensemble handed over at zxid {}, but has accepted a write since ({}), which this ensemble lacks; stop the old servers, and keep their data: see A split brain after the cutover in \'troupe help live-migration\'':
        '스플릿 브레인: 기존 ZooKeeper 앙상블은 zxid {0}에서 인계했으나 그 뒤에 이 앙상블에 없는 쓰기를 받아들였습니다({1}). 기존 서버를 중지하고 그 데이터를 보관하십시오. \'troupe help live-migration\'의 A split brain after the cutover를 참조하십시오',
      'this server was emptied, and imports ZooKeeper\'s old files again only if all servers are empty, but some do not answer: {}; start them. If a server runs but does not answer, check the firewall and the source address of the connections. If their data are permanently lost, and you have no backup, delete {} and restart this server: it then imports the old files, without any write since the migration':
        '이 서버는 비워졌으며 모든 서버가 비어 있을 때만 ZooKeeper의 이전 파일을 다시 가져오는데, 응답하지 않는 서버가 있습니다: {0}. 그 서버들을 시작하십시오. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 그 서버들의 데이터를 영구히 잃었고 백업도 없다면 {1}을(를) 삭제하고 이 서버를 다시 시작하십시오. 그러면 마이그레이션 이후의 쓰기가 없는 이전 파일을 가져옵니다',
      'this server is restarting after a failure: {}': '이 서버는 오류가 발생하여 다시 시작하고 있습니다: {0}',
      'no leader of the old ensemble can be reached: {}; start the old servers. If a server runs but does not answer, check the firewall and the source address of the connections. If the old servers are permanently lost, replace the \'follow\' setting with trustCopiedData=true on all new servers for one start':
        '기존 앙상블의 리더에 연결할 수 없습니다: {0}. 기존 서버를 시작하세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 기존 앙상블을 영구히 잃었다면 모든 새 서버에서 follow 대신 trustCopiedData=true를 설정하고 한 번 시작하세요',
      'no leader of the old ensemble can be reached, and this server has not copied its data yet: {}; start the old servers, and check that the \'follow\' setting has their quorum ports':
        '기존 앙상블의 리더에 연결할 수 없고, 이 서버는 아직 데이터를 복사하지 않았습니다: {0}. 기존 서버를 시작하고 follow 설정에 쿼럼 포트가 지정되어 있는지 확인하세요',
      'an old server is running, but the handshake with it fails: {}; if this persists, correct this server\'s quorum TLS or SASL settings and restart it: see Secured ensembles in \'troupe help live-migration\'':
        '기존 서버가 실행 중이지만 핸드셰이크에 실패합니다: {0}. 계속되면 이 서버의 쿼럼 TLS 또는 SASL 설정을 고치고 다시 시작하세요. troupe help live-migration의 Secured ensembles를 보세요',
      'the old ensemble has handed over to a new ensemble, so this server does not copy its data; start the other new servers. If you have rolled back to the old ensemble, wait a minute':
        '기존 앙상블이 새 앙상블에 인계했으므로 이 서버는 그 데이터를 복사하지 않습니다. 다른 새 서버를 시작하세요. 기존 앙상블로 롤백했다면 1분 기다리세요',
      'the old leader is handing over, and accepts no more writes; if all new servers still report this after a minute, stop the old servers, and see Force the cutover in \'troupe help live-migration\'':
        '기존 리더가 인계 중이어서 더 이상 쓰기를 받지 않습니다. 1분 뒤에도 모든 새 서버가 이렇게 보고하면 기존 서버를 중지하고 troupe help live-migration의 Force the cutover를 보세요',
      'live migration: {}':
        '라이브 마이그레이션: {0}',
      'the connection to the old ensemble uses {}; protect the old servers\' quorum ports with a firewall, or enable the missing protection there and restart this server':
        '기존 앙상블과의 연결이 설정보다 약합니다({0}). 기존 서버의 쿼럼 포트를 방화벽으로 보호하거나, 그곳에서 빠진 보호 기능을 켜고 이 서버를 다시 시작하세요',
      'the ensemble has not formed yet, and the unreachable servers ({}) may have data; start them, or the ensemble will bootstrap without them when initLimit expires':
        '앙상블이 아직 구성되지 않았고, {0}번 서버에 데이터가 있는지는 알 수 없습니다. 그 서버를 시작하세요. initLimit이 지나면 그 서버 없이 앙상블이 시작됩니다',
      '{} may have data, but runs standalone or has not joined this ensemble; restart it with the membership configuration of this server. If both servers have data, see Start from a standalone server in \'troupe help self-managed\'. If this server replaces a lost one, see A majority has lost its data in \'troupe help recovery\'':
        '{0}에 데이터가 있을 수 있지만 단독으로 실행 중이거나 아직 이 앙상블에 참여하지 않았습니다. 그 서버를 이 서버와 같은 멤버십 구성으로 다시 시작하세요. 두 서버에 모두 데이터가 있으면 troupe help self-managed의 Start from a standalone server를 보세요. 이 서버가 잃어버린 서버를 대체한다면 \'troupe help recovery\'의 A majority has lost its data를 참고하세요',
      'no voter has data, but the observer {} has a copy; see Only an observer has data in \'troupe help recovery\'':
        '투표 서버에는 데이터가 없고 옵저버 {0}에 사본이 있습니다. troupe help recovery의 Only an observer has data를 보세요',
      'this ensemble began to serve while server {}, which may have data that the others lack, was unreachable; start that server. If it has such data, nothing is deleted, and both sides report the conflict. If it will not return, replace or remove it':
        '이 앙상블은 {0}번 서버에 연결하지 못한 채 서비스를 시작했고, 그 서버에는 다른 서버에 없는 데이터가 있을 수 있습니다. 그 서버를 시작하세요. 그런 데이터가 있으면 아무것도 삭제하지 않고 양쪽에서 충돌을 보고합니다. 돌아오지 않을 서버라면 교체하거나 제거하세요',
      '{} may have data, but runs standalone or has not joined this ensemble, and the first election waits for it without a time limit; start it, with the membership configuration of this server. If it runs, do what its own status says, and if it has other data, see Make one side join the other in \'troupe help recovery\'. If a server runs but does not answer, check the firewall and the source address of the connections. If it is permanently lost, restart each server that reports this code, to go on without its data':
        '앙상블이 아직 구성되지 않았고, 다른 서버에 없는 데이터가 있을 수 있는 서버({0})를 시간 제한 없이 기다립니다. 그 서버를 이 서버와 같은 멤버십 구성으로 시작하세요. 실행 중이라면 그 서버의 상태 안내를 따르고, 데이터가 다르다면 troupe help recovery의 Make one side join the other를 보세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 그 서버를 되찾을 수 없다면 이 코드를 보고하는 서버를 모두 다시 시작하세요. 그러면 그 데이터 없이 계속합니다',
      'the latest data are those of {}, which cannot lead because it is an observer or has weight 0; make it a voter of nonzero weight in every zoo.cfg, and restart the servers':
        '최신 데이터가 있는 서버({0})는 옵저버이거나 가중치가 0이어서 리더가 될 수 없습니다. 모든 zoo.cfg에서 가중치가 0이 아닌 투표 서버로 바꾼 다음, 서버를 다시 시작하세요',
      'no leader has been elected yet, and the election waits for {}; if this persists, run \'troupe status\' there, and do what it says':
        '아직 리더가 선출되지 않았고, 다른 서버({0})를 기다리고 있습니다. 이 상태가 계속되면 그 서버에서 troupe status를 실행하고 안내를 따르세요',
      'this server is empty, and waits for the recovered servers that have data (unreachable: {}); start them, after \'troupe ensemble recover\' on each (with --again after an earlier recovery). To bootstrap an empty ensemble instead, stop the servers, run \'troupe ensemble recover --undo\' on each, and start them':
        '이 서버는 비어 있고, 데이터가 있는 복구된 서버를 기다립니다(연결되지 않음: {0}). 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요(이전에 복구한 적이 있으면 --again을 붙이세요). 빈 앙상블로 시작하려면 서버를 중지하고, 각 서버에서 troupe ensemble recover --undo를 실행한 뒤 시작하세요',
      'too few voters have the imported data, and the empty voters count only once all have answered; these are missing: {}; start them. If a server runs but does not answer, check the firewall and the source address of the connections. If they are permanently lost, give the empty voters the same data, or set trustEmptyServers=true on them for one start':
        '가져온 데이터가 있는 투표 서버가 부족하고, 빈 투표 서버는 모든 서버가 응답한 뒤에만 쿼럼에 포함됩니다. 빠진 서버({0})를 시작하세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 그 서버를 되찾을 수 없다면 빈 투표 서버에 같은 데이터를 넣거나, 한 번만 trustEmptyServers=true로 시작하세요',
      'an edit of the server.N, group.N or weight.N lines, or the growth of a standalone server, is unfinished, and too many of the previous voters ({}) run without their data; unless you can mount their disks again, stop the servers, run \'troupe ensemble recover\' on each, even an empty one, and start them. If no server has data, see A majority has lost its data in \'troupe help recovery\'':
        'server.N, group.N 또는 weight.N 설정의 수정이나 단독 서버의 확장이 끝나지 않았는데, 데이터 없이 실행 중인 이전 투표 서버({0})가 너무 많습니다. 그 디스크를 다시 마운트할 수 없다면 서버를 중지하고, 빈 서버를 포함한 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요. 데이터가 있는 서버가 없으면 troupe help recovery의 A majority has lost its data를 보세요',
      'this server is empty, and does not bootstrap an ensemble, because a peer has had a leader under other voters; start the servers that have the data. If a server runs but does not answer, check the firewall and the source address of the connections. If they are permanently lost, delete their lines in every zoo.cfg, stop the servers, run \'troupe ensemble recover\' on each, even an empty one, and start them. If no server has data, see A majority has lost its data in \'troupe help recovery\'':
        '이 서버는 비어 있고, 다른 서버가 다른 투표 서버 구성에서 리더를 따른 적이 있으므로 앙상블을 부트스트랩하지 않습니다. 데이터가 있는 서버를 시작하세요. 실행 중인 서버가 응답하지 않으면 방화벽과 연결의 출발지 주소를 확인하세요. 그 서버를 되찾을 수 없다면 모든 zoo.cfg에서 그 줄을 삭제한 다음, 서버를 중지하고, 빈 서버를 포함한 각 서버에서 troupe ensemble recover를 실행한 뒤 시작하세요. 데이터가 있는 서버가 없으면 troupe help recovery의 A majority has lost its data를 보세요',
      'cluster id mismatch: {} and {} have different data, and the ensemble serves without the latter; nothing is deleted; stop {}, move the \'troupe\' subdirectory of its dataDir and dataLogDir to a safe place, and start it again. It then copies the data of the ensemble':
        '클러스터 ID 불일치: 두 서버의 데이터가 다르며({0}, {1}), 앙상블은 뒤의 서버 없이 동작하고 있습니다. 아무것도 삭제되지 않았습니다. {2}을(를) 중지하고, dataDir와 dataLogDir의 troupe 디렉터리를 안전한 곳으로 옮긴 뒤 다시 시작하세요. 그러면 앙상블의 데이터를 복사합니다',
      'cluster id mismatch: {} and {} have different data, and the ensemble serves without the imported ones; nothing is deleted; stop {}, move the subdirectories \'troupe\' and \'version-2\' of its dataDir and dataLogDir to a safe place, and start it again. It then copies the data of the ensemble':
        '클러스터 ID 불일치: 두 서버의 데이터가 다르며({0}, {1}), 앙상블은 가져온 데이터 없이 동작하고 있습니다. 아무것도 삭제되지 않았습니다. {2}을(를) 중지하고, dataDir와 dataLogDir의 troupe 및 version-2 디렉터리를 안전한 곳으로 옮긴 뒤 다시 시작하세요. 그러면 앙상블의 데이터를 복사합니다',
      'cluster id mismatch: {} and {} have data of different ensembles; nothing is deleted; stop the side that should not run, or correct the address that leads from one side to the other. To make one side join the other, see Split brain in \'troupe help recovery\'':
        '클러스터 ID 불일치: 두 서버에 서로 다른 앙상블의 데이터가 있습니다: {0}, {1}. 아무것도 삭제되지 않았습니다. 실행되면 안 되는 쪽을 중지하거나, 한쪽에서 다른 쪽을 가리키는 주소를 고치세요. 한쪽을 다른 쪽에 참여시키려면 troupe help recovery의 Split brain을 보세요',
      unreachable: '연결 안 됨', empty: '데이터 없음', leader: '리더', 'voters needed': '필요한 투표 서버',
      'this server does not serve clients yet': '이 서버는 아직 클라이언트 요청을 처리하지 않습니다',
      'This ZooKeeper instance is not currently serving requests': '이 서버는 지금 클라이언트 요청을 처리하지 않습니다',
      'this server waits until it can write its audit log, because audit.complete=true; make room on the audit log\'s disk, or repair it; no restart is needed':
        'audit.complete=true 설정에 따라 감사 로그를 쓸 수 있을 때까지 대기하고 있습니다. 감사 로그 디스크의 공간을 확보하거나 디스크를 복구하세요. 재시작은 필요하지 않습니다',
      'the log entries after zxid {} have waited for a quorum or for the data tree for {}': '트리는 {0}까지 반영했고, 그 뒤의 로그가 {1} 동안 대기하고 있습니다',
      'this server\'s {} actor has been stuck for {}; if this persists, send the server SIGQUIT to log its stacks, and restart it':
        '이 서버의 {0} 액터가 {1} 동안 멈춰 있습니다. 계속되면 서버에 SIGQUIT을 보내 스택을 로그에 남긴 뒤 재시작하세요',
      '{}: a write has hung for {}': '{0}: 쓰기가 {1} 동안 멈춰 있습니다',
      '{}: no space left on device': '디스크에 남은 공간이 없습니다({0})',
      '{}: read-only file system': '파일 시스템이 읽기 전용입니다({0})',
      '{}: permission denied': '쓰기 권한이 없습니다({0})',
      '{}: input/output error': '디스크 입출력 오류입니다({0})',
      'there is no znode {}': 'znode {0}이(가) 없습니다',
      'Not authorized to read {}': '{0}을(를) 읽을 권한이 없습니다',
      'admin.snapshot.enabled=false: this server does not export data over HTTP': 'admin.snapshot.enabled=false 설정에 따라 이 서버는 HTTP로 데이터를 제공하지 않습니다',
      'Not authorized': '권한이 없습니다',
      'invalid znode path: it must begin with a slash, and must not end with one': '올바른 경로가 아닙니다. /로 시작하고 /로 끝나지 않아야 합니다',
      'too many concurrent requests; try again': '처리 중인 요청이 너무 많습니다. 잠시 뒤 다시 시도하세요',
      'too many failed authentications from this address: try again in {} s': '이 주소에서 로그인에 실패했습니다. {0}초 뒤에 다시 시도하세요',
      'the host name in the browser\'s address is unknown to this server, and is refused to prevent DNS rebinding: use the server\'s IP address or its host name, authenticate, or set admin.hostNames in the zoo.cfg':
        '주소창의 호스트 이름을 서버가 알지 못합니다. IP 주소나 서버의 호스트 이름으로 접속하거나, 로그인하거나, zoo.cfg에 admin.hostNames를 설정하세요',
    },
  },
};
