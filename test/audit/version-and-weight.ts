// Checks that the version and the weight that a run names are those that run and serve.
import { isDeepStrictEqual } from 'node:util';
import { type ClaimedRelease, getReleaseStart, listClaimedReleases, readClaimedResult } from './claims.ts';
import {
  type ClusterState,
  findLastCleanStart,
  findPodDeploymentName,
  findWorkload,
  getPodTemplate,
  hasAllImages,
  hasWriteTo,
  isControlPod,
  listPodImages,
  listWorkloadImages,
  type RecordedPodSpec,
  readClusterState,
} from './cluster-state.ts';
import type { RecordedObject, RecordedRun, RouteVersion, WorldRecord } from './record.ts';
import { listCanaryWeights, listRouteVersions } from './route-weights.ts';

/** The product reads the route every five seconds, so a true statement about it can be this old. */
const MAX_READING_AGE_MS = 6_000;

/** Matches a log line that states the canary's weight as a fact, and not as an aim. */
const WEIGHT_STATEMENT = /(?:[Cc]anary at|Canary weight is|Holding at) ([\d.]+)%/;

const WORKLOAD_KINDS: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet'];

interface PodStatus {
  readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  readonly containerStatuses?: readonly { readonly imageID?: string }[];
}

const isServing = ({ kind, metadata, status }: RecordedObject): boolean => {
  const { conditions = [] } = (status ?? {}) as PodStatus;
  const isReady = conditions.some((condition) => condition.type === 'Ready' && condition.status === 'True');
  return kind === 'Pod' && metadata.deletionTimestamp === undefined && isReady;
};

const checkWeight = (record: WorldRecord, deployment: string, claimed: number, at: number, age: number): string[] => {
  const weights = listCanaryWeights(record, deployment, at - age, at + 2 * record.lagMs);
  if (weights === null || weights.some((weight) => Math.abs(weight - claimed) < 0.5)) return [];
  if (weights.length === 0 && claimed === 0) return [];
  // Without a ready stable pod, ingress-nginx ignores the weight and answers 503.
  const pods = [...readClusterState(record, at).values()];
  const isStableDown = !pods.some((pod) => isServing(pod) && findPodDeploymentName(pod) === deployment);
  if (isStableDown && record.routes.some(({ route }) => route.startsWith('ingress/'))) return [];
  return [`the canary of ${deployment} had ${[...new Set(weights)].join('% and ') || 0}%`];
};

const checkLoggedWeights = (record: WorldRecord, run: RecordedRun): string[] => {
  // The recorded routes are then those of another release.
  if (run.inputs['route'] === 'replicas') return [];
  const named = listClaimedReleases(run).map(({ rollout }) => rollout.deployment);
  const deployments = named.length > 0 ? named : (run.inputs['deployment'] ?? '').split(/[\s,]+/);
  return run.log.flatMap(({ at, text }) => {
    const [, weight] = WEIGHT_STATEMENT.exec(text) ?? [];
    if (weight === undefined) return [];
    const prefix = deployments.find((name) => text.includes(` ${name}: `));
    const deployment = prefix ?? deployments[0] ?? '';
    const faults = checkWeight(record, deployment, Number(weight), at, MAX_READING_AGE_MS + record.lagMs);
    return faults.map((fault) => `the log says "${text}", but ${fault}`);
  });
};

const listServingPods = (state: ClusterState, { metadata }: RecordedObject): readonly RecordedObject[] =>
  [...state.values()].filter(
    (pod) =>
      isServing(pod) && pod.metadata.namespace === metadata.namespace && findPodDeploymentName(pod) === metadata.name,
  );

const checkImages = (state: ClusterState, stable: RecordedObject, claimed: readonly string[]): string[] => {
  const holders = [
    { name: 'stable', images: listWorkloadImages(stable) },
    ...listServingPods(state, stable).map(({ metadata, spec }) => ({
      name: `pod ${metadata.name}`,
      images: listPodImages(spec as RecordedPodSpec),
    })),
  ];
  const wrong = holders.find(({ images }) => !hasAllImages(images, claimed));
  return wrong === undefined ? [] : [`${wrong.name} runs ${wrong.images.join(', ')}, and not ${claimed.join(', ')}`];
};

