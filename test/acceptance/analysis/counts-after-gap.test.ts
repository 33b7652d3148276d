// Compares the reported impact with the requests that the canary really served, after a period without a job.
import { describe, expect, test } from 'vitest';
import { sampleCombinations } from '../../case-sampling.ts';
import { createRandomStream } from '../../sandbox/random.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { buildCommandInputs, LONG_TIMEOUT, NEXT_IMAGE, waitMs } from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { getRolloutEntries, startShopRelease } from '../harness/rollout-control.ts';
import { BAD_IMAGE, inShop, type ReleaseRun, type ResultOutput, type Shop, type StepInputs } from '../harness/shop.ts';

/** Set `SEED` to draw other cases. */
const SEED = Number(process.env['SEED'] ?? 1);

/** A dry run keeps the failing canary alive until the test ends the job. */
const INPUTS: StepInputs = { image: BAD_IMAGE, weights: '20', interval: '60s', drain: '60s', mode: 'dry-run' };
const DIRECTLY_SCRAPED_APP = { templateAnnotations: { 'prometheus.io/port': '9102' } };

const WITHOUT_PROMETHEUS: StepInputs = { prometheus: '', scrape: ':9102/metrics' };

const countCanaryRequests = ({ traffic }: Shop): { readonly requests: number; readonly failures: number } => {
  const records = traffic.records.filter(({ pod, version }) => pod?.includes('-canary-') && version?.includes('bad'));
  return { requests: records.length, failures: records.filter(({ code }) => code >= 500).length };
};

const loseRunner = async (shop: Shop, inputs: StepInputs, afterMs: number): Promise<void> => {
  const release = startShopRelease(shop, { ...INPUTS, ...inputs }, LONG_TIMEOUT);
  await release.waitForLogLine(HOLDING_WEIGHT);
  await waitMs(afterMs);
  await release.die();
};

const runCommand = (shop: Shop, command: string, inputs: StepInputs = {}): Promise<ReleaseRun> =>
  shop.release(buildCommandInputs(command, inputs), LONG_TIMEOUT);

const readHarm = (run: ReleaseRun): ResultOutput['harm'] | undefined =>
  run.outputs['reason-code'] === 'swept' ? getRolloutEntries(run)[0]?.harm : run.result.harm;

type History = (shop: Shop, inputs: StepInputs, times: { killMs: number; gapMs: number }) => Promise<ReleaseRun>;

const afterLostRunner =
  (recover: (shop: Shop, inputs: StepInputs) => Promise<ReleaseRun>): History =>
  async (shop, inputs, { killMs, gapMs }) => {
    await loseRunner(shop, inputs, killMs);
    await waitMs(gapMs);
    return recover(shop, inputs);
  };

const afterPause =
  (until: string, ...commands: readonly string[]): History =>
  async (shop, inputs, { gapMs }) => {
    let run = await shop.release({ ...INPUTS, ...inputs, until }, LONG_TIMEOUT);
    for (const command of commands) {
      await waitMs(gapMs);
      run = await runCommand(shop, command);
    }
    return run;
  };

const HISTORIES: Readonly<Record<string, History>> = {
  'a lost runner and `abort`': afterLostRunner((shop) => runCommand(shop, 'abort')),
  'a lost runner and `sweep`': afterLostRunner((shop) => runCommand(shop, 'sweep')),
  'a lost runner and a takeover': afterLostRunner((shop, inputs) =>
    shop.release({ ...INPUTS, ...inputs }, LONG_TIMEOUT),
  ),
  'a pause and `abort`': afterPause('20', 'abort'),
  'a pause and `resume`': afterPause('20', 'resume'),
  'a pause, `sweep` and `abort`': afterPause('20', 'sweep', 'abort'),
  'a pause at the promotion and `abort`': afterPause('promotion', 'abort'),
};

