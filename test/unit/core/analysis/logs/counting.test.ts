import { describe, expect, test } from 'vitest';
import { hideLikelySecretsInLogLine } from '../../../../../src/config/secrets/patterns.ts';
import { countNewLogErrors, MAX_LINES_PER_READ } from '../../../../../src/core/analysis/logs/count-errors.ts';
import {
  addLogsReading,
  computeLogsVerdict,
  INITIAL_LOGS_STATE,
} from '../../../../../src/core/analysis/questions/success/logged-errors.ts';

const START = Date.UTC(2026, 0, 2);
const PERIOD = { durationMs: 10_000, lastLineAt: null };
const stampLines = (text: string, ms = 0): string =>
  text.replace(/^/gm, `${new Date(START + ms).toISOString().replace('Z', '000000Z')} `).concat('\n');

const TRACEBACK = 'Traceback (most recent call last):\n  File "a.py", line 3, in run\n    pay()\n';

describe('counting of error events', () => {
  test.each([
    ['Node.js', 'Error: failed\n    at run (/a.js:1:1) {\n  [cause]: TypeError: x\n      at pay (/a.js:2:1)\n}'],
    ['pino', '{"level":50,"err":{"type":"Error","stack":"Error: x\\n    at run"},"msg":"x"}'],
    [
      'Python',
      `ERROR:root:failed\n${TRACEBACK}KeyError: 'a'\n\nDuring handling of the above exception, another exception occurred:\n\n${TRACEBACK}OSError: b`,
    ],
    ['Python without a logger', `${TRACEBACK}shop.OutOfStock: 7`],
    [
      'Java',
      '10:00:00 ERROR 1 --- [main] Shop : failed\n\njava.lang.IllegalStateException: x\n\tat Shop.run(Shop.java:1)\nCaused by: java.io.IOException: y\n\t... 1 more',
    ],
    ['Go', '2026/01/02 10:00:00 http: panic serving 10.0.0.1:1: x\ngoroutine 7 [running]:\nmain.run()\n\t/a.go:1 +0x1'],
    ["Go's HTTP/2 server", '2026/01/02 10:00:00 http2: panic serving 10.0.0.1:1: x\ngoroutine 7 [running]:'],
    ['Gin', '2026/01/02 10:00:00 [Recovery] 2026/01/02 - 10:00:00 panic recovered:\nx\n/a.go:1 (0x1)'],
  ])('counts each stack trace of %s once', (_, trace) => {
    expect(countNewLogErrors(stampLines(trace) + stampLines(trace, 1), PERIOD)?.errors).toBe(2);
  });

  test('does not scale up the errors of a full response that reaches back to the last read', () => {
    const log = stampLines('ok').repeat(MAX_LINES_PER_READ - 1) + stampLines('level=error msg=x', 1_000);

    expect(countNewLogErrors(log, { ...PERIOD, lastLineAt: START })).toMatchObject({ errors: 1, coverage: 1 });
  });

  test('does not count a stack trace that belongs to a warning', () => {
    expect(countNewLogErrors(stampLines(`WARNING:root:retrying\n${TRACEBACK}OSError: b`), PERIOD)?.errors).toBe(0);
  });

  test('counts nothing twice if two reads overlap in the middle of a stack trace', () => {
    const firstPart = stampLines(`ERROR:root:failed\n${TRACEBACK.trimEnd()}`);
    const lastLineAt = countNewLogErrors(firstPart, PERIOD)?.cursor ?? null;
    const log = firstPart + stampLines('OSError: b', 1) + stampLines('ERROR next', 2);

    expect(countNewLogErrors(log, { ...PERIOD, lastLineAt })?.errors).toBe(1);
  });

  test('extrapolates from the newest lines of a log that exceeds the limit', () => {
    const lines = Array.from({ length: MAX_LINES_PER_READ }, (_, ms) => stampLines(ms < 3 ? 'ERROR x' : 'ok', ms));

    expect(countNewLogErrors(lines.join(''), PERIOD)?.errors).toBeCloseTo(15, 1);
  });

  test('does not take a response without timestamps for a log without errors', () => {
    expect(countNewLogErrors('unable to retrieve container logs', PERIOD)).toBeNull();
  });
});

