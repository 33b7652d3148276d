// Resolves the `followers` input, which names other workloads that get the new images after the promotion, to
// Kubernetes objects.

import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef, formatObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import {
  FOLLOWER_KINDS,
  listWorkloadImages,
  matchImagesByRepository,
  withWorkloadImages,
} from '../../../base/kube/workloads.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import { concatResultLists, type ReleaseSource, type ResultOrFindings } from '../source/manifests.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

const findWorkloadKindByAlias = (word: string): ResourceKind | undefined =>
  FOLLOWER_KINDS.find(({ kind, plural, short }) =>
    [kind.toLowerCase(), plural, short].includes(word.toLowerCase().replace(/\.(?:apps|batch)$/, '')),
  );

const findWorkloadsInFollowersInput = async (
  { wholeRelease, spec, namespace, signal }: PlanningContext,
  text: string,
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const { cluster } = wholeRelease;
  const entries = text.split(/[\s,]+/).filter((entry) => entry !== '');
  const isSelector =
    /[=(!]/.test(text) ||
    entries.every((entry) => !entry.includes('/') || /^[^/]+\.(?!apps\/|batch\/)[^/]+\//.test(entry));
  const reject = (text: Pick<Finding, 'message' | 'advice'>): ResultOrFindings<never> =>
    problem([createFinding('follower-invalid', { where: 'followers', ...text })]);
  const images = spec.images.map(({ image }) => image);
  const runsReleasedImage = (workload: KubeObject): boolean => matchImagesByRepository(workload, images).length > 0;
  const readNamedFollower = async (entry: string): Promise<ResultOrFindings<readonly KubeObject[]>> => {
    const [word = '', name = ''] = entry.split('/');
    const kind = findWorkloadKindByAlias(word);
    if (kind === undefined || name === '')
      return reject({
        message: `"${entry}" is not a Deployment, StatefulSet, DaemonSet or CronJob`,
        advice: 'Write `deployment/NAME`, or a label selector such as `app=shop`',
      });
    const ref = createObjectRef(kind, namespace, name);
    const result = await cluster.read(ref, signal);
    if (result.kind === 'missing')
      return reject({ message: `${formatObjectRef(ref)} does not exist`, advice: 'Check its name and `namespace`' });
    if (result.kind !== 'ok') return problem([toApiErrorFinding(result, formatObjectRef(ref), cluster.server)]);
    if (runsReleasedImage(result.value)) return ok([result.value]);
    const runningImages = listWorkloadImages(result.value)
      .map(({ image }) => image)
      .join(', ');
    return reject({
      message: `${formatObjectRef(ref)} runs ${runningImages}, and \`image\` has no image of that repository`,
      advice: 'Add its new image to `image`, or remove it from `followers`',
    });
  };
  const listFollowersBySelector = async (kind: ResourceKind): Promise<ResultOrFindings<readonly KubeObject[]>> => {
    const result = await cluster.list(createListRef(kind, namespace, text), signal);
    if (result.kind !== 'ok') return problem([toApiErrorFinding(result, kind.plural, cluster.server)]);
    return ok(result.value.filter(runsReleasedImage));
  };
  const results = await Promise.all(
    isSelector ? FOLLOWER_KINDS.map(listFollowersBySelector) : [...new Set(entries)].map(readNamedFollower),
  );
  const followers = concatResultLists(results);
  if (!followers.ok) return followers;
  if (followers.value.length === 0)
    return reject({
      message: `No workload with the labels "${text}" runs the repository of \`image\``,
      advice: 'Check the selector, or write `deployment/NAME`',
    });
  return ok(followers.value.filter(({ kind, metadata }) => kind !== 'Deployment' || metadata.name !== spec.deployment));
};

export const mergeImagesOnly: DesiredRelease['merge'] = (desired, live) =>
  withWorkloadImages(live, listWorkloadImages(desired));

export const buildImageUpdateForOtherWorkloads = async (
  planning: PlanningContext,
  source: ReleaseSource,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const text = planning.wholeRelease.spec?.followers ?? null;
  const followers = text === null ? ok([]) : await findWorkloadsInFollowersInput(planning, text);
  if (!followers.ok) return followers;
  const images = planning.spec.images.map(({ image }) => image);
  const objects = followers.value.map((workload) =>
    withWorkloadImages(workload, matchImagesByRepository(workload, images)),
  );
  return ok({ ...source, via: 'followers', objects, merge: mergeImagesOnly });
};
