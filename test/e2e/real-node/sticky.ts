// Cases for `sticky: true` with clients that keep cookies. A rollback is followed by a good release with the same
// clients.

import { setTimeout as sleep } from 'node:timers/promises';
import type { ActionInputs } from '../harness/action.ts';
import { waitForCrds } from '../stack/established.ts';
import { getManifestsFolder } from '../stack/settings.ts';
import type { RequestSample } from './apps/client/client.ts';
import { expectAllServedByVersion, expectNoFailedSamples, expectReleaseOutcome } from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { renderManifestFile, runClusterKubectl } from './cluster.ts';
import { type CaseNamespace, getCaseNamespaceName, type ObservedRelease } from './scene.ts';

const OLD_VERSION = 'v1';
/** Allows for three scrapes of the case's own Traefik. */
const WARM_UP_MS = 45_000;

/** Builds two loads: clients that stay for the whole case, and visitors whose sessions last 20 s. */
const buildCookieLoads = (address?: string): NonNullable<RealNodeCase['loads']> =>
  [
    { rps: 15, clients: 40 },
    { rps: 5, clients: 10, reconnectMs: 20_000 },
  ].map((load) => ({ ...load, cookies: true, ...(address !== undefined && { address }) }));

/** Returns the sequence of versions that served each client, without repeats, such as `old new old`. */
const listVersionSequences = (samples: readonly RequestSample[]): ReadonlyMap<string | undefined, string> => {
  const answered = samples.filter(({ version }) => version !== '').toSorted((a, b) => a.at - b.at);
  return new Map(
    [...Map.groupBy(answered, ({ client }) => client)].map(([client, clientSamples]) => {
      const sides = clientSamples.map(({ version }) => (version === OLD_VERSION ? 'old' : 'new'));
      return [client, sides.filter((side, index) => side !== sides[index - 1]).join(' ')];
    }),
  );
};

const expectStickySessions = (
  { claim }: CaseNamespace,
  { label, samples }: ObservedRelease,
  allowed: readonly string[],
): void => {
  const sequences = [...listVersionSequences(samples).values()];
  const counts = [...Map.groupBy(sequences, (sequence) => sequence)]
    .map(([sequence, group]) => `${sequence}: ${group.length}`)
    .join(', ');
  const holds =
    sequences.some((sequence) => sequence.includes('new')) && sequences.every((sequence) => allowed.includes(sequence));
  claim(`no client goes from canary to stable and back during ${label}`, holds, counts);
};

/**
 * Selects the samples from 5 to 15 s after the canary's first response. The first 5 s are skipped, because each client
 * must first be assigned a version.
 */
const selectFirstStepSamples = ({ samples }: ObservedRelease): readonly RequestSample[] => {
  const from = Math.min(...samples.filter(({ version }) => ![OLD_VERSION, ''].includes(version)).map(({ at }) => at));
  return samples.filter(({ at }) => at > from + 5_000 && at < from + 15_000);
};

const expectClientsReassigned = ({ claim }: CaseNamespace, first: ObservedRelease, second: ObservedRelease): void => {
  // A bad canary may be rolled back within seconds, so the whole first rollout is used.
  const [before, now] = [listVersionSequences(first.samples), listVersionSequences(selectFirstStepSamples(second))];
  const countMovedClients = (from: string, to: string): number =>
    [...before].filter(([client, sequence]) => sequence === from && now.get(client) === to).length;
  const [toStable, toCanary] = [countMovedClients('old new old', 'old'), countMovedClients('old', 'new')];
  const text = `${toStable} earlier canary clients on stable, ${toCanary} earlier stable clients on the canary`;
  claim('cookies from the first rollout do not pin clients in the second', toStable > 0 && toCanary > 0, text);
};

const runStickyReleases = async (scene: CaseNamespace, route: string): Promise<void> => {
  const inputs: ActionInputs = { sticky: 'true', route, weights: '50, 80', interval: '30s', drain: '5s' };
  const readRouteSpec = (): Promise<string> => scene.kubectl(['get', route, '-o', 'jsonpath={.spec}']);
  const before = await readRouteSpec();
  const expectRouteRestored = async ({ label }: ObservedRelease): Promise<void> => {
    const now = await readRouteSpec();
    scene.claim(`the route is restored after ${label}`, now === before, now);
  };

  const bad = await scene.release('fail50', inputs);
  expectReleaseOutcome(scene, bad, 'rolled-back, metric-failed');
  expectStickySessions(scene, bad, ['old', 'new', 'old new', 'new old', 'old new old']);
  await expectRouteRestored(bad);
  // Half of the clients are on the canary. If the rollback moved them gradually, some would reach stable well before
  // the canary's last response.
  const onCanary = bad.samples.filter(({ version }) => ![OLD_VERSION, ''].includes(version));
  const lastAt = Math.max(...onCanary.map(({ at }) => at));
  const leftEarly = bad.samples.filter(({ at, version, client }) => {
    return (
      version === OLD_VERSION &&
      at < lastAt - 1_000 &&
      onCanary.some((canarySample) => canarySample.client === client && canarySample.at < at)
    );
  });
  scene.claim(
    'the rollback moves all clients to stable within 1 s of each other',
    leftEarly.length === 0,
    `${leftEarly.length} left earlier`,
  );
  expectAllServedByVersion(
    scene,
    'stable serves every request after the rollback',
    await scene.samples(lastAt + 1, bad.run.endedAt),
    OLD_VERSION,
  );

  const good = await scene.release('v2', inputs);
  expectReleaseOutcome(scene, good, 'promoted, completed');
  expectStickySessions(scene, good, ['old', 'new', 'old new']);
  expectNoFailedSamples(scene, good);
  expectClientsReassigned(scene, bad, good);
  await expectRouteRestored(good);
};

const STICKY_TRAEFIK_NAMESPACE = getCaseNamespaceName('sticky-traefik');

const runStickyTraefikServiceCase = async (scene: CaseNamespace): Promise<void> => {
  await runClusterKubectl(['apply', '--server-side', '-f', getManifestsFolder('traefik')]);
  await waitForCrds(runClusterKubectl);
  await scene.kubectl(['delete', 'httproute/checkout']);
  const values = { namespace: STICKY_TRAEFIK_NAMESPACE, traefik: scene.images.byDigest('traefik') };
  await scene.kubectl(['apply', '-f', '-'], renderManifestFile('sticky-traefik.yaml', values));
  await scene.kubectl(['rollout', 'status', 'deployment/traefik', '--timeout=5m']);
  await sleep(WARM_UP_MS);
  await runStickyReleases(scene, 'traefikservice/checkout');
};

export const STICKY_CASES: readonly RealNodeCase[] = [
  {
    name: 'sticky',
    title: '`sticky: true` on an HTTPRoute; a rollback, then a good release',
    app: 'express',
    loads: buildCookieLoads(),
    play: (scene) => runStickyReleases(scene, 'httproute/checkout'),
  },
  {
    name: 'sticky-traefik',
    title: "`sticky: true` on a TraefikService, with Traefik's own cookie",
    app: 'express',
    loads: buildCookieLoads(`traefik.${STICKY_TRAEFIK_NAMESPACE}.svc.cluster.local.`),
    play: runStickyTraefikServiceCase,
  },
];
