import type { GitHubClient, GitHubProblem } from '../../github/client.ts';
import { problemText } from '../../github/client.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { pinnedId } from '../../kube/objects/image-id.ts';
import { isSameImage, repositoryOf } from '../../kube/objects/image-name.ts';
import { entriesOf, knativeRef, REVISION } from '../../kube/objects/knative.ts';
import { DEPLOYMENT, type KubeObject, listRef, objectRef, POD, REPLICA_SET } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import type { Reporter } from '../../ports/reporter.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import type { ContainerImage, Run } from '../../rollout/model/plan.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { currentReplicaSet } from '../../workloads/deployment/canary/arms.ts';
import { controllerUid } from '../../workloads/deployment/read/discovery.ts';
import { selectorText } from '../../workloads/deployment/read/selectors.ts';
import { type Container, containersOf, deploymentOf, items } from '../../workloads/deployment/read/shape.ts';
import { stableFinder } from './find-stable.ts';

type Place = Pick<Run, 'repository' | 'cluster' | 'environment' | 'isRecorded'>;

export interface RecordOptions {
  readonly client: GitHubClient | null;
  /** null: it was not reached. */
  readonly cluster: () => Cluster | null;
  /** As this run's inputs have it. What a rollout was begun with counts first. */
  readonly place: Place;
  readonly isKnative: boolean;
  /** GitHub Enterprise Server. */
  readonly isServer: boolean;
  readonly info: (text: string) => void;
  readonly warn: (text: string) => void;
}

interface Ended extends Workload {
  readonly place: Place;
  /** Sidecars are others' artifacts. */
  readonly isReleased: (running: Running) => boolean;
}

const ofRollout = ({ phase, plan: { target, run, engine } }: Rollout, { place }: RecordOptions): Ended | null =>
  phase === 'promoted' || phase === 'rolled-back'
    ? {
        namespace: target.namespace,
        deployment: target.deployment,
        isKnative: target.succeeds !== undefined,
        isOwn: engine === undefined,
        place: { ...place, ...run },
        isReleased: ({ container }) => target.images.some((one) => one.container === container),
      }
    : null;

/** A run that finds nothing to do records too: so a record that failed is made up for by running the job again. */
const withoutRollout = (outcome: Outcome, { place, isKnative }: RecordOptions): Ended | null => {
  if (outcome.kind !== 'unchanged' && !(outcome.kind === 'first-release' && outcome.status === 'promoted')) return null;
  const { namespace, deployment, images } = outcome.subject;
  const isReleased = ({ image }: Running): boolean => images.some((one) => isSameImage(one, image));
  return namespace === null ? null : { namespace, deployment, isKnative, isOwn: false, place, isReleased };
};

/**
 * Fields and lengths: @octokit/openapi 23.0.2, orgs/create-artifact-deployment-record. A record replaces the one of the same
 * environment, cluster and name. The name is that of GitHub's own controller (github/deployment-tracker 1a3f2f4, README.md).
 */
const recordOf = (
  { namespace, deployment, place }: Ended,
  { container, image, digest }: Running,
): Readonly<Record<string, unknown>> => {
  const [org, repository] = (place.repository ?? '').split('/');
  const tag = /:([^:/]+)$/.exec(image.replace(/@.*/, ''))?.[1];
  return {
    org,
    name: repositoryOf(image),
    digest,
    ...(tag === undefined ? {} : { version: tag.slice(0, 100) }),
    status: 'deployed',
    logical_environment: place.environment,
    ...(place.cluster === undefined ? {} : { cluster: place.cluster }),
    deployment_name: fitName(`${namespace}/${deployment}/${container}`, 256),
    github_repository: repository,
  };
};

/**
 * 404 is the answer for an image that GitHub does not know too: github/deployment-tracker 1a3f2f4, pkg/deploymentrecord/client.go.
 * The route is not in the API descriptions of Enterprise Server 3.17 to 3.19. It is tried, because a later one may have it.
 */
const whyNot = (problem: GitHubProblem, isServer: boolean): string => {
  if (problem.kind !== 'not-found') return problemText(problem, 'artifact-metadata: write');
  const answered = `GitHub returned 404 (${problem.message})`;
  return isServer
    ? `${answered}. GitHub Enterprise Server up to 3.19 has no deployment records, so remove \`deployment-record\`. A later version needs a repository owned by an organisation, and may need an attestation of the image`
    : `${answered}. Deployment records need a repository owned by an organisation, and may need an attestation of the image`;
};

/** Within what a cancelled job has left. */
const READ_MS = 4_000;

const record = async (ended: Ended | null, { client, cluster, isServer, info, warn }: RecordOptions): Promise<void> => {
  const reached = cluster();
  if (ended?.place.isRecorded !== true || reached === null) return;
  const fail = (why: string): void =>
    warn(
      `Could not write the deployment record of ${ended.namespace}/${ended.deployment}: ${why}. The rollout is not affected.`,
    );
  if (client === null || ended.place.repository === null) return fail('it needs `github-token`');
  const read = await readRunning(reached, ended, AbortSignal.timeout(READ_MS));
  if (read.kind !== 'ok') return fail(`its images could not be read (${read.message})`);
  const send = async (one: Running): Promise<void> => {
    if (one.digest === null)
      return fail(`no node reports the digest of ${one.image}. Release it as \`IMAGE@sha256:…\``);
    const answer = await client.call('POST /orgs/{org}/artifacts/metadata/deployment-record', recordOf(ended, one));
    if (!answer.ok) return fail(whyNot(answer.problem, isServer));
    info(`Deployment record: ${ended.place.environment} runs ${repositoryOf(one.image)}@${one.digest}`);
  };
  await Promise.all(read.value.filter(ended.isReleased).map(send));
};

