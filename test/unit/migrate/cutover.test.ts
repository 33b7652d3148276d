import { describe, expect, test } from 'vitest';
import { quoteShellWord } from '../../../src/base/util/quote.ts';
import { renderCutoverScript } from '../../../src/migrate/cutover/script.ts';
import { createSourceObject } from '../../../src/migrate/read/sources.ts';
import { convertAllReleases } from '../../../src/migrate/translate.ts';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoRolloutFixture,
  buildFlaggerCanaryFixture,
  buildMigrationObject,
  buildSelectorAndTemplate,
  TEST_MIGRATION_REQUEST,
} from './fixtures.ts';

/**
 * Renders the cutover script with its notes. The suites in test/e2e/suites/migrate/ run these scripts against the real
 * controllers.
 */
const renderCutoverInstructions = (objects: Readonly<Record<string, object>>): string => {
  const cutover = convertAllReleases(
    { sources: Object.values(objects).map((object) => createSourceObject(object)), skipped: [] },
    TEST_MIGRATION_REQUEST,
  ).migrations[0]?.cutover;
  if (!cutover?.ok) return `no order: ${cutover?.problem}`;
  return `${[...cutover.value.manualTasksBefore, renderCutoverScript(cutover.value), ...cutover.value.manualTasksAfter].join('\n\n')}\n`;
};

const SECRET_ENV = { env: [{ name: 'KEY', value: 'opensesame' }] };
const buildService = (name: string, selector: object, metadata: object = {}) =>
  buildMigrationObject('v1', 'Service', { selector }, name, metadata);
const buildVirtualService = (hosts: readonly string[], name = 'web') =>
  buildMigrationObject(
    'networking.istio.io/v1',
    'VirtualService',
    {
      http: [
        {
          route: hosts.map((host, index) => ({
            destination: { host },
            weight: index === 0 ? 100 : 0,
            headers: SECRET_ENV,
          })),
        },
      ],
    },
    name,
    { generation: 4 },
  );

describe('the cutover from Flagger', () => {
  const ownedByCanary = { ownerReferences: [{ uid: 'Canary-web' }] };
  const idleStatus = { phase: 'Succeeded', trackedConfigs: { 'secret/keys': '1' } };
  const buildScaledObject = (name: string, minReplicaCount: number, metadata = {}) =>
    buildMigrationObject(
      'keda.sh/v1alpha1',
      'ScaledObject',
      { scaleTargetRef: { name }, minReplicaCount },
      name,
      metadata,
    );
  const fluxMetadata = {
    generation: 7,
    labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps', 'kustomize.toolkit.fluxcd.io/namespace': 'flux-system' },
  };
  const baseObjects = {
    canary: { ...buildFlaggerCanaryFixture({}), status: idleStatus },
    target: buildMigrationObject(
      'apps/v1',
      'Deployment',
      buildSelectorAndTemplate('web', SECRET_ENV),
      'web',
      fluxMetadata,
    ),
    primary: buildMigrationObject(
      'apps/v1',
      'Deployment',
      buildSelectorAndTemplate('web-primary', SECRET_ENV),
      'web-primary',
      ownedByCanary,
    ),
    apex: buildService('web', { app: 'web-primary' }, ownedByCanary),
    ofPrimary: buildService('web-primary', { app: 'web-primary' }, ownedByCanary),
    ofCanary: buildService('web-canary', { app: 'web' }, ownedByCanary),
    route: buildVirtualService(['web-primary.shop.svc.cluster.local', 'web-canary']),
    scaler: buildScaledObject('web', 1),
    copy: buildScaledObject('web-primary', 4, ownedByCanary),
  };

  test('the Flagger cutover asks to suspend Flux first, pauses the autoscaler, and prints no secret', async () => {
    expect(renderCutoverInstructions(baseObjects)).not.toContain('opensesame');
    await expect(renderCutoverInstructions(baseObjects)).toMatchFileSnapshot('leave-flagger.golden.txt');
  });

  test.each([
    ['in progress', { canary: { ...buildFlaggerCanaryFixture({}), status: { phase: 'Progressing' } } }],
    ['in progress', { canary: { ...buildFlaggerCanaryFixture({}), status: { phase: 'Failed', canaryWeight: 100 } } }],
    [
      'differs from the serving pods',
      { target: buildMigrationObject('apps/v1', 'Deployment', buildSelectorAndTemplate('web', { image: 'bad' })) },
    ],
    ['No route managed by Flagger', { route: {} }],
    ['has not initialised', { primary: {} }],
    ['`gloo`', { canary: { ...buildFlaggerCanaryFixture({}, { provider: 'gloo' }), status: idleStatus } }],
  ])('prints no Flagger cutover script, and gives the reason "%s"', (reason, changes) =>
    expect(renderCutoverInstructions({ ...baseObjects, ...changes })).toMatch(new RegExp(`^no order: .*${reason}`)),
  );

  test("the cutover keeps a Service that a user's route needs, and a Secret that another primary uses", () => {
    const other = { ...buildFlaggerCanaryFixture({}, { targetRef: { name: 'api' } }), status: idleStatus };
    const text = renderCutoverInstructions({
      ...baseObjects,
      other,
      preview: buildVirtualService(['web-canary'], 'preview'),
    });

    expect(text).not.toMatch(/delete (?:service\/web-canary|secret)/);
    expect(text).toContain('`VirtualService shop/preview`');
  });
});

