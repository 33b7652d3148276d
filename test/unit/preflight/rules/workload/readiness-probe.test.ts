import { expect, test } from 'vitest';
import { readinessProbeCheck } from '../../../../../src/preflight/rules/workload/readiness-probe.ts';
import { buildHealthyDeployment, buildRuleMatcher } from '../../../core/workloads/deployment/world.ts';
import { type ClusterCheckSetup, runClusterCheck, summarizeFindings } from '../run-cluster-check.ts';

const PROBE = { httpGet: { path: '/healthz', port: 8080 } };
const APP = { name: 'app', image: 'app:1', ports: [{ name: 'http', containerPort: 8080 }] };
const SIDECAR = { name: 'agent', image: 'agent:1', ports: [{ containerPort: 9090 }], readinessProbe: PROBE };

const runProbeCheck = (containers: readonly object[], setup: ClusterCheckSetup = {}) =>
  runClusterCheck(readinessProbeCheck, { stable: buildHealthyDeployment({ podSpec: { containers } }), ...setup });

test('warns about a container without a readiness probe, and names it', () => {
  expect(summarizeFindings(runProbeCheck([APP]))).toEqual(['warning unsafe-strategy']);
  expect(runProbeCheck([APP])[0]).toMatchObject(buildRuleMatcher('readiness-probe-missing', 'container app'));
});

test.each(['readinessProbe', 'startupProbe'])(
  'accepts a container with a %s, which holds back traffic until the app listens',
  (kind) => {
    expect(runProbeCheck([{ ...APP, [kind]: PROBE }])).toEqual([]);
  },
);

test('still warns about a container that has only a livenessProbe', () => {
  expect(runProbeCheck([{ ...APP, livenessProbe: PROBE }])).toHaveLength(1);
});

test('still warns if only a sidecar has a readiness probe, and not the container behind the Service', () => {
  expect(runProbeCheck([APP, SIDECAR], { changes: { images: [{ container: 'app', image: 'app:2' }] } })).toHaveLength(
    1,
  );
});
