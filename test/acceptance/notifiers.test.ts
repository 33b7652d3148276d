import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { eventsOf, FAILURES, fail, KEYS, type Receivers, slackOf, startReceivers } from '../sandbox/receivers.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { HOLDING } from './log-lines.ts';
import {
  BAD,
  expectClean,
  type Inputs,
  inShop,
  type Release,
  type Shop,
  type ShopOptions,
  writesSince,
} from './shop.ts';
import { annotate, begin, stateOf } from './steering.ts';

interface World {
  readonly shop: Shop;
  readonly told: Receivers;
  readonly env: Inputs;
  job(inputs?: Inputs, env?: Inputs): Promise<Release>;
}

const inWorld = (options: ShopOptions, body: (world: World) => Promise<void>) =>
  inShop(options, async (shop) => {
    const told = await startReceivers();
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT: `${told.url}/otlp`, OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' };
    const job: World['job'] = (inputs, more) =>
      shop.release({ ...told.inputs, ...inputs }, { env: { ...env, ...more } });
    await body({ shop, told, env, job }).finally(() => told.stop());
  });

type Span = Readonly<
  Record<'traceId' | 'spanId' | 'parentSpanId' | 'name' | 'startTimeUnixNano' | 'endTimeUnixNano', string>
>;

const spansOf = (told: Receivers): Span[] =>
  told
    .taken<{ resourceSpans: [{ scopeSpans: [{ spans: Span[] }] }] }>('/otlp/v1/traces')
    .flatMap(({ resourceSpans }) => resourceSpans[0].scopeSpans[0].spans);
const complaints = ({ annotations }: Release): string[] =>
  annotations.map(({ message }) => message).filter((message) => message.startsWith('Could not notify'));
const like = (words: RegExp | string): unknown => expect.stringMatching(words);
const command = (name: string): Inputs => ({ command: name, image: '' });
const PAUSED = { weights: '20, 60', until: '20', interval: '3s' };

