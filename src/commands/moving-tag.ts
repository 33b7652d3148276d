// Releases a tag that stable already uses, such as `latest`, by its digest. Stable is pinned to its own digest first, or
// its restarted pods would pull the build that is being analysed.
import { type Finding, finding } from '../findings/finding.ts';
import { isReady } from '../kube/objects/conditions.ts';
import { registryDigest } from '../kube/objects/image-id.ts';
import { isMoving, isSameImage } from '../kube/objects/image-name.ts';
import { jsonPatch, testOf } from '../kube/objects/json-patch.ts';
import { requestedImages } from '../kube/objects/manifest.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  listRef,
  type ObjectRef,
  objectIn,
  objectRef,
  POD,
  refText,
} from '../kube/objects/objects.ts';
import { containerStatusesOf, podSpecOf } from '../kube/objects/pods.ts';
import { preflight } from '../preflight/preflight.ts';
import { type Pulling, pullDigest } from '../preflight/pull-digest.ts';
import type { Subject } from '../rollout/model/outcome.ts';
import { refused, rejection } from '../rollout/model/rejection.ts';
import { releaseLock, withLease } from '../rollout/reconciler/lease.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { formatDuration } from '../util/format.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { selectorText } from '../workloads/deployment/read/selectors.ts';
import {
  type Container,
  containersOf,
  deploymentOf,
  fenceposts,
  isRolledOut,
} from '../workloads/deployment/read/shape.ts';
import { isPinned, type MovingTag, movingTags, withDigest } from '../workloads/deployment/version/moving-tags.ts';
import { setImage } from '../workloads/requests.ts';
import { lockHeld } from './recovery.ts';
import type { Release } from './release.ts';

/** Containers of stable that use a tag without a digest, and the digest that they run. */
interface Pin {
  readonly containers: readonly Container[];
  readonly digest: string;
}

export interface Resolved {
  /** Its spec has digests in place of the tags. */
  readonly input: Release;
  readonly pins: readonly Pin[];
  /** Tags that still point to the build that stable runs. They stay in the spec as they are. */
  readonly unmoved: readonly string[];
}

/** A plan creates no pod, so it cannot learn the digest. */
const UNKNOWN_DIGEST = `sha256:${'0'.repeat(64)}`;
const BY_DIGEST =
  'Pass the digest in `image` (`NAME@sha256:…`), or give each build a unique tag such as the commit SHA.';

const deadline = (): AbortSignal => AbortSignal.timeout(15_000);

const stableRef = ({ spec, cluster }: Release): ObjectRef =>
  objectRef(DEPLOYMENT, spec.namespace ?? cluster.defaultNamespace, spec.deployment);

const subjectOf = (input: Release): Subject => ({
  namespace: stableRef(input).namespace,
  deployment: input.spec.deployment,
  images: requestedImages(input.spec),
});

const info = ({ log, clock }: Release, text: string): void =>
  log({ at: clock.now(), group: 'Resolve the image tag', level: 'info', text });

const ended = (input: Release, findings: readonly Finding[]): Released =>
  released(
    input.cancelled.aborted
      ? rejection('cancelled', 'The workflow run was cancelled before the canary was created', subjectOf(input))
      : refused(findings, subjectOf(input)),
  );

