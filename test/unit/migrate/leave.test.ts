import { describe, expect, test } from 'vitest';
import { quoteForPosixShell, renderCutoverScript } from '../../../src/migrate/leave/cutover-script.ts';
import { createSourceObject } from '../../../src/migrate/read/sources.ts';
import { convertAllReleases } from '../../../src/migrate/translate.ts';
import { canary, objectOf, podsOf, REQUEST, ROUTED, rollout } from './translated.ts';

/**
 * Renders the cutover script with its notes. The suites in test/e2e/suites/migrate/ run these scripts against the real
 * controllers.
 */
const renderCutoverInstructions = (objects: Readonly<Record<string, object>>): string => {
  const cutover = convertAllReleases(
    { sources: Object.values(objects).map((object) => createSourceObject(object)), skipped: [] },
    REQUEST,
  ).migrations[0]?.leaving;
  if (!cutover?.ok) return `no order: ${cutover?.problem}`;
  return `${[...cutover.value.before, renderCutoverScript(cutover.value), ...cutover.value.after].join('\n\n')}\n`;
};

const SECRET_ENV = { env: [{ name: 'KEY', value: 'opensesame' }] };
const buildService = (name: string, selector: object, metadata: object = {}) =>
  objectOf('v1', 'Service', { selector }, name, metadata);
const buildVirtualService = (hosts: readonly string[], name = 'web') =>
  objectOf(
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
    objectOf('keda.sh/v1alpha1', 'ScaledObject', { scaleTargetRef: { name }, minReplicaCount }, name, metadata);
  const fluxMetadata = {
    generation: 7,
    labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps', 'kustomize.toolkit.fluxcd.io/namespace': 'flux-system' },
  };
  const baseObjects = {
    canary: { ...canary({}), status: idleStatus },
    target: objectOf('apps/v1', 'Deployment', podsOf('web', SECRET_ENV), 'web', fluxMetadata),
    primary: objectOf('apps/v1', 'Deployment', podsOf('web-primary', SECRET_ENV), 'web-primary', ownedByCanary),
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
    ['in progress', { canary: { ...canary({}), status: { phase: 'Progressing' } } }],
    ['in progress', { canary: { ...canary({}), status: { phase: 'Failed', canaryWeight: 100 } } }],
    ['differs from the serving pods', { target: objectOf('apps/v1', 'Deployment', podsOf('web', { image: 'bad' })) }],
    ['No route managed by Flagger', { route: {} }],
    ['has not initialised', { primary: {} }],
    ['`gloo`', { canary: { ...canary({}, { provider: 'gloo' }), status: idleStatus } }],
  ])('prints no Flagger cutover script, and gives the reason "%s"', (reason, changes) =>
    expect(renderCutoverInstructions({ ...baseObjects, ...changes })).toMatch(new RegExp(`^no order: .*${reason}`)),
  );

  test("the cutover keeps a Service that a user's route needs, and a Secret that another primary uses", () => {
    const other = { ...canary({}, { targetRef: { name: 'api' } }), status: idleStatus };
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
    rollout: { ...rollout(ROUTED, podsOf('web', SECRET_ENV)), status },
    stable: buildService('web', hashSelector),
    canary: buildService('web-next', hashSelector),
    route: buildVirtualService(['web', 'web-next']),
    pod: objectOf('v1', 'Pod', {}, 'web-abc-1', {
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
    ['pingPong', { rollout: { ...rollout({ ...ROUTED, pingPong: {} }), status } }],
    ['already exists', { deployment: objectOf('apps/v1', 'Deployment', podsOf()) }],
    ["Only Argo's hash", { worker: objectOf('v1', 'Pod', {}, 'worker', { labels: { app: 'web' } }) }],
  ])('prints no Argo cutover script, and gives the reason "%s"', (reason, changes) =>
    expect(renderCutoverInstructions({ ...baseObjects, ...changes })).toMatch(new RegExp(`^no order: .*${reason}`)),
  );

  test("the cutover does not change a Service that also selects other workloads' pods", () => {
    const text = renderCutoverInstructions({
      ...baseObjects,
      shared: buildService('team', { team: 'a' }),
      other: objectOf('v1', 'Pod', {}, 'api', { labels: { team: 'a' } }),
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
  expect(quoteForPosixShell("a'; $(b)")).toBe(String.raw`'a'\''; $(b)'`);
});