describe('the cutover from Argo Rollouts', () => {
  const hashSelector = { app: 'web', 'rollouts-pod-template-hash': 'abc' };
  const status = { phase: 'Healthy', stableRS: 'abc', currentPodHash: 'abc' };
  const baseObjects = {
    rollout: { ...buildArgoRolloutFixture(ARGO_ISTIO_ROUTING, buildSelectorAndTemplate('web', SECRET_ENV)), status },
    stable: buildService('web', hashSelector),
    canary: buildService('web-next', hashSelector),
    route: buildVirtualService(['web', 'web-next']),
    pod: buildMigrationObject('v1', 'Pod', {}, 'web-abc-1', {
      labels: { ...hashSelector, team: 'a' },
      ownerReferences: [{ name: 'web-abc' }],
    }),
  };

  test('the Argo cutover creates the Deployment without printing the pod template', async () => {
    expect(renderCutoverInstructions(baseObjects)).not.toContain('opensesame');
    await expect(renderCutoverInstructions(baseObjects)).toMatchFileSnapshot('leave-argo.golden.txt');
  });

  test.each([
    ['Degraded', { rollout: { ...baseObjects.rollout, status: { ...status, phase: 'Degraded' } } }],
    ['too old', { rollout: { ...baseObjects.rollout, status: {} } }],
    ['pingPong', { rollout: { ...buildArgoRolloutFixture({ ...ARGO_ISTIO_ROUTING, pingPong: {} }), status } }],
    ['already exists', { deployment: buildMigrationObject('apps/v1', 'Deployment', buildSelectorAndTemplate()) }],
    ["Only Argo's hash", { worker: buildMigrationObject('v1', 'Pod', {}, 'worker', { labels: { app: 'web' } }) }],
  ])('prints no Argo cutover script, and gives the reason "%s"', (reason, changes) =>
    expect(renderCutoverInstructions({ ...baseObjects, ...changes })).toMatch(new RegExp(`^no order: .*${reason}`)),
  );

  test("the cutover does not change a Service that also selects other workloads' pods", () => {
    const text = renderCutoverInstructions({
      ...baseObjects,
      shared: buildService('team', { team: 'a' }),
      other: buildMigrationObject('v1', 'Pod', {}, 'api', { labels: { team: 'a' } }),
    });

    expect(text).not.toContain('service/team');
    expect(text).toContain('`Service shop/team`');
  });

  test('the cutover keeps the canary Service if the route was not found', () => {
    const text = renderCutoverInstructions({ ...baseObjects, route: {} });

    expect(text).not.toContain('delete service');
    expect(text).toContain('`web-next` is kept');
  });
});

test('quotes text from the cluster as a single shell word', () => {
  expect(quoteShellWord("a'; $(b)")).toBe(String.raw`'a'\''; $(b)'`);
});
