// @ts-nocheck
import { actorWords } from './translations_actors.js';
import { eventWords } from './translations_events.js';
import { requestWords } from './translations_requests.js';
import { tableWords } from './translations_tables.js';
import { treeWords } from './translations_tree.js';

// pageWords has the texts of the views of the whole ensemble, of the tree's children, and of an outage.
export const pageWords = {
  en: {
    ...actorWords.en, ...eventWords.en, ...requestWords.en, ...tableWords.en, ...treeWords.en,
    'state disk_damaged': 'damaged files',
    'state disk_lost': 'data files lost',
    'state disk_stalled': 'disk stalled',
    followsZooKeeper: 'This server follows an Apache ZooKeeper ensemble, which has the quorum.',
    serverNumber: 'server {}', disconnected: 'disconnected', maybeElsewhere: 'not connected to a server that answers',
    willExpire: 'Disconnected. The session expires unless its client reconnects in time.',
    traffic: 'Requests to the ensemble', fiveMinutes: '5 min', oneHour: '1 hour', worstLatency: 'Latency on the slowest server, ms',
    chartsMissing: 'No answer from these servers: {}. The charts have only their earlier traffic.', safeToStop: 'safe to stop', unsafeToStop: 'not safe to stop',
    sessionCount: 'Sessions: {}', memoryUse: 'Memory: {} of {}', diskUse: 'Disk: {}', diskUseFree: 'Disk: {}, {} free',
    filterChildren: 'Name contains', noMatch: 'No child matches.', unreadable: 'hidden by its ACL',
    znodeKind: 'Kind', 'znode persistent': 'persistent', 'znode ephemeral': 'ephemeral', 'znode container': 'container', 'znode ttl': 'TTL',
    exportSubtree: 'Export subtree', exportTooLarge: 'The subtree is too large for the console. Use the command troupe export.',
    whatHappened: 'What happened?', 'outage events': 'These events come from the servers that still answer.',
    'outage sessions': 'Current sessions cannot be listed without a leader. The recent expiries need none.',
    'outage tree': 'Current znodes cannot be read without a leader. This page reloads when there is one.',
    'outage load': 'The load cannot be shown without a leader. This page reloads when there is one.',
    shown: '{} of {} sessions', holds: 'holds the lock',
    clientsAt: 'Clients: {}', quorumAt: 'quorum: {}', process: 'process {}', holderSession: 'session {}',
  },
  ko: {
    ...actorWords.ko, ...eventWords.ko, ...requestWords.ko, ...tableWords.ko, ...treeWords.ko,
    'state disk_damaged': '파일 손상',
    'state disk_lost': '데이터 파일 유실',
    'state disk_stalled': '디스크 멈춤',
    followsZooKeeper: '이 서버는 Apache ZooKeeper 앙상블을 따르고 있으며, 쿼럼은 그 앙상블에 있습니다.',
    serverNumber: '{}번 서버', disconnected: '연결 끊김', maybeElsewhere: '응답하는 서버에 연결되어 있지 않음',
    willExpire: '연결이 끊겼습니다. 클라이언트가 제때 다시 연결하지 않으면 세션이 만료됩니다.',
    traffic: '앙상블 전체의 요청', fiveMinutes: '5분', oneHour: '1시간', worstLatency: '가장 느린 서버의 지연 시간(ms)',
    chartsMissing: '응답하지 않는 서버({}번)는 이전 트래픽만 차트에 표시됩니다.', safeToStop: '중지해도 안전', unsafeToStop: '중지하면 위험',
    sessionCount: '세션 {}개', memoryUse: '메모리 {} / {}', diskUse: '디스크 {}', diskUseFree: '디스크 {}, 여유 {}',
    filterChildren: '이름으로 찾기', noMatch: '일치하는 하위 znode가 없습니다.', unreadable: 'ACL로 숨겨짐',
    znodeKind: '종류', 'znode persistent': '영구', 'znode ephemeral': '임시', 'znode container': '컨테이너', 'znode ttl': 'TTL',
    exportSubtree: '하위 트리 내보내기', exportTooLarge: '하위 트리가 너무 커서 콘솔에서 내보낼 수 없습니다. troupe export 명령을 사용하세요.',
    whatHappened: '이벤트 기록 보기', 'outage events': '아직 응답하는 서버들의 이벤트입니다.',
    'outage sessions': '리더가 없으면 최신 세션 목록을 표시할 수 없습니다. 최근 만료 기록은 리더가 없어도 표시됩니다.',
    'outage tree': '리더가 없으면 최신 znode를 읽을 수 없습니다. 리더가 선출되면 이 페이지를 다시 불러옵니다.',
    'outage load': '리더가 없으면 부하를 표시할 수 없습니다. 리더가 선출되면 이 페이지를 다시 불러옵니다.',
    shown: '세션 {1}개 중 {0}개', holds: '잠금 보유',
    clientsAt: '클라이언트: {}', quorumAt: '쿼럼: {}', process: '프로세스 {}', holderSession: '세션 {}',
  },
};

// standaloneWords replace the texts that speak of an ensemble, on a standalone server.
export const standaloneWords = {
  en: {
    ensemble: 'Server', 'title healthy': 'The server is healthy', 'title degraded': 'The server is degraded', 'title unavailable': 'Outage: no writes',
    askAnother: 'The state of the server is unknown.', traffic: 'Requests', worstLatency: 'Latency, ms',
    namespacesNote: 'Requests by top-level znode. Writes are creates and changes of data.',
  },
  ko: {
    ensemble: '서버', 'title healthy': '서버가 정상입니다', 'title degraded': '서버에 일부 장애가 있습니다', 'title unavailable': '장애: 쓰기를 할 수 없습니다',
    askAnother: '서버의 상태를 알 수 없습니다.', traffic: '요청', worstLatency: '지연 시간, ms',
    namespacesNote: '요청을 최상위 znode별로 합한 값입니다. 쓰기는 생성과 데이터 변경을 셉니다.',
  },
};
