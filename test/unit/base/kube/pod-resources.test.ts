import { describe, expect, test } from 'vitest';
import { computePodResources } from '../../../../src/base/kube/pod-resources.ts';
import { parseResourceQuantity } from '../../../../src/base/kube/quantity.ts';
import { formatResourceAmount } from '../../../../src/base/util/format.ts';

test.each([
  ['100m', 0.1],
  ['1.5', 1.5],
  ['.5', 0.5],
  ['2', 2],
  [3, 3],
  ['1e3', 1_000],
  ['1E', 1e18],
  ['128Mi', 134_217_728],
  ['1Gi', 2 ** 30],
  ['1M', 1e6],
  ['250u', 0.00025],
])('parses the quantity %s as %s', (text, amount) => {
  expect(parseResourceQuantity(text)).toBeCloseTo(amount, 9);
});

test.each(['', 'many', '1 Gi', '1gi', '--1', Number.NaN, null, {}, 'Infinity'])(
  'rejects %s as a resource quantity',
  (text) => {
    expect(parseResourceQuantity(text)).toBeNull();
  },
);

test('formats resource amounts with readable units', () => {
  const amounts = [
    ['cpu', 0.1 + 0.2],
    ['memory', 2 ** 31],
    ['memory', 0],
    ['ephemeral-storage', 1536],
    ['pods', 1],
    ['pods', 2],
    ['nvidia.com/gpu', 2],
  ] as const;

  expect(amounts.map(([resource, amount]) => formatResourceAmount(resource, amount))).toEqual([
    '0.3 CPU',
    '2 GiB',
    '0 B',
    '1.5 KiB',
    '1 pod',
    '2 pods',
    '2 nvidia.com/gpu',
  ]);
});

describe('computePodResources', () => {
  const buildCpuContainer = (request: number, rest: Record<string, unknown> = {}) => ({
    resources: { requests: { cpu: request } },
    ...rest,
  });
  const buildSidecar = (request: number) => buildCpuContainer(request, { restartPolicy: 'Always' });
  const computeResources = (podSpec: object) => computePodResources(podSpec);
  const getCpuRequest = (podSpec: Record<string, unknown>) => computeResources(podSpec).requests.get('cpu');

  test("takes the sum of the containers' requests, or the largest init container's if that is more", () => {
    expect(
      getCpuRequest({
        containers: [buildCpuContainer(1), buildCpuContainer(2)],
        initContainers: [buildCpuContainer(2), buildCpuContainer(1)],
      }),
    ).toBe(3);
    expect(
      getCpuRequest({
        containers: [buildCpuContainer(1)],
        initContainers: [buildCpuContainer(5), buildCpuContainer(4)],
      }),
    ).toBe(5);
  });

  test("adds a sidecar's request to the containers, and to the init containers that start after it", () => {
    expect(
      getCpuRequest({ containers: [buildCpuContainer(1)], initContainers: [buildSidecar(2), buildCpuContainer(0.5)] }),
    ).toBe(3);
    expect(
      getCpuRequest({ containers: [buildCpuContainer(1)], initContainers: [buildSidecar(2), buildCpuContainer(4)] }),
    ).toBe(6);
    expect(
      getCpuRequest({ containers: [buildCpuContainer(1)], initContainers: [buildCpuContainer(4), buildSidecar(2)] }),
    ).toBe(4);
  });

  test('adds the pod overhead to requests, but sets no limit for it', () => {
    expect(getCpuRequest({ containers: [buildCpuContainer(1)], overhead: { cpu: '250m' } })).toBe(1.25);
    expect(computeResources({ containers: [buildCpuContainer(1)], overhead: { cpu: '250m' } }).limits.size).toBe(0);
  });

  test('falls back to the limit for a missing request, and prefers pod-level requests', () => {
    const limited = { resources: { limits: { cpu: '2', memory: '1Gi' }, requests: { cpu: '1' } } };

    expect(computeResources({ containers: [limited] }).requests).toEqual(
      new Map([
        ['cpu', 1],
        ['memory', 2 ** 30],
      ]),
    );
    expect(getCpuRequest({ containers: [buildCpuContainer(1)], resources: { requests: { cpu: '4' } } })).toBe(4);
  });

  test('returns no requests or limits for a malformed pod spec', () => {
    expect(computeResources({ containers: 'no', initContainers: [null], overhead: 7 })).toEqual({
      requests: new Map(),
      limits: new Map(),
    });
  });
});
