import { describe, expect, test } from 'vitest';
import { createFinding } from '../../../src/findings/finding.ts';
import { createListRef, getCachedList, type KubeObject, type ObjectCache } from '../../../src/kube/objects/objects.ts';
import type { ClusterCheck, RuleContext } from '../../../src/ports/rule.ts';
import { runClusterChecks } from '../../../src/preflight/run-rules.ts';
import { type FakeCluster, fakeCluster } from '../../fakes/cluster.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aPlan } from '../rollout/plan.ts';
import { signal } from '../rollout/reconciler/adapters.ts';
import { naming } from './input.ts';

const GROUP = 'example.com';
const guards = (version: string) => ({ apiVersion: `${GROUP}/${version}`, kind: 'Guard', plural: 'guards' });
const GUARD = guards('v2');
const object = (version: string): KubeObject => ({ ...guards(version), metadata: { name: 'one', namespace: 'shop' } });
const FORBIDDEN = { kind: 'forbidden', message: 'no' } as const;
const PLAN = aPlan();
const SITUATION: RuleContext = { spec: aSpec(), target: PLAN.target, plan: PLAN, fields: {}, paths: [] };

/** Tells the names of the guards that it sees. */
const check: ClusterCheck = {
  name: 'guards',
  reads: () => [createListRef(GUARD, 'shop')],
  permissions: [],
  find: (_situation, seen) =>
    getCachedList(seen, createListRef(GUARD, 'shop')).map(({ apiVersion, metadata }) =>
      createFinding('api-rejected', metadata.name, apiVersion),
    ),
};

const nothing: ObjectCache = { objects: new Map(), lists: new Map() };
const messages = async (cluster: FakeCluster, discovered: readonly string[] | 'forbidden', seen = nothing) => {
  const discover: FakeCluster['discover'] = async () =>
    discovered === 'forbidden' ? FORBIDDEN : { kind: 'ok', value: [discovered] };
  const findings = await runClusterChecks({ ...cluster, discover }, [check], SITUATION, seen, signal());
  return findings.map(
    ({ rule, severity, message }) => `${severity} ${rule === 'rbac-unreadable' ? rule : 'found'} ${message}`,
  );
};
const forbidding = (): FakeCluster => {
  const cluster = fakeCluster({ objects: [object('v2')] });
  cluster.interfere((verb) => (verb === 'list' ? FORBIDDEN : undefined));
  return cluster;
};
const NOT_CHECKED = naming('note rbac-unreadable', 'forbidden', 'Guard');

describe('kinds that are looked into', () => {
  test('are read where they are served', async () => {
    expect(await messages(fakeCluster({ objects: [object('v2')] }), [])).toEqual(['error found example.com/v2']);
  });

  test('are read in the version that is served, where it is another', async () => {
    const cluster = fakeCluster({ objects: [object('v1')], absent: [GUARD] });

    expect(await messages(cluster, [`${GROUP}/v1`])).toEqual(['error found example.com/v1']);
  });

  test('are told as not checked where they are served and may not be read', async () => {
    expect(await messages(forbidding(), [`${GROUP}/v2`])).toEqual([NOT_CHECKED]);
  });

  test('are nothing to tell of where they are not served, whatever the rights', async () => {
    expect(await messages(forbidding(), [])).toEqual([]);
    expect(await messages(fakeCluster({ absent: [GUARD] }), [])).toEqual([]);
  });

  test('are told as not checked where nobody says whether they are served', async () => {
    expect(await messages(forbidding(), 'forbidden')).toEqual([NOT_CHECKED]);
  });

  test('are not read again when the survey has them', async () => {
    const seen: ObjectCache = {
      objects: new Map(),
      lists: new Map([[`${GUARD.apiVersion}/Guard/shop?`, [object('v2')]]]),
    };

    expect(await messages(forbidding(), [], seen)).toEqual(['error found example.com/v2']);
  });
});