/** Tells GitHub what runs after each rollout that this job ends, as a sweep ends several. */
export const createRecordReporter = (options: RecordOptions): Reporter => {
  const records = new Map<string, Promise<void>>();
  const begin = (rollout: Rollout): void => {
    const [ended, id] = [ofRollout(rollout, options), rollout.plan.target.rolloutId];
    if (ended === null || records.has(id)) return;
    const sent = record(ended, options);
    // Heard at the end.
    sent.catch(() => undefined);
    records.set(id, sent);
  };
  return {
    name: 'deployment record',
    report: async (rollout) => begin(rollout),
    conclude: async (outcome) => {
      if (outcome.kind === 'finished') begin(outcome.rollout);
      await Promise.all([...records.values(), record(withoutRollout(outcome, options), options)]);
    },
  };
};

interface Running extends ContainerImage {
  /** As the registry knows the image; null: neither its name nor a node tells. */
  readonly digest: string | null;
}

interface Workload {
  readonly namespace: string;
  readonly deployment: string;
  readonly isKnative: boolean;
  /** It is known that no controller has it. */
  readonly isOwn: boolean;
}

type Read = (cluster: Cluster, workload: Workload, signal: AbortSignal) => Promise<CallResult<readonly Running[]>>;

/** An id without a name before it is that of the image's configuration, which no registry lists. */
const digestIn = (id: string | null): string | null => /@(sha256:[0-9a-f]{64})$/.exec(id ?? '')?.[1] ?? null;

/** The name of a container, and the id of the image that it runs. */
type Pulled = readonly [container: unknown, id: string | null];

const pulledByPod = (pod: KubeObject): readonly Pulled[] => {
  const { containerStatuses = [], initContainerStatuses = [] } = asKind('Pod', pod).status ?? {};
  return [...containerStatuses, ...initContainerStatuses].map(({ name, imageID }) => [name, imageID]);
};

const pulledByRevision = ({ status }: KubeObject): readonly Pulled[] =>
  ['containerStatuses', 'initContainerStatuses']
    .flatMap((list) => items(fieldsOf(status)[list]))
    .map(({ name, imageDigest }) => [name, textOf(imageDigest)]);

/** Where nodes differ, what most of them say. */
const runningOf = (containers: readonly Container[], pulled: readonly Pulled[]): readonly Running[] =>
  containers.map(({ name, image }) => {
    const digests = pulled.flatMap(([container, id]) => (container === name ? (digestIn(id) ?? []) : [])).sort();
    const [most] = [...Map.groupBy(digests, (digest) => digest).values()].sort((a, b) => b.length - a.length);
    return { container: name, image, digest: digestIn(pinnedId(image)) ?? most?.[0] ?? null };
  });

const ofDeployment: Read = async (cluster, { namespace, deployment, isOwn }, signal) => {
  const read = await (isOwn
    ? cluster.read(objectRef(DEPLOYMENT, namespace, deployment), signal)
    : stableFinder(cluster, signal)(namespace, deployment));
  if (read.kind !== 'ok') return read;
  const { selector, containers, uid } = deploymentOf(read.value);
  const [sets, pods] = await Promise.all([
    cluster.list(listRef(REPLICA_SET, namespace, selectorText(selector)), signal),
    cluster.list(listRef(POD, namespace, selectorText(selector)), signal),
  ]);
  if (sets.kind !== 'ok') return sets;
  if (pods.kind !== 'ok') return pods;
  const current = currentReplicaSet(sets.value.filter((set) => controllerUid(set) === uid))?.metadata.uid ?? uid;
  const own = pods.value.filter((pod) => controllerUid(pod) === current);
  return { kind: 'ok', value: runningOf(containers, own.flatMap(pulledByPod)) };
};

const ofKnative: Read = async (cluster, workload, signal) => {
  const service = await cluster.read(knativeRef(workload), signal);
  if (service.kind !== 'ok') return service;
  const traffic = entriesOf(fieldsOf(service.value['status'])['traffic']) ?? [];
  const name = traffic.toSorted((one, other) => other.percent - one.percent)[0]?.revision ?? '';
  if (name === '') return { kind: 'missing', message: 'its status names no revision that has traffic' };
  const revision = await cluster.read(objectRef(REVISION, workload.namespace, name), signal);
  if (revision.kind !== 'ok') return revision;
  const containers = containersOf(fieldsOf(revision.value['spec']));
  return { kind: 'ok', value: runningOf(containers, pulledByRevision(revision.value)) };
};

/** What stable runs now. Asked of the cluster, not of the rollout: somebody else's change may be why that ended. */
const readRunning: Read = (cluster, workload, signal) =>
  (workload.isKnative ? ofKnative : ofDeployment)(cluster, workload, signal);
