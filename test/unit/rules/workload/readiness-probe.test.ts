import { expect, test } from 'vitest';
import { readinessProbeCheck } from '../../../../src/rules/workload/readiness-probe.ts';
import { deployment, ofRule } from '../../workloads/deployment/world.ts';
import { type Around, findAround, marksOf } from '../around.ts';

const PROBE = { httpGet: { path: '/healthz', port: 8080 } };
const APP = { name: 'app', image: 'app:1', ports: [{ name: 'http', containerPort: 8080 }] };
const SIDECAR = { name: 'agent', image: 'agent:1', ports: [{ containerPort: 9090 }], readinessProbe: PROBE };

const found = (containers: readonly object[], around: Around = {}) =>
  findAround(readinessProbeCheck, { stable: deployment({ podSpec: { containers } }), ...around });

test('a container without a probe is a warning that names it', () => {
  expect(marksOf(found([APP]))).toEqual(['warning unsafe-strategy']);
  expect(found([APP])[0]).toMatchObject(ofRule('readiness-probe-missing', 'container app'));
});

test.each(['readinessProbe', 'startupProbe'])('a %s keeps traffic away until the app listens', (kind) => {
  expect(found([{ ...APP, [kind]: PROBE }])).toEqual([]);
});

test('a livenessProbe does not', () => {
  expect(found([{ ...APP, livenessProbe: PROBE }])).toHaveLength(1);
});

test("a sidecar's probe does not cover the container behind the Service", () => {
  expect(found([APP, SIDECAR], { changes: { images: [{ container: 'app', image: 'app:2' }] } })).toHaveLength(1);
});
