// Reads stable back at the end of a release without a canary.

import { createApiTimeout, retryUntilOk } from '../../base/calls/retry.ts';
import { stripImageTagAndDigest, withoutImageDigest } from '../../base/kube/image-name.ts';
import { formatObjectRef, toCacheKey } from '../../base/kube/refs.ts';
import { listWorkloadImages } from '../../base/kube/workloads.ts';
import type { Reason } from '../../base/model/reason.ts';
import { ok, problem } from '../../base/util/units.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import type { NamedDeployment, WholeReleasePlan } from '../whole-release/plan.ts';

const RETRIES = { tries: 10, pauseMs: 2_000 } as const;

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
  const read = await retryUntilOk(clock, RETRIES, async () => {
    const response = await cluster.read(ref, createApiTimeout());
    if (response.kind === 'missing') return ok(null);
    return response.kind === 'ok' ? ok(response.value) : problem(response.message);
  });
  if (!read.ok)
    return { code: 'cluster-unreachable', text: `Could not read ${name} back: ${read.problem}`, metric: null };
  if (read.value === null) return { code: 'stable-not-updated', text: `${name} does not exist`, metric: null };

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
