// Reads stable back at the end of a release without a canary.

import { createApiTimeout, retry, sleepUncancelled } from '../../base/calls/retry.ts';
import { stripImageTagAndDigest, withoutImageDigest } from '../../base/kube/image-name.ts';
import { formatObjectRef, toCacheKey } from '../../base/kube/refs.ts';
import { listWorkloadImages } from '../../base/kube/workloads.ts';
import type { Reason } from '../../base/model/reason.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import type { NamedDeployment, WholeReleasePlan } from '../whole-release/plan.ts';

const MAX_READ_ATTEMPTS = 10;

const getImageTag = (image: string): string => withoutImageDigest(image).slice(stripImageTagAndDigest(image).length);

/** An admission policy may move an image to a mirror or pin its digest, so only another tag shows another version. */
const isOtherVersion = (planned: string, actual: string): boolean => {
  const [plannedTag, actualTag] = [getImageTag(planned), getImageTag(actual)];
  if (plannedTag !== '' && actualTag !== '') return plannedTag !== actualTag;
  return planned.includes('@') && planned.split('@')[1] !== actual.split('@')[1];
};

const verifyDeployment = async (
  { cluster, clock }: Pick<JobDependencies, 'cluster' | 'clock'>,
  { ref, live, plannedObject }: NamedDeployment,
): Promise<Reason | null> => {
  const name = formatObjectRef(ref);
  const read = await retry(() => cluster.read(ref, createApiTimeout()), {
    maxAttempts: MAX_READ_ATTEMPTS,
    shouldRetry: ({ kind }) => kind !== 'ok' && kind !== 'missing',
    beforeRetry: () => sleepUncancelled(clock, 2_000),
  });
  if (read.kind === 'missing') return { code: 'stable-not-updated', text: `${name} does not exist`, metric: null };
  if (read.kind !== 'ok')
    return { code: 'cluster-unreachable', text: `Could not read ${name} back: ${read.message}`, metric: null };
  const images = listWorkloadImages(read.value);
  for (const planned of listWorkloadImages(plannedObject?.afterRelease ?? live)) {
    const image = images.find(({ container }) => container === planned.container)?.image;
    if (image !== undefined && !isOtherVersion(planned.image, image)) continue;
    const text = `${name} was changed during the release. It runs ${image ?? 'no such container'} instead of ${planned.image}`;
    return { code: 'stable-not-updated', text, metric: null };
  }
  return null;
};

/** Returns why one of the Deployments does not run the released images, or null if all do. */
export const verifyNamedDeployments = async (
  dependencies: Pick<JobDependencies, 'cluster' | 'clock'>,
  { namedDeployments, plan }: Pick<WholeReleasePlan, 'namedDeployments' | 'plan'>,
): Promise<Reason | null> => {
  // A rollback deletes a service that the last release added.
  const deletedKeys = plan.changes.filter(({ action }) => action === 'delete').map(({ ref }) => toCacheKey(ref));
  const deployments = namedDeployments.filter(({ ref }) => !deletedKeys.includes(toCacheKey(ref)));
  const failures = await Promise.all(deployments.map((deployment) => verifyDeployment(dependencies, deployment)));
  return failures.find((failure) => failure !== null) ?? null;
};
