// Releases a moving tag that stable already uses, such as `latest`, by its digest. Stable is first pinned to the digest
// that it runs. Otherwise a restarted stable pod would pull the build that is still being analysed.

import { createApiTimeout } from '../../base/calls/retry.ts';
import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { isReadyConditionTrue } from '../../base/kube/conditions.ts';
import {
  type ContainerEntry,
  isDeploymentRolledOut,
  listPodSpecContainers,
  parseDeployment,
  resolveUpdateLimits,
} from '../../base/kube/deployment.ts';
import { giveFieldsToOwners, isDeployToolEntry } from '../../base/kube/field-owners.ts';
import { findRegistryDigest } from '../../base/kube/image-id.ts';
import { hasMovingTag, isSameImage } from '../../base/kube/image-name.ts';
import { JsonPatch } from '../../base/kube/json-patch.ts';
import { listRequestedImages } from '../../base/kube/manifest.ts';
import { isDeploymentMostlyReady } from '../../base/kube/mostly-ready.ts';
import { DEPLOYMENT, type KubeObject, POD } from '../../base/kube/objects.ts';
import { getPodSpec, listContainerStatuses } from '../../base/kube/pods.ts';
import { createListRef, createObjectRef, formatObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { toLabelSelectorQuery } from '../../base/kube/selecting.ts';
import { type JobResult, type ReleaseSubject, toJobResult } from '../../base/model/outcome.ts';
import { rejectWithFindings, toRejectedOutcome } from '../../base/model/rejection.ts';
import type { Spec } from '../../base/model/spec.ts';
import { withWarnings } from '../../base/model/update-rollout.ts';
import { formatDuration } from '../../base/util/format.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { releaseLock, runWhileHoldingLease, updateManagedFields } from '../../core/rollout/run.ts';
import {
  buildSetImageOperations,
  findMutableTagsToResolve,
  isContainerPinnedToDigest,
  type MovingTag,
  withTagPinnedToDigest,
} from '../../core/workloads/new-version.ts';
import { runPreflight } from '../../preflight/preflight.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { type DigestPullContext, resolveDigestByPulling } from '../../preflight/target/pull-digest.ts';
import { buildLockHeldRejection } from './recovery.ts';
import { type ReleaseInput, toPreflightInput } from './release-input.ts';

/** Stable's containers that use a tag without a digest, and the digest that they currently run. */
interface StablePin {
  readonly containers: readonly ContainerEntry[];
  readonly digest: string;
}

type TagInput = Pick<ReleaseInput, 'spec' | 'cluster' | 'clock' | 'cancelSignal' | 'log' | 'rolloutId'>;

export interface ResolvedTags {
  /** The spec, with digests in place of the moving tags. */
  readonly spec: Spec;
  /** Notices about the tags that `command: plan` could not resolve. */
  readonly planNotes: readonly Finding[];
  readonly stablePins: readonly StablePin[];
  /** The tags that still point to the build that stable runs. They are left unchanged in the spec. */
  readonly unchangedTags: readonly string[];
}

/** `command: plan` creates no pod, so it cannot resolve a tag, and shows this placeholder digest. */
const UNKNOWN_DIGEST = `sha256:${'0'.repeat(64)}`;
const USE_DIGEST_ADVICE =
  'Pass the digest in `image` (`NAME@sha256:…`), or give each build a unique tag such as the commit SHA.';

const buildStableDeploymentRef = ({ spec, cluster }: TagInput): ObjectRef =>
  createObjectRef(DEPLOYMENT, spec.namespace ?? cluster.defaultNamespace, spec.deployment);

const buildReleaseSubject = (input: TagInput): ReleaseSubject => ({
  namespace: buildStableDeploymentRef(input).namespace,
  deployment: input.spec.deployment,
  images: listRequestedImages(input.spec),
});

const logTagResolution = ({ log, clock }: TagInput, text: string): void =>
  log({ at: clock.now(), group: 'Resolve the image tag', level: 'info', text });

/**
 * Builds the rejection of a release. A cancelled run is reported as cancelled, without its findings. They would be
 * misleading, because cancelling makes pending API calls fail.
 */
const buildRejectedResult = (input: TagInput, findings: readonly Finding[]): JobResult => {
  const subject = buildReleaseSubject(input);
  if (!input.cancelSignal.aborted) return toJobResult(rejectWithFindings(findings, subject));
  const text = 'The run was cancelled before the canary was created';
  return toJobResult(toRejectedOutcome('cancelled', text, subject));
};

/** Lists the image IDs that stable's ready pods run for this tag, oldest pod first. */
const listRunningImageIds = (pods: readonly KubeObject[], { image }: MovingTag): readonly string[] =>
  pods
    .filter((pod) => isReadyConditionTrue(pod) && pod.metadata.deletionTimestamp === undefined)
    .toSorted((a, b) => (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''))
    .flatMap((pod) => {
      const tagContainers = listPodSpecContainers({ ...getPodSpec(pod) }).filter((container) =>
        isSameImage(container.image, image),
      );
      return listContainerStatuses(pod).filter((status) => tagContainers.some(({ name }) => name === status.name));
    })
    .map(({ imageID }) => imageID ?? '');

/**
 * Plans pinning stable's image to the digest that it runs now. Returns null if stable is already pinned, or runs the
 * build that the tag points to.
 */
const planStableDigestPin = async (
  spec: Spec,
  pullContext: DigestPullContext,
  tag: MovingTag,
  runningImageIds: readonly string[],
  digest: string,
): Promise<Result<StablePin | null, Finding>> => {
  const containers = tag.containers.filter((container) => !isContainerPinnedToDigest(container));
  const oldDigest = runningImageIds.map(findRegistryDigest).find((runningDigest) => runningDigest !== digest);
  const [firstContainer] = containers;
  if (oldDigest === undefined || firstContainer === undefined) return ok(null);
  const { stable, namespace } = pullContext;
  const refuse = (why: string, advice: string) =>
    problem(
      createFinding('image-stable-not-pinned', {
        where: 'image',
        message: `Stable uses ${tag.image} without a digest, so its new pods would run the new build without analysis. It cannot be pinned: ${why}.`,
        advice: `${advice} Or deploy the new build once without a canary: \`kubectl -n ${namespace} set image deployment/${spec.deployment} CONTAINER=NAME@sha256:…\`.`,
      }),
    );
  if (oldDigest === null)
    return refuse(
      'its nodes do not report a registry digest',
      'Set the digest of the running build in the Deployment.',
    );
  const { until } = spec.policy;
  if (until !== null && until.kind !== 'weight')
    return refuse(
      `with \`until: ${until.kind}\` the action never writes stable`,
      'Commit the digest that stable runs.',
    );
  // Pinning causes a rolling update, so the update strategy must not stop all pods at once.
  if (resolveUpdateLimits(stable).unavailable >= stable.replicas)
    return refuse('its update strategy would stop all pods at once', 'Set maxUnavailable: 0 and maxSurge: 1.');
  // Checks that the old digest can still be pulled, because registries delete untagged images. A failed pull would
  // stall stable's rolling update.
  const pullResult = await resolveDigestByPulling(pullContext, firstContainer, `${firstContainer.image}@${oldDigest}`);
  if (!pullResult.ok) return refuse(pullResult.problem, 'Keep untagged images in the registry.');
  return ok({ containers, digest: oldDigest });
};

const buildUnresolvedTagFinding = ({ image, containers }: MovingTag): Finding =>
  createFinding('image-mutable-tag', {
    where: 'image',
    message: `A plan does not resolve ${image}, and shows a digest of zeros. The \`run\` command releases the digest that the tag points to then.${containers.every(isContainerPinnedToDigest) ? '' : ' It first pins stable to its running digest, with a rolling update.'}`,
  });

const resolveMovingTag = async (
  input: TagInput,
  resolvedSoFar: ResolvedTags,
  pullContext: DigestPullContext,
  tag: MovingTag,
  pods: readonly KubeObject[],
): Promise<Result<ResolvedTags, Finding>> => {
  const { spec, planNotes } = resolvedSoFar;
  const withDigest = (digest: string): Spec => ({
    ...spec,
    ...withTagPinnedToDigest(pullContext.stable, spec, tag, digest),
  });
  const runningImageIds = listRunningImageIds(pods, tag);
  const [firstContainer] = tag.containers;
  const isUnpinned = !tag.containers.some(isContainerPinnedToDigest);
  // Without a ready stable pod, there is no running digest to compare with. The pre-flight checks report that, unless
  // Flagger scaled the Deployment to zero.
  if (firstContainer === undefined || (isUnpinned && runningImageIds.length === 0)) return ok(resolvedSoFar);
  if (spec.command === 'plan')
    return ok({
      ...resolvedSoFar,
      spec: withDigest(UNKNOWN_DIGEST),
      planNotes: [...planNotes, buildUnresolvedTagFinding(tag)],
    });
  const digest = await resolveDigestByPulling(pullContext, firstContainer, tag.image);
  if (!digest.ok) {
    const message = `Could not resolve ${tag.image} to a digest: ${digest.problem}. Stable uses the same tag, so nothing was released.`;
    return problem(createFinding('image-tag-unresolved', { where: 'image', message, advice: USE_DIGEST_ADVICE }));
  }
  logTagResolution(input, `${tag.image} points to ${digest.value}`);
  const pin = await planStableDigestPin(spec, pullContext, tag, runningImageIds, digest.value);
  // The pin keeps the new build from stable until it is analysed, which a hotfix is not.
  if (!pin.ok) return spec.skipsAnalysis ? ok({ ...resolvedSoFar, spec: withDigest(digest.value) }) : pin;
  if (pin.value === null && isUnpinned)
    return ok({ ...resolvedSoFar, unchangedTags: [...resolvedSoFar.unchangedTags, tag.image] });
  const stablePins = pin.value === null ? resolvedSoFar.stablePins : [...resolvedSoFar.stablePins, pin.value];
  return ok({ ...resolvedSoFar, spec: withDigest(digest.value), stablePins });
};

/**
 * Resolves moving tags to digests. This must run before an open rollout is compared with this release, because only the
 * digest shows whether they are the same.
 */
export const resolveMovingTags = async (input: TagInput): Promise<Result<ResolvedTags, JobResult>> => {
  const { spec, cluster, clock, cancelSignal, rolloutId } = input;
  let resolved: ResolvedTags = { spec, planNotes: [], stablePins: [], unchangedTags: [] };
  const isDeployment = spec.workloadAdapter === undefined;
  if (spec.command === 'rollback' || !isDeployment || !listRequestedImages(spec).some(hasMovingTag))
    return ok(resolved);
  const ref = buildStableDeploymentRef(input);
  const stableResult = await cluster.read(ref, cancelSignal);
  // The pre-flight checks report a missing or forbidden Deployment, with a list of existing names or the required Role.
  if (stableResult.kind === 'missing' || stableResult.kind === 'forbidden') return ok(resolved);
  if (stableResult.kind !== 'ok')
    return problem(buildRejectedResult(input, [toApiErrorFinding(stableResult, formatObjectRef(ref), cluster.server)]));
  const stable = parseDeployment(stableResult.value);
  const tags = findMutableTagsToResolve(stable, spec);
  if (tags.length === 0) return ok(resolved);
  const { namespace } = ref;
  const pods = await cluster.list(createListRef(POD, namespace, toLabelSelectorQuery(stable.selector)), cancelSignal);
  if (pods.kind === 'forbidden') return ok(resolved);
  if (pods.kind !== 'ok')
    return problem(buildRejectedResult(input, [toApiErrorFinding(pods, `pods in ${namespace}`, cluster.server)]));
  const pullContext = { cluster, clock, cancelSignal, namespace, rolloutId, stable, timeoutMs: spec.readyTimeoutMs };
  for (const tag of tags) {
    const tagResult = await resolveMovingTag(input, resolved, pullContext, tag, pods.value);
    if (!tagResult.ok) return problem(buildRejectedResult(input, [tagResult.problem]));
    resolved = tagResult.value;
  }
  return ok(resolved);
};

/**
 * Removes the warning that a tag such as `latest` may hold an unreleased build. The warning stays unless every such tag
 * was resolved and still points to the build that stable runs.
 */
export const withoutMovingTagWarning = ({ spec, unchangedTags }: ResolvedTags, result: JobResult): JobResult => {
  const { outcome } = result;
  const movingImages = listRequestedImages(spec).filter(hasMovingTag);
  if (
    outcome.kind !== 'unchanged' ||
    unchangedTags.length === 0 ||
    !movingImages.every((image) => unchangedTags.includes(image))
  )
    return result;
  const findings = outcome.findings.filter(({ rule }) => rule !== 'image-mutable-tag');
  return { ...result, outcome: { ...outcome, findings } };
};

/**
 * Pins stable's images to the digests that they run, and waits for the rolling update. A single patch is used, and it
 * does not change the build, so a run that is killed afterwards does no harm.
 */
const pinStableImagesAndWaitForUpdate = async (
  input: TagInput,
  pins: readonly StablePin[],
  stable: KubeObject,
): Promise<Finding | null> => {
  const { cluster, clock, cancelSignal, spec } = input;
  const ref = buildStableDeploymentRef(input);
  logTagResolution(
    input,
    `Pinning stable to the digest it runs (${pins.map(({ digest }) => digest).join(', ')}), with a rolling update`,
  );
  const changes = pins.flatMap(({ containers, digest }) =>
    containers.flatMap((container) => buildSetImageOperations(container, `${container.image}@${digest}`)),
  );
  const patch = JsonPatch.request(ref, [JsonPatch.test('/metadata/uid', stable.metadata.uid ?? ''), ...changes]);
  const patchResult = await cluster.send(patch, { dryRun: false, signal: createApiTimeout() });
  if (patchResult.kind !== 'ok') return toApiErrorFinding(patchResult, formatObjectRef(ref), cluster.server);
  const owners = (stable.metadata.managedFields ?? []).filter(isDeployToolEntry);
  // If this fails, the end of the rollout still removes the action's field manager.
  await updateManagedFields(cluster, ref, (live) => giveFieldsToOwners(live, owners), createApiTimeout());
  const timeoutMs = spec.readyTimeoutMs * Math.max(1, parseDeployment(stable).replicas);
  const startedAt = clock.now();
  while (!cancelSignal.aborted && clock.now() - startedAt < timeoutMs) {
    const isFinished = clock.now() - startedAt < spec.readyTimeoutMs ? isDeploymentRolledOut : isDeploymentMostlyReady;
    const stableResult = await cluster.read(ref, createApiTimeout());
    if (stableResult.kind === 'ok' && isFinished(parseDeployment(stableResult.value))) return null;
    await clock.sleepUntil(clock.now() + 1_000, cancelSignal).catch(() => undefined);
  }
  return createFinding('image-stable-not-pinned', {
    where: formatObjectRef(ref),
    message: `${formatObjectRef(ref)} was pinned to the digest it runs, but its rolling update did not finish within ${formatDuration(timeoutMs)}. The new build was not released.`,
    advice: `Check \`kubectl -n ${ref.namespace} rollout status deployment/${ref.name}\`, then run again.`,
  });
};

/**
 * Pins stable only after the pre-flight checks have passed, so that a rejected release restarts no pods. Returns null
 * if the release can continue.
 */
export const pinStableToRunningDigest = async (
  input: ReleaseInput,
  pins: readonly StablePin[],
): Promise<JobResult | null> => {
  if (pins.length === 0) return null;
  const { store, cluster, cancelSignal } = input;
  const ref = buildStableDeploymentRef(input);
  const preflightResult = await runPreflight(toPreflightInput(input, ref.namespace));
  if (preflightResult.kind === 'rejected')
    return input.spec.skipsAnalysis ? null : buildRejectedResult(input, preflightResult.findings);
  if (cancelSignal.aborted) return buildRejectedResult(input, []);

  const stable = preflightResult.kind === 'ready' ? preflightResult.cache.get(ref) : null;
  // Stable may have been pinned in the meantime, by an earlier rollout that this run finished.
  const liveContainers = stable === null ? [] : parseDeployment(stable).containers;
  const pendingPins = pins.filter(({ containers }) =>
    containers.every((container) =>
      liveContainers.some(({ name, image }) => name === container.name && image === container.image),
    ),
  );
  if (stable === null || pendingPins.length === 0) return null;

  const lockResult = await store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (lockResult.kind === 'held') return toJobResult(buildLockHeldRejection(lockResult, buildReleaseSubject(input)));
  if (lockResult.kind === 'failed')
    return buildRejectedResult(input, [toApiErrorFinding(lockResult.problem, 'the Lease', cluster.server)]);
  if (lockResult.rollout !== null) {
    await releaseLock(input, 'keep');
    return toJobResult(
      toRejectedOutcome('lock-held', 'Another rollout started in the meantime. Run again', buildReleaseSubject(input)),
    );
  }
  const failure = await runWhileHoldingLease(input, () => pinStableImagesAndWaitForUpdate(input, pendingPins, stable));
  return failure === null ? null : buildRejectedResult(input, [failure]);
};

/** Adds a warning to a rollback that the pin stays, because stable then differs from the user's files. */
export const withPinnedStableWarning = ({ spec, stablePins }: ResolvedTags, result: JobResult): JobResult => {
  const { outcome } = result;
  if (stablePins.length === 0 || outcome.kind !== 'finished' || outcome.rollout.phase !== 'rolled-back') return result;
  const warning = `Deployment ${spec.deployment} stays pinned to the digest that it ran, because its tag now points to another build`;
  const rollout = withWarnings(outcome.rollout, warning);
  return { ...result, outcome: { ...outcome, rollout } };
};
