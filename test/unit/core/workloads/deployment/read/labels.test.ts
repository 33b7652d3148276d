import { describe, expect, test } from 'vitest';
import type { LabelSelector } from '../../../../../../src/base/kube/selecting.ts';
import {
  buildCanaryDeploymentName,
  buildCanaryLabelValue,
  buildCanaryServiceName,
  findMinimalLabelChanges,
} from '../../../../../../src/core/workloads/deployment/read/labels.ts';
import type { LabelMap } from '../world.ts';

const buildSelector = (matchLabels: LabelMap): LabelSelector => ({ matchLabels, matchExpressions: [] });
const nameSelectors = (...selectors: readonly LabelSelector[]) =>
  selectors.map((selector, index) => ({ owner: { kind: 'Service', name: `selector-${index}` } as const, selector }));

describe('findMinimalLabelChanges', () => {
  const cases: readonly {
    readonly name: string;
    readonly labels: LabelMap;
    readonly prefer?: readonly string[];
    readonly keep?: readonly LabelSelector[];
    readonly avoid: readonly LabelSelector[];
    readonly relabel: LabelMap | null;
  }[] = [
    {
      name: 'changes the one label that all selectors use',
      labels: { app: 'a', tier: 'web' },
      avoid: [buildSelector({ app: 'a' }), buildSelector({ app: 'a', tier: 'web' })],
      relabel: { app: 'a-canary' },
    },
    {
      name: 'changes two labels where Service and Deployment share none',
      labels: { app: 'a', tier: 'web' },
      avoid: [buildSelector({ app: 'a' }), buildSelector({ tier: 'web' })],
      relabel: { app: 'a-canary', tier: 'web-canary' },
    },
    {
      name: 'prefers one shared label to two separate ones',
      labels: { a: '1', b: '2', c: '3' },
      avoid: [buildSelector({ a: '1', c: '3' }), buildSelector({ b: '2', c: '3' })],
      relabel: { c: '3-canary' },
    },
    {
      name: 'prefers a label of the Deployment selector among equals',
      labels: { a: '1', z: '2' },
      prefer: ['z'],
      avoid: [buildSelector({ a: '1', z: '2' })],
      relabel: { z: '2-canary' },
    },
    {
      name: 'keeps app.kubernetes.io/instance if changing another label is enough',
      labels: { 'app.kubernetes.io/instance': 'i', 'app.kubernetes.io/name': 'n' },
      prefer: ['app.kubernetes.io/instance', 'app.kubernetes.io/name'],
      avoid: [buildSelector({ 'app.kubernetes.io/instance': 'i', 'app.kubernetes.io/name': 'n' })],
      relabel: { 'app.kubernetes.io/name': 'n-canary' },
    },
    {
      name: 'keeps the labels of a Service that must still match',
      labels: { app: 'a', version: '1' },
      keep: [buildSelector({ app: 'a' })],
      avoid: [buildSelector({ app: 'a', version: '1' })],
      relabel: { version: '1-canary' },
    },
    {
      name: 'finds no solution if the Service that must match has the selector to avoid',
      labels: { app: 'a', version: '1' },
      keep: [buildSelector({ app: 'a' })],
      avoid: [buildSelector({ app: 'a' })],
      relabel: null,
    },
    {
      name: 'avoids an In expression',
      labels: { app: 'a' },
      avoid: [{ matchLabels: {}, matchExpressions: [{ key: 'app', operator: 'In', values: ['a', 'b'] }] }],
      relabel: { app: 'a-canary' },
    },
    {
      name: 'changes another label if the canary value is selected too',
      labels: { app: 'a', tier: 'web' },
      avoid: [
        {
          matchLabels: { tier: 'web' },
          matchExpressions: [{ key: 'app', operator: 'In', values: ['a', 'a-canary'] }],
        },
      ],
      relabel: { tier: 'web-canary' },
    },
    {
      name: 'cannot avoid an Exists expression',
      labels: { app: 'a' },
      avoid: [{ matchLabels: {}, matchExpressions: [{ key: 'app', operator: 'Exists', values: [] }] }],
      relabel: null,
    },
    {
      name: 'does not start to match another selector',
      labels: { app: 'a', tier: 'web' },
      avoid: [buildSelector({ app: 'a', tier: 'web' }), buildSelector({ app: 'a-canary' })],
      relabel: { tier: 'web-canary' },
    },
    {
      name: 'changes six labels if six disjoint Services require it',
      labels: { a: '1', b: '1', c: '1', d: '1', e: '1', f: '1' },
      avoid: ['a', 'b', 'c', 'd', 'e', 'f'].map((key) => buildSelector({ [key]: '1' })),
      relabel: { a: '1-canary', b: '1-canary', c: '1-canary', d: '1-canary', e: '1-canary', f: '1-canary' },
    },
  ];
  test.each(cases)(
    'relabelling the canary $name',
    ({ labels: pods, prefer = [], keep = [], avoid: selectors, relabel }) => {
      const result = findMinimalLabelChanges({
        labels: pods,
        preferredKeys: prefer,
        requiredSelectors: keep,
        avoid: nameSelectors(...selectors),
      });

      expect(result.kind === 'found' ? result.labelOverrides : null).toEqual(relabel);
    },
  );

  test('names the selector that no label change can escape', () => {
    const result = findMinimalLabelChanges({
      labels: { app: 'a', b: '1' },
      preferredKeys: [],
      requiredSelectors: [buildSelector({ b: '1' })],
      avoid: nameSelectors(buildSelector({ app: 'a' }), buildSelector({ b: '1' })),
    });

    expect(result).toEqual({ kind: 'impossible', owner: { kind: 'Service', name: 'selector-1' } });
  });
});

describe('canary names', () => {
  test('appends `-canary` to names and label values that are short enough', () => {
    expect(buildCanaryDeploymentName('checkout')).toBe('checkout-canary');
    expect(buildCanaryServiceName('checkout')).toBe('checkout-canary');
    expect(buildCanaryLabelValue('checkout')).toBe('checkout-canary');
    expect(buildCanaryLabelValue('')).toBe('canary');
  });

  test('truncates long canary names, and keeps them unique with a hash', () => {
    const long = 'a'.repeat(60);

    expect(buildCanaryDeploymentName(long)).toMatch(/^a{35}-[0-9a-f]{10}$/);
    expect(buildCanaryServiceName(long)).toHaveLength(63);
    expect(buildCanaryLabelValue(`${long}b`)).not.toBe(buildCanaryLabelValue(`${long}c`));
  });

  test("keeps the canary Deployment's name short enough that pod names are not truncated", () => {
    const replicaSet = `${buildCanaryDeploymentName('x'.repeat(200))}-${'1'.repeat(10)}-`;

    expect(replicaSet.length).toBeLessThanOrEqual(58);
  });
});
