import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import {
  failNotificationTargets,
  formatReceivedEventTypes,
  listSlackThreadTexts,
  type MockNotificationTargets,
  NOTIFICATION_FAILURE_MODES,
  NOTIFICATION_SECRETS,
  startAuditedNotificationTargets,
} from '../../sandbox/notification-targets.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { readSavedState, sendCommandByAnnotation, startShopRelease } from '../harness/rollout-control.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  inShop,
  listWritesSince,
  type ReleaseRun,
  type Shop,
  type ShopOptions,
  type StepInputs,
} from '../harness/shop.ts';
import { signalAtEndOfCleanup } from '../harness/stages.ts';

interface NotifierSetup {
  readonly shop: Shop;
  readonly targets: MockNotificationTargets;
  readonly env: StepInputs;
  job(inputs?: StepInputs, env?: StepInputs): Promise<ReleaseRun>;
}

const inShopWithNotifiers = (options: ShopOptions, body: (setup: NotifierSetup) => Promise<void>) =>
  inShop(options, async (shop) => {
    const receivers = await startAuditedNotificationTargets(shop);
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT: `${receivers.url}/otlp`, OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' };
    const job: NotifierSetup['job'] = (inputs, extraEnv) =>
      shop.release({ ...receivers.inputs, ...inputs }, { env: { ...env, ...extraEnv } });
    await body({ shop, targets: receivers, env, job }).finally(() => receivers.stop());
  });

type Span = Readonly<
  Record<'traceId' | 'spanId' | 'parentSpanId' | 'name' | 'startTimeUnixNano' | 'endTimeUnixNano', string>
>;

const listTraceSpans = (receivers: MockNotificationTargets): Span[] =>
  receivers
    .taken<{ resourceSpans: [{ scopeSpans: [{ spans: Span[] }] }] }>('/otlp/v1/traces')
    .flatMap(({ resourceSpans }) => resourceSpans[0].scopeSpans[0].spans);
const listNotifyWarnings = ({ annotations }: ReleaseRun): string[] =>
  annotations.map(({ message }) => message).filter((message) => message.startsWith('Could not notify'));
const matchText = (pattern: RegExp | string): unknown => expect.stringMatching(pattern);
const buildCommandInputs = (name: string): StepInputs => ({ command: name, image: '' });
const PAUSING_INPUTS = { weights: '20, 60', until: '20', interval: '3s' };

