// Finds the values with which a chart sets the app's image tag, by rendering it with each likely one.
import { stripImageTagAndDigest } from '../../../base/kube/image-name.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { listWorkloadImages } from '../../../base/kube/workloads.ts';
import { findSameObject, getImageTag, isBuiltTogether } from './app-images.ts';
import type { HelmValue } from './helm-values.ts';

export interface ImageKey {
  readonly key: string;
  /** The text before the tag. It is empty unless the value is a whole image reference. */
  readonly tagPrefix: string;
}

/** Renders the chart with the installed values and these `--set-string` assignments. Returns null if Helm fails. */
export type RenderChart = (assignments: readonly string[]) => Promise<readonly KubeObject[] | null>;

export interface ImageKeys {
  readonly keys: readonly ImageKey[];
  readonly imageRepositories: readonly string[];
  readonly acceptsDigest: boolean;
}

/** It has the form of a commit's SHA, so that a chart which rejects one is noticed now. */
const TRIAL_TAG = 'c0ffee'.padEnd(40, 'a1');
const MAX_TRIALS = 30;

export const formatImageAssignments = (keys: readonly ImageKey[], tag: string): readonly string[] =>
  keys.map(({ key, tagPrefix }) => `${key}=${tagPrefix}${tag}`);

/** Values that hold the running tag come first. `helm show values` omits the defaults of subcharts. */
export const listLikelyImageKeys = (
  values: readonly HelmValue[],
  subcharts: readonly string[],
  image: string,
): readonly ImageKey[] => {
  const prefixes = new Map<string, string>();
  for (const { key, value } of values) {
    const text = String(value);
    if (text === getImageTag(image)) prefixes.set(key, '');
    else if (/^[\w./:-]+:[\w.-]+$/.test(text) && isBuiltTogether(image, text))
      prefixes.set(key, `${stripImageTagAndDigest(text)}:`);
  }
  prefixes.set('image.tag', '');
  for (const { key } of values) {
    if (/(?:tag|\.repository)$/i.test(key)) prefixes.set(key.replace(/repository$/, 'tag'), '');
  }
  for (const name of subcharts) prefixes.set(`${name}.image.tag`, '');
  return [...prefixes].map(([key, tagPrefix]) => ({ key, tagPrefix })).filter(({ key }) => /^\w[\w.-]*$/.test(key));
};

/** A key is accepted if it changes images that are built together with `appImage`, and no others. */
export const findImageKeys = async (
  render: RenderChart,
  installed: readonly KubeObject[],
  candidates: readonly ImageKey[],
  appImage: string,
): Promise<ImageKeys> => {
  const appContainers = installed.flatMap((object) =>
    listWorkloadImages(object)
      .filter(({ image }) => isBuiltTogether(appImage, image))
      .map(({ container }) => ({ object, container })),
  );
  let found: ImageKeys = { keys: [], imageRepositories: [], acceptsDigest: false };
  let taggedCount = 0;
  for (const candidate of candidates.slice(0, MAX_TRIALS)) {
    if (taggedCount === appContainers.length) break;
    const keys = [...found.keys, candidate];
    const objects = (await render(formatImageAssignments(keys, TRIAL_TAG))) ?? [];
    const tagged = objects.flatMap(listWorkloadImages).filter(({ image }) => image.includes(TRIAL_TAG));
    if (!tagged.every(({ image }) => isBuiltTogether(appImage, image.replace(TRIAL_TAG, getImageTag(appImage)))))
      continue;
    // With a digest after the tag, the old image would keep running.
    const count = appContainers.filter(({ object, container }) =>
      listWorkloadImages(findSameObject(objects, object)).some(
        (entry) => entry.container === container && entry.image.endsWith(`:${TRIAL_TAG}`),
      ),
    ).length;
    if (count <= taggedCount) continue;
    taggedCount = count;
    found = {
      keys,
      imageRepositories: [...new Set(tagged.map(({ image }) => stripImageTagAndDigest(image)))],
      acceptsDigest: JSON.stringify(objects).split(TRIAL_TAG).length - 1 === tagged.length,
    };
  }
  return found;
};
