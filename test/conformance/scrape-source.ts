import { describe, expect, test } from 'vitest';
import type { BoundQuery, Sample } from '../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../src/base/ports/metrics-provider.ts';
import type { VersionRole } from '../../src/base/util/units.ts';

/** The request counters that a pod or the router exposes, by version and status code. */
export type CountsByStatusCode = Readonly<Record<VersionRole, Readonly<Record<string, number>>>>;

export interface ScrapeProviderFixture {
  readonly source: MetricsProvider;
  readonly counted: (version: VersionRole) => BoundQuery;
  readonly latency: (version: VersionRole) => BoundQuery;
  readonly measured: BoundQuery;
  /** A counter query for a metric that no pod exposes. */
  readonly unknown: BoundQuery;
  /**
   * Sets the counters that pods expose in the Prometheus text format, with a histogram of one bound. With null, the
   * pods stop responding.
   */
  show(shown: CountsByStatusCode | null): void;
  /** Sets the raw response body of every pod's metrics endpoint. */
  answer(text: string): void;
  /** Advances the clock. */
  pass(ms: number): void;
  now(): number;
}

const { signal } = new AbortController();
const VERSION_ROLES: readonly VersionRole[] = ['stable', 'canary'];
const TYPICAL_COUNTS: CountsByStatusCode = { stable: { 200: 90, 500: 10 }, canary: { 200: 5 } };

const sumLatestValues = (series: readonly { readonly points: readonly (readonly [number, number])[] }[]): number =>
  series.reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0);

