import { describe, expect, test } from 'vitest';
import { buildPullRequestEvent } from '../../../sandbox/github/events.ts';
import type { ReleaseRun, Shop } from '../../harness/shop.ts';
import { expectCleanedUp, HEAD_SHA, inShop, listWeightOperations, stripFencedBlocks } from '../../harness/shop.ts';

/** The pod's failure reason must appear before this timeout, even on a busy machine that stalls for seconds. */
const READY_TIMEOUT = '10s';
const CRASHING_IMAGE = 'registry.example/checkout:1.5.0-crash';
const ESCAPE = String.fromCharCode(27);

const HOSTILE_LOG = [
  '::error::a command in a log',
  '##[error]an older command',
  '| a | table |',
  '```',
  '<img src=x onerror=alert(1)>',
  `${ESCAPE}[31mred${ESCAPE}[0m and ${ESCAPE}]0;a title`,
  '@everyone see #1 <!-- ',
].join('\n');

const expectCanaryHadNoTraffic = (shop: Shop): void => {
  const weights = shop.cluster
    .writes()
    .flatMap((call) => listWeightOperations(call).filter(({ path }) => path.endsWith('/1/weight')));
  expect(weights.filter(({ value }) => value !== 0)).toEqual([]);
  expect(Object.keys(shop.traffic.report().versions)).toEqual(['1.4.1']);
  expect(shop.traffic.report().lost).toBe(0);
};

const expectNotReadyRollback = async (shop: Shop, release: ReleaseRun): Promise<void> => {
  expect(release.outputs, release.stdout).toMatchObject({
    status: 'rolled-back',
    'reason-code': 'canary-not-ready',
    'final-weight': '0',
    'steps-completed': '0',
  });
  expect(release.code).toBe(1);
  expectCanaryHadNoTraffic(shop);
  await expectCleanedUp(shop);
};

describe.concurrent('a canary that never becomes ready', () => {
  test(
    'rolls back a canary whose image cannot be pulled, before it gets any traffic',
    inShop({ rps: 50 }, async (shop) => {
      const image = 'registry.example/checkout:1.5.0-missing';
      const release = await shop.release({ image, 'ready-timeout': READY_TIMEOUT, 'pod-logs': 'summary' });

      await expectNotReadyRollback(shop, release);
      expect(release.outputs['reason']).toContain('ImagePullBackOff');
      expect(release.summary).toContain('The canary never had traffic.');
    }),
  );

  test(
    'rolls back a crashing canary, and reports its last state and its log',
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release({
        image: CRASHING_IMAGE,
        'ready-timeout': READY_TIMEOUT,
        'pod-logs': 'summary',
      });

      await expectNotReadyRollback(shop, release);
      expect(release.outputs['reason']).toContain('CrashLoopBackOff');
      expect(release.summary).toMatch(/CrashLoopBackOff.*last exit 1/s);
      expect(release.summary).toContain('panic: DATABASE_URL is not set');
    }),
  );

  test(
    "hides a crashing canary's log in a public repository unless `pod-logs` is set",
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release({ image: CRASHING_IMAGE, 'ready-timeout': READY_TIMEOUT });

      await expectNotReadyRollback(shop, release);
      expect(release.everything).not.toContain('DATABASE_URL');
    }),
  );

  test(
    "a canary's log cannot inject markup or workflow commands into the reports",
    inShop(
      {
        rps: 50,
        app: { templateAnnotations: { 'sandbox/logs': HOSTILE_LOG } },
        github: { pulls: [{ number: 7, headSha: HEAD_SHA }] },
      },
      async (shop) => {
        const release = await shop.release(
          { image: CRASHING_IMAGE, 'ready-timeout': READY_TIMEOUT, 'pod-logs': 'comment', comment: 'auto' },
          { event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }) },
        );

        await expectNotReadyRollback(shop, release);
        const [comment] = shop.github.comments;
        for (const text of [release.summary, comment?.body ?? '']) {
          expect(text).toContain('a command in a log');
          expect(text).not.toContain(ESCAPE);
          expect(stripFencedBlocks(text)).not.toMatch(/<img|a command in a log|@everyone/);
        }
        expect(release.annotations.map(({ message }) => message).join('\n')).not.toContain('a command in a log');
        expect(release.stdout.split('\n').filter((line) => /^\s*(::error::a|##\[)/.test(line))).toEqual([]);
      },
    ),
  );
});
