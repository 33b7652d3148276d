import { describe, expect, test } from 'vitest';
import { quoteForPosixShell, renderCutoverScript } from '../../../src/migrate/leave/cutover-script.ts';
import { createSourceObject } from '../../../src/migrate/read/sources.ts';
import { convertAllReleases } from '../../../src/migrate/translate.ts';
import { canary, objectOf, podsOf, REQUEST, ROUTED, rollout } from './translated.ts';

/** All that is said about leaving. That the scripts do what they say shows on the real controllers: test/e2e/suites/migrate/. */
const printed = (objects: Readonly<Record<string, object>>): string => {
  const leaving = convertAllReleases(
    { sources: Object.values(objects).map((one) => createSourceObject(one)), skipped: [] },
    REQUEST,
  ).migrations[0]?.leaving;
  if (!leaving?.ok) return `no order: ${leaving?.problem}`;
  return `${[...leaving.value.before, renderCutoverScript(leaving.value), ...leaving.value.after].join('\n\n')}\n`;
};

const SECRET = { env: [{ name: 'KEY', value: 'opensesame' }] };
const service = (name: string, selector: object, metadata: object = {}) =>
  objectOf('v1', 'Service', { selector }, name, metadata);
const route = (hosts: readonly string[], name = 'web') =>
  objectOf(
    'networking.istio.io/v1',
    'VirtualService',
    {
      http: [
        {
          route: hosts.map((host, index) => ({
            destination: { host },
            weight: index === 0 ? 100 : 0,
            headers: SECRET,
          })),
        },
      ],
    },
    name,
    { generation: 4 },
  );

describe('leaving Flagger', () => {
  const owned = { ownerReferences: [{ uid: 'Canary-web' }] };
  const idle = { phase: 'Succeeded', trackedConfigs: { 'secret/keys': '1' } };
  const scaled = (name: string, minReplicaCount: number, metadata = {}) =>
    objectOf('keda.sh/v1alpha1', 'ScaledObject', { scaleTargetRef: { name }, minReplicaCount }, name, metadata);
  const flux = {
    generation: 7,
    labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps', 'kustomize.toolkit.fluxcd.io/namespace': 'flux-system' },
  };
  const usual = {
    canary: { ...canary({}), status: idle },
    target: objectOf('apps/v1', 'Deployment', podsOf('web', SECRET), 'web', flux),
    primary: objectOf('apps/v1', 'Deployment', podsOf('web-primary', SECRET), 'web-primary', owned),
    apex: service('web', { app: 'web-primary' }, owned),
    ofPrimary: service('web-primary', { app: 'web-primary' }, owned),
    ofCanary: service('web-canary', { app: 'web' }, owned),
    route: route(['web-primary.shop.svc.cluster.local', 'web-canary']),
    scaler: scaled('web', 1),
    copy: scaled('web-primary', 4, owned),
  };

  test('stops Flux first, holds the autoscaler, and prints no secret', async () => {
    expect(printed(usual)).not.toContain('opensesame');
    await expect(printed(usual)).toMatchFileSnapshot('leave-flagger.golden.txt');
  });

  test.each([
    ['in progress', { canary: { ...canary({}), status: { phase: 'Progressing' } } }],
    ['in progress', { canary: { ...canary({}), status: { phase: 'Failed', canaryWeight: 100 } } }],
    ['differs from the serving pods', { target: objectOf('apps/v1', 'Deployment', podsOf('web', { image: 'bad' })) }],
    ['No route managed by Flagger', { route: {} }],
    ['has not initialised', { primary: {} }],
    ['`gloo`', { canary: { ...canary({}, { provider: 'gloo' }), status: idle } }],
  ])('has no order where it says "%s"', (why, changes) =>
    expect(printed({ ...usual, ...changes })).toMatch(new RegExp(`^no order: .*${why}`)),
  );

  test("keeps a Service that a route of the user's names, and a copy that another primary uses", () => {
    const other = { ...canary({}, { targetRef: { name: 'api' } }), status: idle };
    const text = printed({ ...usual, other, preview: route(['web-canary'], 'preview') });

    expect(text).not.toMatch(/delete (?:service\/web-canary|secret)/);
    expect(text).toContain('`VirtualService shop/preview`');
  });
});

describe('leaving Argo Rollouts', () => {
  const pinned = { app: 'web', 'rollouts-pod-template-hash': 'abc' };
  const status = { phase: 'Healthy', stableRS: 'abc', currentPodHash: 'abc' };
  const usual = {
    rollout: { ...rollout(ROUTED, podsOf('web', SECRET)), status },
    stable: service('web', pinned),
    canary: service('web-next', pinned),
    route: route(['web', 'web-next']),
    pod: objectOf('v1', 'Pod', {}, 'web-abc-1', {
      labels: { ...pinned, team: 'a' },
      ownerReferences: [{ name: 'web-abc' }],
    }),
  };

  test('makes the Deployment of a template that is not printed', async () => {
    expect(printed(usual)).not.toContain('opensesame');
    await expect(printed(usual)).toMatchFileSnapshot('leave-argo.golden.txt');
  });

  test.each([
    ['Degraded', { rollout: { ...usual.rollout, status: { ...status, phase: 'Degraded' } } }],
    ['too old', { rollout: { ...usual.rollout, status: {} } }],
    ['pingPong', { rollout: { ...rollout({ ...ROUTED, pingPong: {} }), status } }],
    ['already exists', { deployment: objectOf('apps/v1', 'Deployment', podsOf()) }],
    ["Only Argo's hash", { worker: objectOf('v1', 'Pod', {}, 'worker', { labels: { app: 'web' } }) }],
  ])('has no order where it says "%s"', (why, changes) =>
    expect(printed({ ...usual, ...changes })).toMatch(new RegExp(`^no order: .*${why}`)),
  );

  test("does not take a shared Service from others' pods", () => {
    const text = printed({
      ...usual,
      shared: service('team', { team: 'a' }),
      other: objectOf('v1', 'Pod', {}, 'api', { labels: { team: 'a' } }),
    });

    expect(text).not.toContain('service/team');
    expect(text).toContain('`Service shop/team`');
  });

  test("keeps the canary's Service where the route was not seen", () => {
    const text = printed({ ...usual, route: {} });

    expect(text).not.toContain('delete service');
    expect(text).toContain('`web-next` is kept');
  });
});

test('text of the cluster is one word for the shell', () => {
  expect(quoteForPosixShell("a'; $(b)")).toBe(String.raw`'a'\''; $(b)'`);
});
