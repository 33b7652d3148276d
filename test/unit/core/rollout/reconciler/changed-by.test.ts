import { describe, expect, test } from 'vitest';
import { type KubeObject, type Metadata, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import type { Json } from '../../../../../src/base/util/units.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { findLastForeignWriter, findWhoChangedRoute } from '../../../../../src/core/rollout/reconciler/changed-by.ts';
import { buildClusterPollResult } from '../../../../../src/core/rollout/reconciler/observe.ts';
import {
  buildSplitRoute,
  buildSplitRoutePlan,
  mockSplitRouter,
  mockWorkload,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
} from './adapters.ts';

type ManagedFieldsEntry = NonNullable<Metadata['managedFields']>[number];

const RULES_FIELD_SET: Json = { 'f:spec': { 'f:rules': {} } };
const toIsoTime = (second: number): string => `2026-03-01T10:00:${String(second).padStart(2, '0')}Z`;
const buildManagedFieldsEntry = (
  manager: string,
  second: number,
  fieldsV1: Json = RULES_FIELD_SET,
): ManagedFieldsEntry => ({
  manager,
  operation: 'Update',
  time: toIsoTime(second),
  fieldsV1,
});

const buildRouteWithManagers = (...managedFields: readonly ManagedFieldsEntry[]): KubeObject => {
  const route = buildSplitRoute(0);
  return { ...route, metadata: { ...route.metadata, managedFields } };
};

const BACKEND_FIELD_PATHS = [
  'spec.rules[0].backendRefs[checkout-canary]',
  'spec.rules[0].backendRefs[checkout].weight',
];
const findWriterName = (...managedFields: readonly ManagedFieldsEntry[]) =>
  findLastForeignWriter(buildRouteWithManagers(...managedFields), BACKEND_FIELD_PATHS)?.manager ?? null;

const OWN_MANAGER_ENTRY = buildManagedFieldsEntry('canary-rollout', 10, { 'f:metadata': { 'f:annotations': {} } });

describe('identifying the client that changed the route', () => {
  test('names the field manager that now owns the route’s backends', () => {
    expect(findWriterName(OWN_MANAGER_ENTRY, buildManagedFieldsEntry('argocd-controller', 20))).toBe('Argo CD');
  });

  test('names the newest field manager if several own part of the list', () => {
    const partialFieldSet: Json = { 'f:spec': { 'f:rules': { 'k:{"name":"a"}': {} } } };

    expect(
      findWriterName(
        OWN_MANAGER_ENTRY,
        buildManagedFieldsEntry('kubectl-edit', 20, partialFieldSet),
        buildManagedFieldsEntry('kustomize-controller', 21, partialFieldSet),
      ),
    ).toBe('Flux');
  });

  test('names a field manager that owns the whole spec', () => {
    expect(findWriterName(OWN_MANAGER_ENTRY, buildManagedFieldsEntry('helm', 20, { 'f:spec': {} }))).toBe('Helm');
  });

  test('ignores field managers of other fields', () => {
    expect(
      findWriterName(
        OWN_MANAGER_ENTRY,
        buildManagedFieldsEntry('kubectl-edit', 20, { 'f:spec': { 'f:hostnames': {} } }),
      ),
    ).toBeNull();
    expect(
      findWriterName(OWN_MANAGER_ENTRY, buildManagedFieldsEntry('gateway', 20, { 'f:status': { 'f:parents': {} } })),
    ).toBeNull();
  });

  test('ignores a field manager that wrote before the rollout did', () => {
    expect(findWriterName(buildManagedFieldsEntry('kubectl-create', 9), OWN_MANAGER_ENTRY)).toBeNull();
  });

  test('never names the action’s own field manager', () => {
    expect(findWriterName(buildManagedFieldsEntry('canary-rollout', 10))).toBeNull();
  });

  test('names no client if managedFields or the manager’s name is missing', () => {
    expect(findLastForeignWriter(buildSplitRoute(0), BACKEND_FIELD_PATHS)).toBeNull();
    expect(findWriterName({ operation: 'Update', time: toIsoTime(20), fieldsV1: RULES_FIELD_SET })).toBeNull();
  });

  test.each([
    ['argocd-application-controller', 'Argo CD'],
    ['helm-controller', 'Flux'],
    ['kubectl-client-side-apply', 'kubectl'],
    ['kubectl', 'kubectl'],
    ['rancher', 'Rancher'],
    ['Terraform', 'Terraform'],
    ['kubectlish', 'kubectlish'],
    ['our-operator', 'our-operator'],
    ['two\nlines\u202e', 'two lines'],
  ])('displays the field manager %j as %j', (manager, name) => {
    expect(findWriterName(OWN_MANAGER_ENTRY, buildManagedFieldsEntry(manager, 20))).toBe(name);
  });

  test('truncates a field manager’s name to 60 characters', () => {
    expect(findWriterName(OWN_MANAGER_ENTRY, buildManagedFieldsEntry('x'.repeat(500), 20))).toHaveLength(60);
  });

  test('names the newest field manager across all routes', () => {
    const second = { ...SPLIT_ROUTE_REF, name: 'second' };
    const cache = new ObjectCache({
      objects: new Map<string, KubeObject | null>([
        [
          toCacheKey(SPLIT_ROUTE_REF),
          buildRouteWithManagers(OWN_MANAGER_ENTRY, buildManagedFieldsEntry('kubectl-edit', 20)),
        ],
        [
          toCacheKey(second),
          buildRouteWithManagers(OWN_MANAGER_ENTRY, buildManagedFieldsEntry('argocd-controller', 30)),
        ],
        ['gone', null],
      ]),
      lists: new Map(),
    });
    const fields = () => ({
      [toCacheKey(SPLIT_ROUTE_REF)]: BACKEND_FIELD_PATHS,
      [toCacheKey(second)]: BACKEND_FIELD_PATHS,
      gone: BACKEND_FIELD_PATHS,
      unread: BACKEND_FIELD_PATHS,
    });

    expect(findWhoChangedRoute({ listWrittenFields: fields }, cache, buildSplitRoutePlan().target)).toBe('Argo CD');
  });
});

describe('an observation of the route', () => {
  const fields = () => ({ [toCacheKey(SPLIT_ROUTE_REF)]: BACKEND_FIELD_PATHS });
  const observeRouteAtWeight = (weight: number) => {
    const route = {
      ...buildSplitRoute(weight),
      metadata: buildRouteWithManagers(OWN_MANAGER_ENTRY, buildManagedFieldsEntry('argocd-controller', 20)).metadata,
    };
    const rollout = { ...createInitialRollout(buildSplitRoutePlan(), 0), phase: 'progressing' as const };
    const effect = {
      kind: 'observe',
      id: 1,
      since: 0,
      desiredTraffic: toTrafficSplit(500),
      stage: null,
      pollDepth: 'light',
    } as const;
    const cache = new ObjectCache({ objects: new Map([[toCacheKey(SPLIT_ROUTE_REF), route]]), lists: new Map() });
    return buildClusterPollResult(
      {
        router: { ...mockSplitRouter, listWrittenFields: fields },
        workload: mockWorkload,
        guard: reconcilerFencingGuard,
      },
      rollout,
      effect,
      cache,
      0,
    );
  };

  test('reports the client that changed the route if its weights differ from those written', () => {
    expect(observeRouteAtWeight(0)).toMatchObject({ hasDesiredTraffic: false, routeChangedBy: 'Argo CD' });
  });

  test('does not report an unreadable route as rolled back or restored', () => {
    const rollout = { ...createInitialRollout(buildSplitRoutePlan(), 0), phase: 'rolling-back' as const };
    const effect = {
      kind: 'observe',
      id: 1,
      since: 0,
      desiredTraffic: toTrafficSplit(0),
      stage: null,
      pollDepth: 'light',
    } as const;
    const cache = new ObjectCache({
      objects: new Map([[toCacheKey(SPLIT_ROUTE_REF), buildSplitRoute(0)]]),
      lists: new Map(),
    });
    const observeWithUnreadableRoutes = (unread: readonly (typeof SPLIT_ROUTE_REF)[]) =>
      buildClusterPollResult(
        {
          router: { ...mockSplitRouter, listUnreadableRoutes: () => unread },
          workload: mockWorkload,
          guard: reconcilerFencingGuard,
        },
        rollout,
        effect,
        cache,
        0,
      );

    expect(observeWithUnreadableRoutes([SPLIT_ROUTE_REF])).toMatchObject({
      hasDesiredTraffic: false,
      isRouteRestored: false,
    });
    expect(observeWithUnreadableRoutes([])).toMatchObject({ hasDesiredTraffic: true, isRouteRestored: true });
  });

  test('reports no client while the weights are as written, even if others wrote to the route', () => {
    expect(observeRouteAtWeight(500)).toMatchObject({ hasDesiredTraffic: true, routeChangedBy: null });
  });
});
