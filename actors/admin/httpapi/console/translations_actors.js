// @ts-nocheck
// actorWords has the texts of the Actors page.
export const actorWords = {
  en: {
    actors: 'Actors', supervisionTree: 'Supervision tree', latestFailures: 'Latest failures', noFailures: 'No actor has failed.',
    actor: 'Actor', supervisor: 'Supervisor', actorAge: 'Age', mailbox: 'Mailbox', messageRate: 'Messages/s', busyShare: 'Busy', failureCount: 'Failures',
    linkTo: '{} to {}', stuckIn: 'stuck in {} for {}', failedAt: 'Time', failedOn: 'Server', messageType: 'Message', outageLength: 'Outage',
    noOutage: 'none', ongoingOutage: 'ongoing', failuresMissing: 'The list lacks the servers that do not answer: {}.',
    'action pending': 'is stopping its actors', 'action closed_connection': 'closed the connection',
    'action restarted_replica': 'restarted the replica', 'action started_repair': 'started a disk repair',
    'outage actors': 'This page needs no leader.',
    'actor tree': 'holds the znodes', 'actor txlog': 'writes the log', 'actor checkpoint': 'saves the tree', 'actor session': 'one for each client',
    'actor gateway': 'accepts clients', 'actor leader': 'orders the writes', 'actor follower': 'follows the leader', 'actor link': 'one for each other server',
    'actor members': 'tracks the membership',
    'actor elector': 'votes', 'actor peer': 'looks for a leader', 'actor replica': 'supervises the data', 'actor server': 'supervises all',
    'actor quorum': 'receives from the other servers', 'actor reader': 'serves reads without a leader', 'actor apache': 'follows Apache ZooKeeper',
  },
  ko: {
    actors: '액터', supervisionTree: '감독 트리', latestFailures: '최근 오류', noFailures: '오류가 발생한 액터가 없습니다.',
    actor: '액터', supervisor: '감독자', actorAge: '실행 시간', mailbox: '메일박스', messageRate: '메시지/초', busyShare: '사용률', failureCount: '오류',
    linkTo: '{} ({}번 서버)', stuckIn: '{} 처리 중 {} 동안 멈춤', failedAt: '시각', failedOn: '서버', messageType: '메시지', outageLength: '중단 시간',
    noOutage: '없음', ongoingOutage: '진행 중', failuresMissing: '응답하지 않는 서버({}번)는 목록에서 제외되었습니다.',
    'action pending': '액터를 중지하는 중', 'action closed_connection': '연결을 닫음',
    'action restarted_replica': '레플리카를 재시작함', 'action started_repair': '디스크 복구를 시작함',
    'outage actors': '이 페이지는 리더가 없어도 동작합니다.',
    'actor tree': 'znode 보관', 'actor txlog': '로그 기록', 'actor checkpoint': '트리 저장', 'actor session': '클라이언트마다 하나',
    'actor gateway': '클라이언트 접속', 'actor leader': '쓰기 순서 결정', 'actor follower': '리더 따르기', 'actor link': '다른 서버마다 하나',
    'actor members': '멤버십 관리',
    'actor elector': '투표', 'actor peer': '리더 찾기', 'actor replica': '데이터 감독', 'actor server': '전체 감독',
    'actor quorum': '다른 서버의 메시지 수신', 'actor reader': '리더 없이 읽기 처리', 'actor apache': 'Apache ZooKeeper 따르기',
  },
};
