import { describe, expect, test } from 'vitest';
import { LAST_RELEASE_ANNOTATION } from '../../../../src/base/kube/last-release.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { RunAttempt } from '../../../../src/base/model/run-order.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import type { Host, SavedRun } from '../../../../src/base/ports/host.ts';
import type { Workload } from '../../../../src/base/ports/workload.ts';
import { type Adapters, runReleaseCommand } from '../../../../src/releases/commands/dispatch.ts';
import { EXTERNAL_CONTROLLERS } from '../../../../src/releases/controllers/adapters/index.ts';
import { createFakeClock } from '../../../fakes/clock.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestObservation } from '../../../fakes/rollout.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { createEmptyApplication } from '../../../fakes/whole-release.ts';
import { buildThreeStepPlan } from '../../core/rollout/plan.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  createMockStateStore,
} from '../../core/rollout/reconciler/adapters.ts';
import { buildPreflightInput, healthyWorkload } from '../../preflight/input.ts';

/** Runs a release on a host that keeps everything in memory and does not use GitHub. */
const runReleaseInMemory = async (
  objects: readonly KubeObject[],
  spec: Spec = buildTestSpec(),
  attempt: RunAttempt = {},
) => {
  const [saved, phases, lines]: [SavedRun[], string[], string[]] = [[], [], []];
  const cluster = createFakeCluster({
    objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout'), ...objects],
  });
  let resolveCalls = 0;
  const { stable } = buildTestObservation();
  const workload: Workload = {
    ...healthyWorkload,
    name: 'deployment',
    resolve: (...args) => {
      resolveCalls += 1;
      return healthyWorkload.resolve(...args);
    },
    observe: () => ({ stable, canary: stable && { ...stable, templateHash: 'template-2' } }),
  };
  const host: Host = {
    log: { entry: ({ text }) => lines.push(text), warning: (text) => lines.push(text) },
    cancelSignal: new AbortController().signal,
    files: { readForController: () => spec, saveRun: (savedRun) => saved.push(savedRun) },
    identity: {
      run: { ...buildThreeStepPlan().run, ...attempt, url: null, repository: null, pullRequest: null },
      holder: { id: 'laptop', runUrl: null },
      rolloutId: 'r1',
    },
    reporters: {
      reportProgress: ({ phase }) => phases.push(phase),
      reportForeignRollout: async () => true,
      notifier: null,
    },
  };
  const { routers, unsupportedRouters, clusterChecks, watchdog, provider, presets } = buildPreflightInput(cluster);
  const adapters: Adapters = {
    ...{ cluster, routers, unsupportedRouters, clusterChecks, watchdog, provider, presets, workload },
    workloads: [workload],
    controllers: EXTERNAL_CONTROLLERS,
    clock: createFakeClock(),
    files: createEmptyApplication(cluster, createFakeClock()),
    openStateStore: () => createMockStateStore(),
    listOpen: async () => ({ kind: 'ok', value: [] }),
  };
  const { outcome } = await runReleaseCommand(host, adapters, { spec, providerPermissions: [], providerNotes: [] });
  return { outcome, saved, phases, lines, resolved: resolveCalls };
};

const buildDeployment = (name: string, replicas: number): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name },
  spec: { replicas, selector: { matchLabels: { app: name } } },
});

const buildFlaggerCanary = (phase: string): KubeObject => ({
  apiVersion: 'flagger.app/v1beta1',
  kind: 'Canary',
  metadata: { namespace: 'shop', name: 'checkout' },
  spec: { targetRef: { kind: 'Deployment', name: 'checkout' } },
  status: { phase },
});

test('a release runs on a host without GitHub', async () => {
  const { outcome, saved, phases, lines } = await runReleaseInMemory([]);

  expect(outcome.kind).toBe('finished');
  expect(saved).toEqual([
    { target: { namespace: 'shop', deployment: 'checkout' }, holder: 'laptop', rolloutId: 'r1', finished: false },
  ]);
  expect(phases).toContain('progressing');
  expect(lines).not.toEqual([]);
});

test('saves the `run-order` warning when an older run is re-run, unless `allow` lists it', async () => {
  const order = { workflow: 'release.yml', number: 42, trigger: 'push main' };
  const lastRelease = JSON.stringify({ order: { ...order, number: 43 }, attempt: 1, step: '' });
  const stable = buildDeployment('checkout', 2);
  const objects = [
    { ...stable, metadata: { ...stable.metadata, annotations: { [LAST_RELEASE_ANNOTATION]: lastRelease } } },
  ];
  const listSavedRules = async (allow: readonly string[]) => {
    const spec = buildTestSpec({ clusterOptions: { ...buildTestSpec().clusterOptions, allow } });
    const { outcome } = await runReleaseInMemory(objects, spec, { order, attempt: 2 });
    return outcome.kind === 'finished' ? outcome.rollout.record.findings?.map(({ rule }) => rule) : null;
  };

  expect(await listSavedRules([])).toContain('run-order');
  expect(await listSavedRules(['run-order'])).toEqual(expect.not.arrayContaining(['run-order']));
});

describe('native pre-flight checks for a Deployment that a Flagger Canary targets', () => {
  const primary = buildDeployment('checkout-primary', 2);

  test.each([
    [
      'is skipped when Flagger keeps the Deployment at zero replicas',
      [buildFlaggerCanary('Succeeded'), buildDeployment('checkout', 0), primary],
      false,
    ],
    [
      'is skipped while Flagger runs a canary',
      [buildFlaggerCanary('Progressing'), buildDeployment('checkout', 2), primary],
      false,
    ],
    [
      'runs before Flagger has taken over',
      [buildFlaggerCanary('Initializing'), buildDeployment('checkout', 2), primary],
      true,
    ],
    [
      'runs when the Canary is a leftover without a primary',
      [buildFlaggerCanary('Succeeded'), buildDeployment('checkout', 2)],
      true,
    ],
  ])('the native pre-flight check %s', async (_, objects, isNative) => {
    const { resolved } = await runReleaseInMemory(objects, buildTestSpec({ command: 'plan' }));

    expect(resolved > 0).toBe(isNative);
  });
});
