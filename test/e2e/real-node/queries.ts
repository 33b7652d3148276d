// Releases with the README's two queries. Each case has a twin with `preset: auto`, on the same app and traffic.
import { readReadmeMetrics } from '../harness/readme.ts';
import { formatAlignedTable } from '../harness/table.ts';
import {
  expectAllServedByVersion,
  expectNoFailedSamples,
  expectReleaseOutcome,
  getReportedHarm,
  selectFailedSamples,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

/** The README's limit on p99. */
const MAX_DURATION_MS = 500;

/** FastAPI has the HTTP status in `status` instead of `code`. */
const readReadmeQueries = (): string => readReadmeMetrics('query:').replace('code=~', 'status=~');

const expectReportedCount = (
  { claim }: CaseNamespace,
  release: ObservedRelease,
  field: 'canaryFailures' | 'canaryRequests',
  observed: number,
): void => {
  const reported = getReportedHarm(release, field);
  claim(`${field} equals the clients' count`, reported === observed, `report: ${reported}, clients: ${observed}`);
};

const expectPromoted = (scene: CaseNamespace, release: ObservedRelease): void => {
  expectReleaseOutcome(scene, release, 'promoted, completed');
  expectNoFailedSamples(scene, release);
  expectReportedCount(scene, release, 'canaryFailures', selectFailedSamples(release.samples).length);
};

const expectStoppedWithExactImpact = (scene: CaseNamespace, release: ObservedRelease): void => {
  const { samples, label } = release;
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  expectReportedCount(scene, release, 'canaryFailures', selectFailedSamples(samples).length);
  expectReportedCount(scene, release, 'canaryRequests', samples.filter(({ version }) => version === label).length);
};

const expectHangStopped = (scene: CaseNamespace, release: ObservedRelease): void => {
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  expectReportedCount(scene, release, 'canaryFailures', selectFailedSamples(release.samples).length);
};

const VERSIONS = [
  { name: 'good', tag: 'v2', title: 'a good release', expectResult: expectPromoted },
  { name: 'failing', tag: 'fail50', title: 'every second request fails', expectResult: expectStoppedWithExactImpact },
  { name: 'slow', tag: 'slow', title: 'every request takes 800 ms', expectResult: expectStoppedWithExactImpact },
  { name: 'hanging', tag: 'hang', title: 'the canary hangs', expectResult: expectHangStopped },
];

const ANALYSES = [
  { name: 'queries', title: "the README's queries", readMetrics: readReadmeQueries },
  { name: 'preset', title: '`preset: auto`', readMetrics: () => '- preset: auto' },
];

export const QUERY_CASES: readonly RealNodeCase[] = VERSIONS.flatMap(({ name, tag, title, expectResult }) =>
  ANALYSES.map(
    (analysis): RealNodeCase => ({
      name: `${analysis.name}-${name}`,
      title: `${title}; analysed with ${analysis.title}`,
      app: 'fastapi',
      play: async (scene) => {
        const release = await scene.release(tag, { metrics: analysis.readMetrics(), scrape: 'off' });
        expectResult(scene, release);
        const { endedAt } = release.run;
        const stableTag = name === 'good' ? tag : 'v1';
        const laterSamples = await scene.samples(endedAt, endedAt + 2_000);
        expectAllServedByVersion(scene, `${stableTag} serves every request afterwards`, laterSamples, stableTag);
      },
    }),
  ),
);

/** A slow response of the old version is not counted, because a busy machine causes it. */
const countHarmedRequests = ({ samples, label }: ObservedRelease): number =>
  samples.filter(
    ({ result, version, durationMs = 0 }) => result !== '200' || (version === label && durationMs > MAX_DURATION_MS),
  ).length;

const getDurationSeconds = ({ run }: ObservedRelease): number => Math.round((run.endedAt - run.startedAt) / 1000);

/** Compares each case with its twin. Returns null if no pair ran. */
export const formatQueryComparison = (releasesByCase: ReadonlyMap<string, ObservedRelease>): string | null => {
  const rows = [['version', 'harmed: queries', 'preset', 'ratio', 'seconds: queries', 'preset', 'ratio']];
  for (const { name } of VERSIONS) {
    const [queries, preset] = ANALYSES.map((analysis) => releasesByCase.get(`${analysis.name}-${name}`));
    if (queries === undefined || preset === undefined) continue;
    const row = [name];
    for (const measure of [countHarmedRequests, getDurationSeconds]) {
      const [value, reference] = [measure(queries), measure(preset)];
      row.push(String(value), String(reference), reference === 0 ? '' : (value / reference).toFixed(2));
    }
    rows.push(row);
  }
  return rows.length === 1 ? null : formatAlignedTable(rows);
};