/** Defines the tests for a metrics provider that scrapes pods, whether the application's or the router's. */
export const defineScrapeProviderConformanceTests = (name: string, start: () => ScrapeProviderFixture): void => {
  const sampleBoth = (
    subject: ScrapeProviderFixture,
    queries = VERSION_ROLES.map(subject.counted),
  ): Promise<readonly Sample[]> => subject.source.sample(queries, subject.now() - 5_000, subject.now(), signal);

  describe(`${name}: samples`, () => {
    test("returns each version's raw counters, with one point per series", async () => {
      const subject = start();
      subject.show(TYPICAL_COUNTS);

      const samples = await sampleBoth(subject);

      expect(samples.map(({ version, kind }) => [version, kind])).toEqual([
        ['stable', 'counters'],
        ['canary', 'counters'],
      ]);
      const counts = samples.map((sample) =>
        sample.kind === 'counters' ? [sumLatestValues(sample.requests), sumLatestValues(sample.failures)] : null,
      );
      expect(counts).toEqual([
        [100, 10],
        [5, 0],
      ]);
      for (const sample of samples) {
        const points = sample.kind === 'counters' ? sample.requests.map((series) => series.points.length) : [];
        expect(new Set(points)).toEqual(new Set([1]));
      }
    });

    test('returns all bounds of a histogram, including +Inf, under one series id', async () => {
      const subject = start();
      subject.show(TYPICAL_COUNTS);

      const [sample] = await sampleBoth(subject, [subject.latency('stable')]);

      const buckets = sample?.kind === 'buckets' ? sample.buckets : [];
      expect(new Set(buckets.map(({ bound }) => bound))).toEqual(new Set([0.5, Number.POSITIVE_INFINITY]));
      expect(sumLatestValues(buckets.filter(({ bound }) => bound === Number.POSITIVE_INFINITY))).toBe(100);
      const ids = new Set(buckets.map(({ id }) => id));
      expect(buckets).toHaveLength(2 * ids.size);
    });

    test('keeps series ids stable across polls, with increasing timestamps', async () => {
      const subject = start();
      const rounds: (readonly (readonly [string, number])[])[] = [];
      for (let round = 0; round < 3; round += 1) {
        subject.show(TYPICAL_COUNTS);
        const [sample] = await sampleBoth(subject);
        const requests = sample?.kind === 'counters' ? sample.requests : [];
        rounds.push(requests.map(({ id, points }) => [id, points.at(-1)?.[0] ?? 0] as const));
        subject.pass(1_000);
      }

      const [first = [], second = [], third = []] = rounds;
      expect(first.length).toBeGreaterThan(0);
      expect(second.map(([id]) => id)).toEqual(first.map(([id]) => id));
      for (const [index, [, at]] of first.entries()) {
        expect(second[index]?.[1]).toBeGreaterThan(at);
        expect(third[index]?.[1]).toBeGreaterThan(second[index]?.[1] ?? Number.POSITIVE_INFINITY);
      }
    });

    test('starts a new failure series at zero if the pod was scraped before', async () => {
      const subject = start();
      subject.show({ ...TYPICAL_COUNTS, canary: { 200: 5 } });
      await sampleBoth(subject);
      subject.pass(1_000);
      subject.show({ ...TYPICAL_COUNTS, canary: { 200: 5, 500: 4 } });

      const [, canary] = await sampleBoth(subject);

      const failures = canary?.kind === 'counters' ? canary.failures : [];
      expect(failures.map(({ points }) => points.map(([, value]) => value))).toEqual([[0, 4]]);
    });

    test('returns an error, never zero, while pods do not respond, and data once they do', async () => {
      const subject = start();
      subject.show(TYPICAL_COUNTS);
      await sampleBoth(subject);
      subject.show(null);
      subject.pass(1_000);
      const samplesDuringOutage = await sampleBoth(subject);
      subject.show(TYPICAL_COUNTS);
      subject.pass(1_000);

      expect(samplesDuringOutage).toMatchObject([
        { kind: 'error', code: 'metrics-unreachable' },
        { kind: 'error', code: 'metrics-unreachable' },
      ]);
      expect((await sampleBoth(subject)).map(({ kind }) => kind)).toEqual(['counters', 'counters']);
    });

    test.each([
      '<html><script>alert(1)</script></html>',
      'http_requests_total{code="200"} one\n',
      'http_requests_total{code="200" 1\n',
      `${'x'.repeat(100_000)} 1\n`,
    ])('returns a short error if the response is not in the Prometheus text format', async (text) => {
      const subject = start();
      subject.answer(text);

      const [sample] = await sampleBoth(subject);

      expect(sample).toMatchObject({ kind: 'error', message: expect.stringContaining('is not valid metrics') });
      expect(JSON.stringify(sample).length).toBeLessThan(500);
    });

    test('returns one sample per query, in order, even if other queries fail', async () => {
      const subject = start();
      subject.show(TYPICAL_COUNTS);

      const samples = await sampleBoth(subject, [subject.unknown, subject.measured, subject.counted('canary')]);

      expect(samples).toMatchObject([
        { metric: subject.unknown.metric, kind: 'no-data', why: 'empty' },
        { metric: subject.measured.metric, kind: 'error', code: 'metric-invalid' },
        { metric: subject.counted('canary').metric, version: 'canary', kind: 'counters' },
      ]);
    });
  });

  describe(`${name}: pre-flight check`, () => {
    test('reports no findings for queries with data, and allows one poll per second', async () => {
      const subject = start();
      subject.show(TYPICAL_COUNTS);

      const check = await subject.source.check([subject.counted('stable'), subject.latency('stable')], signal);

      expect(check).toMatchObject({ findings: [], scrapeIntervalMs: 1_000, minPollIntervalMs: 1_000 });
    });

    test('reports no findings if the failure counter has no series', async () => {
      const subject = start();
      subject.show({ stable: { 200: 1 }, canary: {} });

      expect((await subject.source.check([subject.counted('stable')], signal)).findings).toEqual([]);
    });

    test('distinguishes a missing metric, a PromQL expression and unreachable pods', async () => {
      const subject = start();
      subject.show(TYPICAL_COUNTS);
      const { findings } = await subject.source.check([subject.unknown, subject.measured], signal);
      const unreachable = start();
      unreachable.show(null);

      expect(findings.map(({ code }) => code).sort()).toEqual(['metric-invalid', 'metric-not-found']);
      expect((await unreachable.source.check([unreachable.counted('stable')], signal)).findings).toMatchObject([
        { severity: 'error', code: 'metrics-unreachable' },
      ]);
    });
  });

  test(`${name}: returns no data for history`, async () => {
    const subject = start();
    subject.show(TYPICAL_COUNTS);
    const { counted, measured, now } = subject;

    expect(
      await subject.source.readHistory([counted('stable'), measured], now() - 900_000, now(), signal),
    ).toMatchObject([{ metric: counted('stable').metric, kind: 'no-data' }]);
  });
};