describe.concurrent('all notification targets together', () => {
  test(
    'the post step of a run that is killed after its cleanup edits the same chat message, and repeats no earlier event',
    inShopWithNotifiers({ post: true }, async ({ shop, targets: receivers }) => {
      const release = await shop.release(receivers.inputs, { crash: signalAtEndOfCleanup(shop) });

      expect([release.signal, release.post?.outputs['status']]).toEqual(['SIGKILL', 'promoted']);
      expect(listSlackThreadTexts(receivers)).toEqual([[matchText(/serves all traffic/)]]);
      expect(formatReceivedEventTypes(receivers)).toMatch(/^started step promoted( promoted)?$/);
    }),
  );

  test(
    'a release over three jobs produces one chat message, one trace and each event once',
    inShopWithNotifiers({}, async ({ shop, targets: receivers, job }) => {
      const first = await job(PAUSING_INPUTS, { TRACEPARENT: `00-${'ab'.repeat(16)}-${'cd'.repeat(8)}-01` });
      expect(listSlackThreadTexts(receivers)).toEqual([[matchText(/paused at 20% as planned/)]]);
      for (const key of Object.values(NOTIFICATION_SECRETS))
        expect(JSON.stringify(readSavedState(shop))).not.toContain(key);
      await job(buildCommandInputs('sweep'));
      await sleep(30_000);
      const last = await job(buildCommandInputs('resume'), { GITHUB_RUN_ID: '99' });

      expect([first, last].flatMap(listNotifyWarnings)).toEqual([]);
      expect(listSlackThreadTexts(receivers)).toEqual([[last.summary.split('\n')[0]?.replace(/### |`/g, '')]]);
      expect(receivers.taken('/slack').map(({ text }) => text)).toContainEqual(matchText(/60% of traffic on 1.4.2/));
      expect([...receivers.teams.values()].map(({ replies }) => replies)).toEqual([[]]);
      expect(receivers.taken('/hook').map(({ text }) => text)).toEqual([
        matchText(/starting/),
        matchText(/serves all traffic/),
      ]);
      expect(formatReceivedEventTypes(receivers)).toBe('started step paused step promoted');
      expect(receivers.taken('/pagerduty')).toHaveLength(2);
      const { startedAt = '', finishedAt = '' } = last.result.rollout ?? {};
      expect(receivers.taken('/grafana').map((annotation) => 'timeEnd' in annotation)).toEqual([
        false,
        false,
        false,
        false,
        true,
      ]);
      expect(receivers.taken('/grafana').at(-1)).toMatchObject({
        time: Date.parse(startedAt),
        timeEnd: Date.parse(finishedAt),
      });
      const spans = listTraceSpans(receivers);
      const ids = new Set(spans.map(({ spanId }) => spanId));
      expect(ids.size).toBe(spans.length);
      expect(new Set(spans.map(({ traceId }) => traceId))).toEqual(new Set(['ab'.repeat(16)]));
      expect(spans.filter(({ parentSpanId }) => !ids.has(parentSpanId))).toMatchObject([
        { name: 'rollout shop/checkout', parentSpanId: 'cd'.repeat(8) },
      ]);
      expect(spans.map(({ name }) => name)).toEqual(
        expect.arrayContaining(['prepare', 'between two jobs', 'step 2: 60%', 'promote']),
      );
    }),
  );

  test(
    'a rollback posts one Slack reply, and a Teams flow that cannot edit gets two cards',
    inShopWithNotifiers({ rps: 50 }, async ({ targets: receivers, job }) => {
      await job({
        image: BAD_IMAGE,
        metrics: ERRORS_METRIC,
        interval: '10s',
        'teams-webhook': `${receivers.url}/template`,
      });

      expect(listSlackThreadTexts(receivers)).toEqual([
        [matchText(/rolled back at 50%/), matchText(/error rate too high/)],
      ]);
      expect(
        receivers.taken('/slack').filter((message) => JSON.stringify(message).includes('"range":"here"')),
      ).toMatchObject([{ reply_broadcast: true }]);
      expect(receivers.taken('/template').map(({ action }) => action)).toEqual(['post', 'post']);
      expect(listTraceSpans(receivers).find(({ name }) => name === 'step 1: 50%')).toMatchObject({
        status: { code: 2, message: matchText(/^canary \d.*Evidence score/) },
      });
    }),
  );

  test(
    'requests an approval once despite a notification outage, and traces the wait',
    inShopWithNotifiers({}, async ({ shop, targets: receivers, env }) => {
      const steps = '- { weight: 50, interval: 3s, approval: true }';
      const run = startShopRelease(shop, { ...receivers.inputs, weights: '', interval: '', steps }, { env });
      await run.waitForLogLine(HOLDING_WEIGHT);
      await failNotificationTargets(receivers, '500');
      await sleep(20_000);
      receivers.fault = () => null;
      await sleep(30_000);
      expect(listSlackThreadTexts(receivers)).toEqual([
        [matchText(/waiting for approval/), matchText(/waiting for approval/)],
      ]);
      await sendCommandByAnnotation(shop, 'resume');
      await run.ended;

      expect(listSlackThreadTexts(receivers)).toEqual([
        [matchText(/serves all traffic/), matchText(/waiting for approval/)],
      ]);
      expect(formatReceivedEventTypes(receivers)).toBe('started step approval promoted');
      const waitSpan = listTraceSpans(receivers).find(({ name }) => name === 'wait for approval');
      expect((Number(waitSpan?.endTimeUnixNano) - Number(waitSpan?.startTimeUnixNano)) / 1e9).toBeCloseTo(47, -1);
    }),
  );

  test(
    'a sweep finalises the Slack message of a lost runner',
    inShopWithNotifiers({}, async ({ shop, targets: receivers, env, job }) => {
      const run = startShopRelease(shop, { ...receivers.inputs, interval: '60s' }, { env });
      await run.waitForLogLine(HOLDING_WEIGHT);
      await run.die();
      await job(buildCommandInputs('sweep'));

      expect(listSlackThreadTexts(receivers)).toEqual([
        [matchText(/ended without finishing/), matchText(/ended without finishing/)],
      ]);
    }),
  );

  test(
    'a job without notification inputs preserves the Slack message for the next job',
    inShopWithNotifiers({}, async ({ shop, targets: receivers, job }) => {
      await job(PAUSING_INPUTS);
      await shop.release(buildCommandInputs('sweep'));
      await job(buildCommandInputs('abort'));

      expect(listSlackThreadTexts(receivers)).toEqual([[matchText(/aborted/), matchText(/aborted/)]]);
    }),
  );

  test(
    'sends no notification for `plan`, `status` or a rejected release',
    inShopWithNotifiers({}, async ({ targets: receivers, job }) => {
      const jobs = [
        await job({ command: 'plan' }),
        await job(buildCommandInputs('status')),
        await job({ weights: 'many' }),
      ];

      expect(jobs.map(({ outputs }) => outputs['status'])).toEqual(['planned', 'accepted', 'rejected']);
      expect(receivers.requests).toEqual([]);
    }),
  );
});

const summarizeRelease = (shop: Shop, { code, result }: ReleaseRun) => ({
  how: [
    code,
    result.status,
    result.reasonCode,
    result.warnings,
    result.steps.map(({ weight, verdict }) => [weight, verdict]),
  ],
  writes: listWritesSince(shop, 0).map(({ verb, resource, name }) => `${verb} ${resource} ${name}`),
  ms: Date.parse(result.rollout?.finishedAt ?? '') - Date.parse(result.rollout?.startedAt ?? ''),
  afterMs: Date.now() - Date.parse(result.rollout?.finishedAt ?? ''),
});

describe.concurrent('failing notification targets', () => {
  test("failing notifications change neither a release's writes nor its duration, and each warns once", async () => {
    const baselines: ReturnType<typeof summarizeRelease>[] = [];
    await inShop({}, async (shop) => void baselines.push(summarizeRelease(shop, await shop.release())))();
    for (const failure of NOTIFICATION_FAILURE_MODES)
      await inShopWithNotifiers({}, async ({ shop, targets: receivers, job }) => {
        await failNotificationTargets(receivers, failure);
        const release = await job();
        const { ms, afterMs, ...summary } = summarizeRelease(shop, release);

        expect(baselines[0], failure).toMatchObject(summary);
        expect(Math.abs(ms - (baselines[0]?.ms ?? 0)), failure).toBeLessThan(100);
        expect(afterMs - (baselines[0]?.afterMs ?? 0), failure).toBeLessThanOrEqual(5_000);
        const expectedError = { down: 'ECONNREFUSED', slow: 'no response' }[String(failure)] ?? `HTTP ${failure}`;
        expect(listNotifyWarnings(release)).toEqual(Array(8).fill(matchText(expectedError)));
        if (failure === '429') expect(receivers.requests).toHaveLength(8);
        for (const key of [...Object.values(NOTIFICATION_SECRETS), `${receivers.url}/`])
          expect(release.everything).not.toContain(key);
        await expectCleanedUp(shop);
      })();
  });

  test.each([
    ['rollback', 'aborted'],
    ['keep', 'paused'],
  ])(
    'slow notifications leave a cancellation with `on-cancel: %s` enough time to set its outputs',
    (onCancel, status) =>
      inShopWithNotifiers({}, async ({ shop, targets: receivers, env }) => {
        await failNotificationTargets(receivers, 'slow');
        const run = startShopRelease(
          shop,
          { ...receivers.inputs, interval: '60s', drain: '4s', 'on-cancel': onCancel },
          { env },
        );
        await run.waitForLogLine(HOLDING_WEIGHT);

        expect((await run.cancel()).outputs).toMatchObject({ status });
      })(),
  );
});