describe.concurrent('with all receivers', () => {
  test(
    'a release over three jobs is one message, one trace and each event once',
    inWorld({}, async ({ shop, told, job }) => {
      const first = await job(PAUSED, { TRACEPARENT: `00-${'ab'.repeat(16)}-${'cd'.repeat(8)}-01` });
      expect(slackOf(told)).toEqual([[like(/paused at 20% as planned/)]]);
      for (const key of Object.values(KEYS)) expect(JSON.stringify(stateOf(shop))).not.toContain(key);
      await job(command('sweep'));
      await sleep(30_000);
      const last = await job(command('resume'), { GITHUB_RUN_ID: '99' });

      expect([first, last].flatMap(complaints)).toEqual([]);
      expect(slackOf(told)).toEqual([[last.summary.split('\n')[0]?.replace(/### |`/g, '')]]);
      expect(told.taken('/slack').map(({ text }) => text)).toContainEqual(like(/60% of traffic on 1.4.2/));
      expect([...told.teams.values()].map(({ replies }) => replies)).toEqual([[]]);
      expect(told.taken('/hook').map(({ text }) => text)).toEqual([like(/starting/), like(/serves all traffic/)]);
      expect(eventsOf(told)).toBe('started step paused step promoted');
      expect(told.taken('/pagerduty')).toHaveLength(2);
      const { startedAt = '', finishedAt = '' } = last.result.rollout ?? {};
      expect(told.taken('/grafana').map((one) => 'timeEnd' in one)).toEqual([false, false, false, false, true]);
      expect(told.taken('/grafana').at(-1)).toMatchObject({
        time: Date.parse(startedAt),
        timeEnd: Date.parse(finishedAt),
      });
      const spans = spansOf(told);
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
    'a rollback is the one reply, and a flow that cannot edit gets two cards',
    inWorld({ rps: 50 }, async ({ told, job }) => {
      await job({ image: BAD, metrics: ERRORS_METRIC, interval: '10s', 'teams-webhook': `${told.url}/template` });

      expect(slackOf(told)).toEqual([[like(/rolled back at 50%/), like(/error rate too high/)]]);
      expect(told.taken('/slack').filter((one) => JSON.stringify(one).includes('"range":"here"'))).toMatchObject([
        { reply_broadcast: true },
      ]);
      expect(told.taken('/template').map(({ action }) => action)).toEqual(['post', 'post']);
      expect(spansOf(told).find(({ name }) => name === 'step 1: 50%')).toMatchObject({
        status: { code: 2, message: like(/^canary \d.*Evidence score/) },
      });
    }),
  );

  test(
    'an approval is called for once, also through an outage, and its wait is timed',
    inWorld({}, async ({ shop, told, env }) => {
      const steps = '- { weight: 50, interval: 3s, approval: true }';
      const run = begin(shop, { ...told.inputs, weights: '', interval: '', steps }, { env });
      await run.said(HOLDING);
      await fail(told, '500');
      await sleep(20_000);
      told.fault = () => null;
      await sleep(30_000);
      expect(slackOf(told)).toEqual([[like(/waiting for approval/), like(/waiting for approval/)]]);
      await annotate(shop, 'resume');
      await run.ended;

      expect(slackOf(told)).toEqual([[like(/serves all traffic/), like(/waiting for approval/)]]);
      expect(eventsOf(told)).toBe('started step approval promoted');
      const wait = spansOf(told).find(({ name }) => name === 'wait for approval');
      expect((Number(wait?.endTimeUnixNano) - Number(wait?.startTimeUnixNano)) / 1e9).toBeCloseTo(47, -1);
    }),
  );

  test(
    'a sweep ends the message of a runner that was lost',
    inWorld({}, async ({ shop, told, env, job }) => {
      const run = begin(shop, { ...told.inputs, interval: '60s' }, { env });
      await run.said(HOLDING);
      await run.die();
      await job(command('sweep'));

      expect(slackOf(told)).toEqual([[like(/ended without finishing/), like(/ended without finishing/)]]);
    }),
  );

  test(
    'a job without them keeps the message for the next',
    inWorld({}, async ({ shop, told, job }) => {
      await job(PAUSED);
      await shop.release(command('sweep'));
      await job(command('abort'));

      expect(slackOf(told)).toEqual([[like(/aborted/), like(/aborted/)]]);
    }),
  );

  test(
    'what touches nothing tells nobody',
    inWorld({}, async ({ told, job }) => {
      const jobs = [await job({ command: 'plan' }), await job(command('status')), await job({ weights: 'many' })];

      expect(jobs.map(({ outputs }) => outputs['status'])).toEqual(['planned', 'accepted', 'rejected']);
      expect(told.requests).toEqual([]);
    }),
  );
});

const courseOf = (shop: Shop, { code, result }: Release) => ({
  how: [
    code,
    result.status,
    result.reasonCode,
    result.warnings,
    result.steps.map(({ weight, verdict }) => [weight, verdict]),
  ],
  writes: writesSince(shop, 0).map(({ verb, resource, name }) => `${verb} ${resource} ${name}`),
  ms: Date.parse(result.rollout?.finishedAt ?? '') - Date.parse(result.rollout?.startedAt ?? ''),
  afterMs: Date.now() - Date.parse(result.rollout?.finishedAt ?? ''),
});

describe.concurrent('receivers that all fail', () => {
  test('change neither the writes nor the time of a release, and are warned of once each', async () => {
    const courses: ReturnType<typeof courseOf>[] = [];
    await inShop({}, async (shop) => void courses.push(courseOf(shop, await shop.release())))();
    for (const how of FAILURES)
      await inWorld({}, async ({ shop, told, job }) => {
        await fail(told, how);
        const release = await job();
        const { ms, afterMs, ...course } = courseOf(shop, release);

        expect(courses[0], how).toMatchObject(course);
        expect(Math.abs(ms - (courses[0]?.ms ?? 0)), how).toBeLessThan(100);
        expect(afterMs - (courses[0]?.afterMs ?? 0), how).toBeLessThanOrEqual(5_000);
        const words = { down: 'ECONNREFUSED', slow: 'no response' }[String(how)] ?? `HTTP ${how}`;
        expect(complaints(release)).toEqual(Array(8).fill(like(words)));
        if (how === '429') expect(told.requests).toHaveLength(8);
        for (const key of [...Object.values(KEYS), `${told.url}/`]) expect(release.everything).not.toContain(key);
        await expectClean(shop);
      })();
  });

  test.each([
    ['rollback', 'aborted'],
    ['keep', 'paused'],
  ])('leave a cancel with `on-cancel: %s` the time for its outputs', (onCancel, status) =>
    inWorld({}, async ({ shop, told, env }) => {
      await fail(told, 'slow');
      const run = begin(shop, { ...told.inputs, interval: '60s', drain: '4s', 'on-cancel': onCancel }, { env });
      await run.said(HOLDING);

      expect((await run.cancel()).outputs).toMatchObject({ status });
    })(),
  );
});