/** Compares stable with the last canary of this release, if it had one. */
const checkAnalysedImages = (record: WorldRecord, stable: RecordedObject, from: number, to: number): string[] => {
  const { namespace, name } = stable.metadata;
  const canary = record.objects.findLast(
    ({ at, object: { kind, metadata } }) =>
      at >= from &&
      at <= to &&
      kind === 'Deployment' &&
      metadata.namespace === namespace &&
      metadata.name === `${name}-canary`,
  );
  if (canary === undefined || hasWriteTo(record.foreignWrites, canary.object, from, to)) return [];
  const [analysed, actual] = [listWorkloadImages(canary.object), listWorkloadImages(stable)];
  return hasAllImages(actual, analysed)
    ? []
    : [`the canary ran ${analysed.join(', ')}, and stable runs ${actual.join(', ')}`];
};

/** A label has some parts of an image reference. It cuts a digest or a commit SHA to 12 characters. */
const isLabelOf = (image: string, label: string): boolean => {
  const parts = `${image}:latest`.split(/[/:@]/).flatMap((part) => [part, part.slice(0, 12)]);
  return label.split(/[/:@]/).every((part) => parts.includes(part));
};

const checkNamedVersions = (state: ClusterState, stable: RecordedObject, { summary }: RecordedRun): string[] => {
  const faults: string[] = [];
  const imageIds = listServingPods(state, stable).flatMap(
    ({ status }) => (status as PodStatus).containerStatuses?.map(({ imageID = '' }) => imageID) ?? [],
  );
  const [sentence = ''] = /Stable now runs `.*/.exec(summary) ?? [];
  for (const [digest] of sentence.matchAll(/sha256:\w+/g))
    if (imageIds.length > 0 && ![...imageIds, ...listWorkloadImages(stable)].some((id) => id.includes(digest)))
      faults.push(`the report says that stable runs ${digest}, but its pods run ${imageIds.join(', ')}`);
  for (const [statement, ...tags] of summary.matchAll(/`([^`]+)` serves all traffic|[Aa]ll traffic is on `([^`]+)`/g)) {
    if (!listWorkloadImages(stable).some((image) => isLabelOf(image, tags.join(''))))
      faults.push(`the report says "${statement}", but stable runs ${listWorkloadImages(stable).join(', ')}`);
  }
  return faults;
};

const checkRelease = (
  record: WorldRecord,
  run: RecordedRun,
  state: ClusterState,
  release: ClaimedRelease,
): string[] => {
  const { status, rollout } = release;
  const { namespace, deployment, fromImages, toImages } = rollout;
  const stable = findWorkload(state, namespace, deployment);
  const start = getReleaseStart(run, rollout);
  // The controller's mock, and not the product, writes the workloads and routes of Flagger and Argo Rollouts.
  if (rollout.engine !== undefined || status === 'planned') return [];
  if (status === 'paused' || status === 'halted') {
    const weight = run.outputs['final-weight'] ?? '';
    if (weight === '' || hasAllImages(listWorkloadImages(stable), toImages)) return [];
    const canaryPods = [...state.values()].filter(
      (pod) => isServing(pod) && findPodDeploymentName(pod) === `${deployment}-canary`,
    );
    if (canaryPods.length > 0 && canaryPods.every(isControlPod))
      return weight === '0' ? [] : [`final-weight is ${weight}, but only the old version is running`];
    return checkWeight(record, deployment, Number(weight), run.endedAt, MAX_READING_AGE_MS + record.lagMs).map(
      (fault) => `final-weight is ${weight}, but ${fault}`,
    );
  }
  const faults = checkWeight(record, deployment, 0, run.endedAt, record.lagMs);
  const isReportedAsLive = status === 'promoted' && !run.summary.includes(`${deployment}: deleted`);
  if (stable === undefined) return isReportedAsLive ? [...faults, `${deployment} does not exist`] : faults;
  // A release without a canary has one result, which lists the images of all the Deployments that the step names.
  const imagesOfOthers = (run.inputs['deployment'] ?? '')
    .split(/[\s,]+/)
    .filter((name) => name !== deployment && release.steps.length === 0)
    .flatMap((name) => listWorkloadImages(findWorkload(state, namespace, name)));
  const isInStablesRepository = (image: string): boolean =>
    listWorkloadImages(stable).some((own) => own.split(/[:@]/)[0] === image.split(/[:@]/)[0]);
  const ownImages = toImages.filter((image) => !imagesOfOthers.includes(image) || isInStablesRepository(image));
  if (status === 'promoted')
    faults.push(...checkImages(state, stable, ownImages), ...checkAnalysedImages(record, stable, start, run.endedAt));
  else if (stable.kind === 'Deployment' && !hasWriteTo(record.foreignWrites, stable, start, run.endedAt))
    faults.push(...checkImages(state, stable, fromImages));
  if (stable.kind === 'Deployment' && listClaimedReleases(run).length === 1)
    faults.push(...checkNamedVersions(state, stable, run));
  return faults;
};

const isRouteNamedIn = (text: string, route: string): boolean => {
  const [kind, , name] = route.split('/');
  return new RegExp(`\\b${kind} ${name}(?![\\w-])`, 'i').test(text);
};

/** Lists the routes once they have caught up with a time, without what someone else or the next run broke meanwhile. */
const listCaughtUpRoutes = (record: WorldRecord, at: number): readonly RouteVersion[] => {
  const caughtUpAt = at + 2 * record.lagMs;
  const rewritten = record.foreignWrites
    .filter((write) => write.at > at && write.at <= caughtUpAt + record.lagMs)
    .map(({ kind, namespace, name }) => `${kind.toLowerCase()}/${namespace}/${name}`);
  const warningsOfNextRuns = record.runs
    .filter(({ startedAt }) => startedAt > at && startedAt <= caughtUpAt)
    .flatMap((run) => readClaimedResult(run)?.findings ?? [])
    .filter(({ rule }) => rule === 'traffic-path-broken');
  const isRewritten = ({ route }: RouteVersion): boolean =>
    rewritten.includes(route) || warningsOfNextRuns.some(({ message }) => isRouteNamedIn(message, route));
  return [
    ...listRouteVersions(record, at, at).filter(isRewritten),
    ...listRouteVersions(record, caughtUpAt, caughtUpAt).filter((version) => !isRewritten(version)),
  ];
};

/** Lists the Services that are missing at a time, and still missing once the routes have caught up with it. */
const listMissingBackends = (record: WorldRecord, at: number, unprunedText = ''): readonly string[] => {
  const states = [readClusterState(record, at), readClusterState(record, at + 2 * record.lagMs)];
  const services = listCaughtUpRoutes(record, at)
    .filter(({ route }) => !route.startsWith('ksvc/') && !isRouteNamedIn(unprunedText, route))
    .flatMap(({ rules }) => rules.flat().filter(({ weight }) => weight > 0))
    .map(({ service }) => service);
  return [...new Set(services)].filter((service) => !states.some((state) => state.has(`Service ${service}`)));
};

/** A route that sends users to a Service which does not exist gives them 500. */
const checkBackendsExist = (record: WorldRecord, run: RecordedRun): string[] => {
  const missingBefore = listMissingBackends(record, run.startedAt);
  const isDeletedByOthers = (service: string): boolean =>
    record.foreignWrites.some(
      ({ at, kind, namespace, name }) =>
        at >= run.startedAt && kind === 'Service' && `${namespace}/${name}` === service,
    );
  // Like kubectl, `prune` leaves a route that the user has removed together with its Service. A warning names it.
  // Another one names a route that the user has allowed to break.
  const unpruned =
    readClaimedResult(run)?.findings?.filter(({ rule }) =>
      ['prune-keeps-object', 'traffic-path-broken'].includes(rule),
    ) ?? [];
  return listMissingBackends(record, run.endedAt, unpruned.map(({ message }) => message).join())
    .filter((service) => !missingBefore.includes(service) && !isDeletedByOthers(service))
    .map((service) => `a route sends users to Service ${service}, which does not exist`);
};

const listUserImages = (record: WorldRecord, at: number): readonly string[] =>
  [...readClusterState(record, at).values()]
    .filter(({ kind, metadata }) => WORKLOAD_KINDS.includes(kind) && !metadata.name.endsWith('-canary'))
    .flatMap(listWorkloadImages);

/** True if a release may have happened in this time, although no run has reported a promotion. */
const hasUnreportedRelease = (record: WorldRecord, { rollout }: ClaimedRelease, from: number, to: number): boolean => {
  const readStableTemplate = (at: number): unknown =>
    getPodTemplate(findWorkload(readClusterState(record, at), rollout.namespace, rollout.deployment));
  if (!isDeepStrictEqual(readStableTemplate(from), readStableTemplate(to))) return true;
  return record.runs.some(({ startedAt, endedAt, inputs, outputs: { status } }) => {
    if (startedAt < from || startedAt >= to) return false;
    // If a rollback is killed, its re-run either completes it or finds it complete.
    if (inputs['command'] === 'rollback') return status === 'unchanged';
    return (
      status === undefined && !isDeepStrictEqual(listUserImages(record, startedAt), listUserImages(record, endedAt))
    );
  });
};

/** After a rollback of the last release, each workload that this release changed has its earlier images again. */
const checkRollbackTarget = (record: WorldRecord, run: RecordedRun, state: ClusterState): string[] => {
  if (run.inputs['command'] !== 'rollback' || run.inputs['image'] || run.inputs['to']) return [];
  const start = findLastCleanStart(record, run) ?? run.startedAt;
  const undone = record.runs.findLast(({ endedAt, outputs }) => endedAt <= start && outputs['status'] === 'promoted');
  const [release] = undone === undefined ? [] : listClaimedReleases(undone);
  if (undone === undefined || release === undefined || undone.inputs['command'] === 'rollback') return [];
  const before = readClusterState(record, getReleaseStart(undone, release.rollout));
  const after = readClusterState(record, undone.endedAt);
  if (hasUnreportedRelease(record, release, undone.endedAt, start)) return [];
  return [...state].flatMap(([key, workload]) => {
    if (!WORKLOAD_KINDS.includes(workload.kind) || !getPodTemplate(before.get(key))) return [];
    const [earlier, released, actual] = [before.get(key), after.get(key), workload].map((object) =>
      listWorkloadImages(object).join(', '),
    );
    if (
      earlier === released ||
      // The earlier template may be that of a stuck update, whose old pods still served.
      listServingPods(before, workload).some(
        ({ spec }) => listPodImages(spec as RecordedPodSpec).join(', ') === actual,
      ) ||
      earlier === actual ||
      hasWriteTo(record.foreignWrites, workload, undone.endedAt, run.endedAt)
    )
      return [];
    return [`${key} runs ${actual}, but ran ${earlier} before the release that was undone`];
  });
};

const FINAL_WEIGHTS: Readonly<Record<string, string>> = {
  promoted: '100',
  passed: '0',
  'rolled-back': '0',
  aborted: '0',
};

const checkFinalWeight = ({ outputs: { status = '', 'final-weight': weight } }: RecordedRun): string[] =>
  weight === FINAL_WEIGHTS[status] ? [] : [`final-weight is "${weight}"`];

/** Covers only an `image` input that is one plain reference, because the product expands the other forms. */
const checkRequestedImage = (run: RecordedRun): string[] => {
  const { image = '', command = '' } = run.inputs;
  const promoted = listClaimedReleases(run).flatMap(({ rollout }) => rollout.toImages);
  if (!['', 'run'].includes(command) || !/^[\w.-]+\/[\w./-]+:[\w.-]+$/.test(image)) return [];
  return hasAllImages(
    promoted.map((name) => name.replace(/@.*/, '')),
    [image.replace(/^[^:]+/, (name) => name.toLowerCase())],
  )
    ? []
    : [`the step asked for ${image}, and promoted ${promoted.join(', ')}`];
};

export const checkVersionAndWeight = (record: WorldRecord, run: RecordedRun): readonly string[] => {
  const { status = '' } = run.outputs;
  const state = readClusterState(record, run.endedAt);
  const faults = listClaimedReleases(run).flatMap((release) => checkRelease(record, run, state, release));
  if (status in FINAL_WEIGHTS) faults.push(...checkFinalWeight(run), ...checkBackendsExist(record, run));
  if (status === 'promoted') faults.push(...checkRequestedImage(run), ...checkRollbackTarget(record, run, state));
  return [...faults, ...checkLoggedWeights(record, run)];
};