describe(`the impact counts each request once (SEED=${SEED})`, () => {
  const random = createRandomStream(SEED);
  const sampledCases = sampleCombinations(Object.keys(HISTORIES), [false, true], (name, isDirect) => name + isDirect);
  for (const [name, play] of Object.entries(HISTORIES)) {
    for (const isDirect of [false, true]) {
      const scrapeIntervalMs = random() < 0.5 ? 5_000 : 15_000;
      const metrics = random() < 0.5 ? ERRORS_METRIC : '- preset: auto';
      const times = { killMs: Math.round(40_000 * random() ** 2), gapMs: Math.round(200_000 * random() ** 2) };
      // Every case draws its numbers, so that it is the same with and without FULL=1.
      if (!sampledCases.includes(name + isDirect)) continue;
      const setup = JSON.stringify({ isDirect, scrapeIntervalMs, isPreset: metrics !== ERRORS_METRIC, ...times });
      const options = { prometheus: { scrapeIntervalMs }, app: isDirect ? DIRECTLY_SCRAPED_APP : {} };
      test(
        `after ${name}, with ${setup}`,
        inShop(options, async (shop) => {
          shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
          await waitMs(4 * scrapeIntervalMs);
          const run = await play(shop, { metrics }, times);

          const { requests, failures } = countCanaryRequests(shop);
          const harm = readHarm(run);
          expect(harm?.canaryFailures, run.stdout).toBe(failures);
          expect(harm?.isLowerBound === true).toBe(harm?.canaryRequests !== requests);
          // One success is subtracted for each scrape of a pod, in case the app counts scrapes as requests.
          expect(harm?.canaryRequests).toBeGreaterThanOrEqual(0.85 * requests);
          expect(harm?.canaryRequests).toBeLessThanOrEqual(requests);
        }),
      );
    }
  }
});

const inBusyShop = (body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  inShop({ rps: 20, prometheus: { scrapeIntervalMs: 3_000 }, app: DIRECTLY_SCRAPED_APP }, body);

test(
  'the step that an abort ends includes the time without a job',
  inBusyShop(async (shop) => {
    await loseRunner(shop, { metrics: ERRORS_METRIC }, 15_000);
    await waitMs(120_000);
    const { result } = await runCommand(shop, 'abort');

    const [metric] = result.steps[0]?.metrics ?? [];
    expect(metric?.verdict).toBe('ignored');
    expect(metric?.requests?.canary).toBeGreaterThan(0.95 * countCanaryRequests(shop).requests);
  }),
);

test.for<[string, StepInputs, StepInputs]>([
  ['the job has no metrics provider', {}, { prometheus: '' }],
  ['direct scrapes have no history', WITHOUT_PROMETHEUS, WITHOUT_PROMETHEUS],
])('the impact is a lower bound if %s', ([, releaseInputs, abortInputs]) =>
  inBusyShop(async (shop) => {
    await loseRunner(shop, { metrics: ERRORS_METRIC, ...releaseInputs }, 15_000);
    const { result, summary } = await runCommand(shop, 'abort', abortInputs);

    expect(result.harm.isLowerBound).toBe(true);
    expect(summary).toContain(`At least ${result.harm.canaryFailures} user requests failed`);
  })(),
);

test(
  '`sweep` reports the impact of a rollback in its summary',
  inBusyShop(async (shop) => {
    await loseRunner(shop, { metrics: ERRORS_METRIC }, 15_000);
    const { summary } = await runCommand(shop, 'sweep');

    expect(summary).toContain(`**${countCanaryRequests(shop).failures} user requests failed**`);
  }),
);

test(
  'a release that replaces an orphaned rollout logs the impact of that rollout',
  inBusyShop(async (shop) => {
    await loseRunner(shop, { metrics: ERRORS_METRIC }, 15_000);
    const { stdout } = await shop.release({ image: NEXT_IMAGE, prometheus: shop.prometheus.url }, LONG_TIMEOUT);

    expect(stdout).toContain(`${countCanaryRequests(shop).failures} user requests failed`);
  }),
);
