import { eventWords } from './translations_events.js';

// pageWords has the texts of the views of the whole ensemble, of the tree's children, and of an outage.
export const pageWords = {
  en: {
    ...eventWords.en,
    serverNumber: 'server {}', disconnected: 'disconnected', maybeElsewhere: 'not connected to a server that answers',
    willExpire: 'Disconnected. The session expires unless its client reconnects in time.',
    traffic: 'Requests to the ensemble', fiveMinutes: '5 min', oneHour: '1 hour', worstLatency: 'Latency on the slowest server, ms',
    chartsMissing: 'The charts lack the servers that do not answer: {}.', safeToStop: 'safe to stop', unsafeToStop: 'not safe to stop',
    sessionCount: 'Sessions: {}', memoryUse: 'Memory: {} of {}', diskUse: 'Disk: {}', diskUseFree: 'Disk: {}, {} free',
    filterChildren: 'Name contains', noMatch: 'No child matches.', childRange: '{} to {} of {}', childCount: 'children: {}', unreadable: 'hidden by its ACL',
    firstPage: 'First', previousPage: 'Previous', nextPage: 'Next', lastPage: 'Last',
    znodeKind: 'Kind', 'znode persistent': 'persistent', 'znode ephemeral': 'ephemeral', 'znode container': 'container', 'znode ttl': 'TTL',
    exportSubtree: 'Export subtree', exportTooLarge: 'The subtree is too large for the console. Use the command troupe export.',
    whatHappened: 'What happened?', 'outage events': 'These events come from the servers that still answer.',
    'outage sessions': 'No session expires during an outage. This page reloads when there is a leader.',
    'outage tree': 'Current znodes cannot be read without a leader. This page reloads when there is one.',
    'outage load': 'No writes are served during an outage. This page reloads when there is a leader.',
    shown: '{} of {} sessions', holds: 'holds the lock',
  },
  ko: {
    ...eventWords.ko,
    serverNumber: '{}번 서버', disconnected: '연결 끊김', maybeElsewhere: '응답하는 서버에 연결되어 있지 않음',
    willExpire: '연결이 끊겼습니다. 클라이언트가 제때 다시 연결하지 않으면 세션이 만료됩니다.',
    traffic: '앙상블 전체의 요청', fiveMinutes: '5분', oneHour: '1시간', worstLatency: '가장 느린 서버의 지연 시간(ms)',
    chartsMissing: '응답하지 않는 서버({}번)는 차트에서 제외되었습니다.', safeToStop: '중지해도 안전', unsafeToStop: '중지하면 위험',
    sessionCount: '세션 {}개', memoryUse: '메모리 {} / {}', diskUse: '디스크 {}', diskUseFree: '디스크 {}, 여유 {}',
    filterChildren: '이름으로 찾기', noMatch: '일치하는 하위 znode가 없습니다.', childRange: '전체 {2}개 중 {0}–{1}', childCount: '하위 {}개', unreadable: 'ACL로 숨겨짐',
    firstPage: '처음', previousPage: '이전', nextPage: '다음', lastPage: '마지막',
    znodeKind: '종류', 'znode persistent': '영구', 'znode ephemeral': '임시', 'znode container': '컨테이너', 'znode ttl': 'TTL',
    exportSubtree: '하위 트리 내보내기', exportTooLarge: '하위 트리가 너무 커서 콘솔에서 내보낼 수 없습니다. troupe export 명령을 사용하세요.',
    whatHappened: '이벤트 기록 보기', 'outage events': '아직 응답하는 서버들의 이벤트입니다.',
    'outage sessions': '서비스가 중단된 동안에는 세션이 만료되지 않습니다. 리더가 선출되면 이 페이지를 다시 불러옵니다.',
    'outage tree': '리더가 없으면 최신 znode를 읽을 수 없습니다. 리더가 선출되면 이 페이지를 다시 불러옵니다.',
    'outage load': '서비스가 중단된 동안에는 쓰기를 처리하지 않습니다. 리더가 선출되면 이 페이지를 다시 불러옵니다.',
    shown: '세션 {1}개 중 {0}개', holds: '잠금 보유',
  },
};