/** The image IDs of the tag in stable's ready pods, oldest pod first. */
const runningIds = (pods: readonly KubeObject[], { image }: MovingTag): readonly string[] =>
  pods
    .filter((pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined)
    .toSorted((one, other) =>
      (one.metadata.creationTimestamp ?? '').localeCompare(other.metadata.creationTimestamp ?? ''),
    )
    .flatMap((pod) => {
      const names = containersOf({ ...podSpecOf(pod) }).filter((one) => isSameImage(one.image, image));
      return containerStatusesOf(pod).filter((status) => names.some(({ name }) => name === status.name));
    })
    .map(({ imageID }) => imageID ?? '');

const notPinned = (input: Release, { image }: MovingTag, why: string, advice: string): Finding =>
  finding(
    'image-stable-not-pinned',
    'image',
    `Stable uses ${image} without a digest, so its new pods would run the new build without analysis. It cannot be pinned: ${why}.`,
    `${advice} Or deploy the new build once without a canary: \`kubectl -n ${stableRef(input).namespace} set image deployment/${input.spec.deployment} CONTAINER=NAME@sha256:…\`.`,
  );

/** Why stable must not get a rolling update from this run. */
const cannotPin = (input: Release, { stable }: Pulling, tag: MovingTag): Finding | null => {
  if (input.spec.conduct.until?.kind === 'promotion')
    return notPinned(
      input,
      tag,
      'with `until: promotion` the action never writes stable',
      'Commit the digest that stable runs.',
    );
  return fenceposts(stable).unavailable < stable.replicas
    ? null
    : notPinned(
        input,
        tag,
        'its update strategy would stop all pods at once',
        'Set maxUnavailable: 0 and maxSurge: 1.',
      );
};

/** null: stable runs the build that the tag points to. */
const pinFor = async (
  input: Release,
  pulling: Pulling,
  tag: MovingTag,
  running: readonly string[],
  digest: string,
): Promise<Result<Pin | null, Finding>> => {
  const containers = tag.containers.filter((one) => !isPinned(one));
  const old = running.map(registryDigest).find((one) => one !== digest);
  const [first] = containers;
  if (old === undefined || first === undefined) return ok(null);
  const byHand = 'Set the digest of the running build in the Deployment.';
  if (old === null) return problem(notPinned(input, tag, 'its nodes do not report a registry digest', byHand));
  const refusal = cannotPin(input, pulling, tag);
  if (refusal !== null) return problem(refusal);
  // Registries delete untagged images. Pods that cannot pull would stall stable's rolling update.
  const pulled = await pullDigest(pulling, first, `${first.image}@${old}`);
  const advice = 'Keep untagged images in the registry.';
  return pulled.ok ? ok({ containers, digest: old }) : problem(notPinned(input, tag, pulled.problem, advice));
};

const plannedNotice = ({ image, containers }: MovingTag): Finding =>
  finding(
    'image-mutable-tag',
    'image',
    `A plan does not resolve ${image}, and shows a digest of zeros. \`command: run\` releases the digest that the tag points to then.${containers.every(isPinned) ? '' : ' It first pins stable to its running digest, with a rolling update.'}`,
  );

const resolveTag = async (
  before: Resolved,
  pulling: Pulling,
  tag: MovingTag,
  pods: readonly KubeObject[],
): Promise<Result<Resolved, Finding>> => {
  const { input } = before;
  const using = (digest: string): Release => ({
    ...input,
    spec: { ...input.spec, ...withDigest(pulling.stable, input.spec, tag, digest) },
  });
  const [running, [first]] = [runningIds(pods, tag), tag.containers];
  const isFree = !tag.containers.some(isPinned);
  // Without a ready pod there is nothing to compare with. Pre-flight reports that, unless Flagger scaled it to zero.
  if (first === undefined || (isFree && running.length === 0)) return ok(before);
  if (input.spec.command === 'plan')
    return ok({
      ...before,
      input: { ...using(UNKNOWN_DIGEST), sourceNotices: [...input.sourceNotices, plannedNotice(tag)] },
    });
  const digest = await pullDigest(pulling, first, tag.image);
  if (!digest.ok) {
    const message = `Could not resolve ${tag.image} to a digest: ${digest.problem}. Stable uses the same tag, so nothing was released.`;
    return problem(finding('image-tag-unresolved', 'image', message, BY_DIGEST));
  }
  info(input, `${tag.image} points to ${digest.value}`);
  const pin = await pinFor(input, pulling, tag, running, digest.value);
  if (!pin.ok) return pin;
  return pin.value === null && isFree
    ? ok({ ...before, unmoved: [...before.unmoved, tag.image] })
    : ok({ ...before, input: using(digest.value), pins: [...before.pins, ...(pin.value === null ? [] : [pin.value])] });
};

/** Comes before an open rollout is compared with this release, because only the digest tells whether they are the same. */
export const resolveMovingTags = async (input: Release): Promise<Resolved | Released> => {
  const { spec, cluster, clock, cancelled, rolloutId } = input;
  let resolved: Resolved = { input, pins: [], unmoved: [] };
  if (spec.command === 'rollback' || spec.workload !== undefined || !requestedImages(spec).some(isMoving))
    return resolved;
  const ref = stableRef(input);
  const found = await cluster.read(ref, cancelled);
  // Pre-flight reports these two, with the Role or the names that exist.
  if (found.kind === 'missing' || found.kind === 'forbidden') return resolved;
  if (found.kind !== 'ok') return ended(input, [problemFinding(found, refText(ref), cluster.server)]);
  const stable = deploymentOf(found.value);
  const tags = movingTags(stable, spec);
  if (tags.length === 0) return resolved;
  const { namespace } = ref;
  const pods = await cluster.list(listRef(POD, namespace, selectorText(stable.selector)), cancelled);
  if (pods.kind === 'forbidden') return resolved;
  if (pods.kind !== 'ok') return ended(input, [problemFinding(pods, `pods in ${namespace}`, cluster.server)]);
  const pulling = { cluster, clock, cancelled, namespace, rolloutId, stable, timeoutMs: spec.readyTimeoutMs };
  for (const tag of tags) {
    const next = await resolveTag(resolved, pulling, tag, pods.value);
    if (!next.ok) return ended(input, [next.problem]);
    resolved = next.value;
  }
  return resolved;
};

/** The warning that a tag may have been pushed again does not apply to a tag that was looked up. */
export const withoutTagWarning = ({ input, unmoved }: Resolved, result: Released): Released => {
  const { outcome } = result;
  const moving = requestedImages(input.spec).filter(isMoving);
  if (outcome.kind !== 'unchanged' || unmoved.length === 0 || !moving.every((image) => unmoved.includes(image)))
    return result;
  const findings = outcome.findings.filter(({ rule }) => rule !== 'image-mutable-tag');
  return { ...result, outcome: { ...outcome, findings } };
};

/** One patch, which is safe by itself: a run that is killed afterwards leaves stable on the build that it had. */
const writePins = async (input: Release, pins: readonly Pin[], stable: KubeObject): Promise<Finding | null> => {
  const { cluster, clock, cancelled, spec } = input;
  const ref = stableRef(input);
  info(
    input,
    `Pinning stable to the digest it runs (${pins.map(({ digest }) => digest).join(', ')}), with a rolling update`,
  );
  const changes = pins.flatMap(({ containers, digest }) =>
    containers.flatMap((one) => setImage(one, `${one.image}@${digest}`)),
  );
  const patch = jsonPatch(ref, [testOf('/metadata/uid', stable.metadata.uid ?? ''), ...changes]);
  const answer = await cluster.send(patch, { dryRun: false, signal: deadline() });
  if (answer.kind !== 'ok') return problemFinding(answer, refText(ref), cluster.server);
  const patience = spec.readyTimeoutMs * Math.max(1, deploymentOf(stable).replicas);
  const until = clock.now() + patience;
  while (!cancelled.aborted && clock.now() < until) {
    const found = await cluster.read(ref, deadline());
    if (found.kind === 'ok' && isRolledOut(deploymentOf(found.value))) return null;
    await clock.sleepUntil(clock.now() + 1_000, cancelled).catch(() => undefined);
  }
  return finding(
    'image-stable-not-pinned',
    refText(ref),
    `${refText(ref)} was pinned to the digest it runs, but its rolling update did not finish within ${formatDuration(patience)}. The new build was not released.`,
    `Check \`kubectl -n ${ref.namespace} rollout status deployment/${ref.name}\`, then re-run the job.`,
  );
};

/** Pins stable once pre-flight has accepted the release, so that a rejected one restarts nothing. null: go on. */
export const pinStable = async ({ input, pins }: Resolved): Promise<Released | null> => {
  if (pins.length === 0) return null;
  const { store, cluster, clock, cancelled: signal } = input;
  const ref = stableRef(input);
  const checked = await preflight({ ...input, namespace: ref.namespace, now: clock.now(), signal });
  if (checked.kind === 'rejected' || signal.aborted) return ended(input, 'findings' in checked ? checked.findings : []);
  const stable = checked.kind === 'ready' ? objectIn(checked.seen, ref) : null;
  // An earlier rollout that this run finished may have pinned it since.
  const now = stable === null ? [] : deploymentOf(stable).containers;
  const due = pins.filter(({ containers }) =>
    containers.every((one) => now.some(({ name, image }) => name === one.name && image === one.image)),
  );
  if (stable === null || due.length === 0) return null;
  const acquired = await store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (acquired.kind === 'held') return released(lockHeld(acquired, subjectOf(input)));
  if (acquired.kind === 'failed') return ended(input, [problemFinding(acquired.problem, 'the Lease', cluster.server)]);
  if (acquired.rollout !== null) {
    await releaseLock(input, 'keep');
    return released(
      rejection('lock-held', 'Another rollout started in the meantime. Re-run the job', subjectOf(input)),
    );
  }
  const failure = await withLease(input, () => writePins(input, due, stable));
  return failure === null ? null : ended(input, [failure]);
};
