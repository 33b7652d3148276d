// `sticky: true` with clients that keep cookies: a rollback, and then a good release with the same clients.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Inputs } from '../harness/action.ts';
import { manifests } from '../stack/settings.ts';
import type { Sample } from './apps/client/client.ts';
import { assertAllOn, assertNoFailures, assertOutcome } from './assertions.ts';
import type { Case } from './cases.ts';
import { kubectl, manifest } from './cluster.ts';
import { namespaceOf, type Release, type Scene } from './scene.ts';

const OLD = 'v1';
/** Three scrapes of the case's own Traefik. */
const WARM_UP_MS = 45_000;

/** Clients that stay for the whole case, and visitors whose sessions last 20 s. */
const loadsOf = (address?: string): NonNullable<Case['loads']> =>
  [
    { rps: 15, clients: 40 },
    { rps: 5, clients: 10, reconnectMs: 20_000 },
  ].map((load) => ({ ...load, cookies: true, ...(address !== undefined && { address }) }));

/** For each client, its versions in order and without repeats: `old new old`. */
const pathsOf = (samples: readonly Sample[]): ReadonlyMap<string | undefined, string> => {
  const answered = samples.filter(({ version }) => version !== '').toSorted((a, b) => a.at - b.at);
  return new Map(
    [...Map.groupBy(answered, ({ client }) => client)].map(([client, own]) => {
      const sides = own.map(({ version }) => (version === OLD ? 'old' : 'new'));
      return [client, sides.filter((side, index) => side !== sides[index - 1]).join(' ')];
    }),
  );
};

const assertSticky = ({ claim }: Scene, { label, samples }: Release, allowed: readonly string[]): void => {
  const paths = [...pathsOf(samples).values()];
  const counts = [...Map.groupBy(paths, (path) => path)].map(([path, all]) => `${path}: ${all.length}`).join(', ');
  const holds = paths.some((path) => path.includes('new')) && paths.every((path) => allowed.includes(path));
  claim(`no client goes from canary to stable and back during ${label}`, holds, counts);
};

/** The first 15 s in which both versions answer. The first 5 s are left out, because every client has to be drawn first. */
const firstStepOf = ({ samples }: Release): readonly Sample[] => {
  const from = Math.min(...samples.filter(({ version }) => ![OLD, ''].includes(version)).map(({ at }) => at));
  return samples.filter(({ at }) => at > from + 5_000 && at < from + 15_000);
};

const assertDrawnAgain = ({ claim }: Scene, first: Release, second: Release): void => {
  // A bad canary may be gone within seconds, so all of its rollout counts.
  const [before, now] = [pathsOf(first.samples), pathsOf(firstStepOf(second))];
  const moved = (from: string, to: string): number =>
    [...before].filter(([client, path]) => path === from && now.get(client) === to).length;
  const [toStable, toCanary] = [moved('old new old', 'old'), moved('old', 'new')];
  const text = `${toStable} earlier canary clients on stable, ${toCanary} earlier stable clients on the canary`;
  claim('cookies of the first rollout pin nobody in the second', toStable > 0 && toCanary > 0, text);
};

const twoReleases = async (scene: Scene, route: string): Promise<void> => {
  const inputs: Inputs = { sticky: 'true', route, weights: '50, 80', interval: '30s', drain: '5s' };
  const spec = (): Promise<string> => scene.kubectl(['get', route, '-o', 'jsonpath={.spec}']);
  const before = await spec();
  const assertRestored = async ({ label }: Release): Promise<void> => {
    const now = await spec();
    scene.claim(`the route is as it was after ${label}`, now === before, now);
  };

  const bad = await scene.release('fail50', inputs);
  assertOutcome(scene, bad, 'rolled-back, metric-failed');
  assertSticky(scene, bad, ['old', 'new', 'old new', 'new old', 'old new old']);
  await assertRestored(bad);
  // One client in two is on the canary, so a gap between its responses would show a slow release.
  const onCanary = bad.samples.filter(({ version }) => ![OLD, ''].includes(version));
  const lastAt = Math.max(...onCanary.map(({ at }) => at));
  const early = bad.samples.filter(({ at, version, client }) => {
    return version === OLD && at < lastAt - 1_000 && onCanary.some((one) => one.client === client && one.at < at);
  });
  scene.claim('the rollback releases all clients within 1 s', early.length === 0, `${early.length} left earlier`);
  assertAllOn(scene, 'stable serves everybody afterwards', await scene.samples(lastAt + 1, bad.run.endedAt), OLD);

  const good = await scene.release('v2', inputs);
  assertOutcome(scene, good, 'promoted, completed');
  assertSticky(scene, good, ['old', 'new', 'old new']);
  assertNoFailures(scene, good);
  assertDrawnAgain(scene, bad, good);
  await assertRestored(good);
};

const OWN_TRAEFIK = namespaceOf('sticky-traefik');

const onTraefikService = async (scene: Scene): Promise<void> => {
  await kubectl(['apply', '--server-side', '-f', manifests('traefik')]);
  await kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
  await scene.kubectl(['delete', 'httproute/checkout']);
  const values = { namespace: OWN_TRAEFIK, traefik: scene.images.byDigest('traefik') };
  await scene.kubectl(['apply', '-f', '-'], manifest('sticky-traefik.yaml', values));
  await scene.kubectl(['rollout', 'status', 'deployment/traefik', '--timeout=5m']);
  await sleep(WARM_UP_MS);
  await twoReleases(scene, 'traefikservice/checkout');
};

export const STICKY_CASES: readonly Case[] = [
  {
    name: 'sticky',
    title: '`sticky: true` on an HTTPRoute; a rollback, then a good release',
    app: 'express',
    loads: loadsOf(),
    play: (scene) => twoReleases(scene, 'httproute/checkout'),
  },
  {
    name: 'sticky-traefik',
    title: "the same on a TraefikService, with Traefik's own cookie",
    app: 'express',
    loads: loadsOf(`traefik.${OWN_TRAEFIK}.svc.cluster.local.`),
    play: onTraefikService,
  },
];
