// Runs the queries of a rollback report against the real Prometheus.
import { getValueAtPath } from '../harness/json.ts';
import { expectReleaseOutcome } from './assertions.ts';
import { PLATFORM_NAMESPACE } from './cluster.ts';
import type { CaseNamespace } from './scene.ts';

const REPORT_TAG = 'fail50';

/** Returns the maximum of a PromQL query over a time range, or NaN if it has no data. */
const queryMaxValue = async (scene: CaseNamespace, query: string, from: number, to: number): Promise<number> => {
  const range = new URLSearchParams({ query, start: `${from / 1000}`, end: `${to / 1000}`, step: '5' });
  const path = `/api/v1/namespaces/${PLATFORM_NAMESPACE}/services/prometheus:9090/proxy/api/v1/query_range?${range}`;
  const points =
    getValueAtPath(JSON.parse(await scene.kubectl(['get', '--raw', path])), 'data', 'result', 0, 'values') ?? [];
  const values = (points as readonly (readonly [number, string])[]).map(([, value]) => Number(value));
  return values.some(Number.isFinite) ? Math.max(...values.filter(Number.isFinite)) : Number.NaN;
};

export const runRollbackReportCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release(REPORT_TAG);
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  const { summary, startedAt } = release.run;
  const queries = [...summary.matchAll(/^```promql\n([\s\S]*?)\n```$/gm)].map(([, query = '']) => query);
  const values = await Promise.all(queries.map((query) => queryMaxValue(scene, query, startedAt, Date.now())));
  const [canary = 0, stable = 1] = values;
  scene.claim('Prometheus has data for each query of the report', values.every(Number.isFinite), values.join(', '));
  scene.claim(
    "the report's queries show failures only on the canary",
    canary > 0.2 && stable === 0,
    `${canary}, ${stable}`,
  );
};