describe('the verdict on log errors', () => {
  /** Analyses one canary pod and four stable pods, which log no errors. */
  const analyse = (canaryErrors: readonly number[], trafficShare: number | null = null, canaryLines = 10): string => {
    const context = { step: 0, stepCount: 1, trafficShare, rollbackOdds: 30, hasReachedMaxHold: false };
    const stable = { readyPods: 4, pods: Array(4).fill({ errors: 0, otherLines: 10, coverage: 1 }) };
    let state = INITIAL_LOGS_STATE;
    for (const errors of canaryErrors) {
      const canary = { readyPods: 1, pods: [{ errors, otherLines: canaryLines, coverage: 1 }] };
      const period = { from: state.readAt, to: state.readAt + 10_000 };
      state = addLogsReading(
        state,
        { kind: 'counted', ...period, countsByVersion: { canary, stable }, cursors: {} },
        context,
      );
    }
    return computeLogsVerdict(state, context).kind;
  };

  test('holds the step for 30 seconds after a burst on one pod, and then passes', () => {
    expect([analyse([500, 500, 0, 0]), analyse([500, 500, 0, 0, 0])]).toEqual(['held', 'pass']);
  });

  test('fails errors that continue, and expects more of them from a pod that gets most of the traffic', () => {
    expect([analyse([5, 5, 5, 5]), analyse([5, 5, 5, 5], 0.8)]).toEqual(['failed', 'pass']);
  });

  test('does not pass a canary that was not read, or that is silent while stable works', () => {
    expect([analyse([]), analyse([0], null, 0)]).toEqual(['pending', 'ignored']);
  });
});

test.each([
  ['cannot reach postgres://shop:hunter2@db/orders', 'cannot reach postgres://***@db/orders'],
  ['GET /pay?api_key=abc&page=2', 'GET /pay?api_key=***&page=2'],
  ['{"password":"two words","user":"ann"}', '{"password":***,"user":"ann"}'],
  ['Authorization: Bearer abcdef', 'Authorization: ***'],
  ['key aB3xK9mQ2vL7pR4tZ8wY1n rejected', 'key *** rejected'],
  ['trace 4bf92f3577b34da6a3ce929d0e0e4736 failed', 'trace 4bf92f3577b34da6a3ce929d0e0e4736 failed'],
  ['Authorization: Token abc123', 'Authorization: ***'],
  ['map[Authorization:[Basic YWRt] Host:[a]]', 'map[Authorization:[***] Host:[a]]'],
  ['{"X-Api-Key":["abc123"]}', '{"X-Api-Key":[***]}'],
  ['dial shop:hunter2@tcp(db:3306)/x', 'dial shop:***@tcp(db:3306)/x'],
  ['postgres://shop:ab/cd@db/x', 'postgres://***@db/x'],
  ['http://shop:8080/@ann needs shop:1.2@sha256:ab', 'http://shop:8080/@ann needs shop:1.2@sha256:ab'],
  ['DB_PASS=hunter2 bypass=true', 'DB_PASS=*** bypass=true'],
  ['{"password":  "ab\\"cd"}', '{"password":  ***}'],
  ['GET /maps?key=0123abcd', 'GET /maps?key=***'],
  ['mysql --password hunter2 -h db', 'mysql --password *** -h db'],
  ['SECRET_KEY_BASE=0a1b ENCRYPTION_KEY=0a1b dbPass=a', 'SECRET_KEY_BASE=*** ENCRYPTION_KEY=*** dbPass=***'],
  [`'password': b'a', token: Some("b"), [password] => c`, `'password': ***, token: ***), [password] => ***`],
  ['open failed (app:hunter2@tcp(db:3306)/x)', 'open failed (app:***@tcp(db:3306)/x)'],
  ['{DSN:app:hunter2@tcp(db)/x} app@srv:hunter2@tcp(db)', '{DSN:***@tcp(db)/x} app@srv:***@tcp(db)'],
  ['Cookie: theme=dark; sessionid=abc123', 'Cookie: ***'],
  ['{"password"=>"hunter22"}', '{"password"=>***}'],
])('shows the log line %j as %j', (line, shown) => expect(hideLikelySecretsInLogLine(line)).toBe(shown));
