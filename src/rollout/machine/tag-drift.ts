// A tag may be pushed again during a rollout. The digests that the analysis began with are pinned, and every later pod of
// either side is compared with them.
import { isSameId, isSameKindOfId } from '../../kube/objects/image-id.ts';
import type { ArmStatus, Digests, Observation } from '../model/observation.ts';
import type { Rollout } from '../model/rollout.ts';

/** Where an image ran; empty when that is not known. */
const platformsOf = ({ platforms = [] }: Digests, id: string): readonly string[] =>
  platforms.filter((one) => one.id === id).map(({ platform }) => platform);

type Drift = 'platform' | 'kind';

/**
 * Why an id that the canary does not have says nothing; null: it is another image. A runtime may report the digest of the
 * platform's own image instead of the whole name's: then only ids from the same platform are alike. An unknown platform may
 * be any.
 */
const driftOf = (stable: Digests, canary: Digests, id: string): Drift | null => {
  const alike = canary.imageIds.filter((one) => isSameKindOfId(one, id));
  if (alike.length === 0) return 'kind';
  const platforms = platformsOf(stable, id);
  const ofCanary = alike.map((one) => platformsOf(canary, one));
  const isComparable =
    platforms.length === 0 ||
    ofCanary.some((known) => known.length === 0 || known.some((one) => platforms.includes(one)));
  return isComparable ? null : 'platform';
};

interface Stranger {
  readonly id: string;
  readonly doubt: Drift | null;
}

/** The pinned digests, with what the nodes tell of them by now: their other digests, and their platforms. */
const known = (pinned: Digests, { stable, canary }: Observation): Digests => {
  const isPinned = (id: string): boolean => pinned.imageIds.some((one) => isSameId(one, id));
  const aliases = [...(stable?.aliases ?? []), ...(canary?.aliases ?? [])].filter((ids) => ids.some(isPinned)).flat();
  return {
    imageIds: [...new Set([...pinned.imageIds, ...aliases])],
    platforms: [...(pinned.platforms ?? []), ...(canary?.platforms ?? [])],
  };
};

/** Images of a side that were not analysed: digests decide, whatever names the nodes have for them. */
const strangers = (arm: ArmStatus | null, observed: Observation, pinned: Digests | undefined): readonly Stranger[] => {
  const analysed = pinned === undefined ? observed.canary : known(pinned, observed);
  if (arm === null || analysed === null || analysed.imageIds.length === 0) return [];
  return arm.imageIds
    .filter((id) => !analysed.imageIds.some((one) => isSameId(one, id)))
    .map((id) => ({ id, doubt: driftOf(arm, analysed, id) }));
};

const firstMoved = (all: readonly Stranger[]): string | null => all.find(({ doubt }) => doubt === null)?.id ?? null;

/** An image that stable runs and that was not analysed, as a node names it; null when they agree or the nodes do not tell. */
export const movedImage = (observed: Observation, pinned?: Digests): string | null =>
  firstMoved(strangers(observed.stable, observed, pinned));

/** The same for a canary pod that started after the first ones. */
export const movedCanary = ({ analysed }: Pick<Rollout, 'analysed'>, observed: Observation): string | null =>
  analysed === undefined ? null : firstMoved(strangers(observed.canary, observed, analysed));

const digestsOf = ({ imageIds, platforms }: Digests): Digests => ({ imageIds, ...(platforms && { platforms }) });

/** A state that 8f64e29 saved has no pin, but its last poll has the canary's digests. */
export const savedDigests = ({ analysed, observation, phase }: Rollout): Pick<Rollout, 'analysed'> => {
  const canary = phase === 'preparing' || (observation?.canary?.ready ?? 0) === 0 ? null : observation?.canary;
  const pinned = analysed ?? (canary == null || canary.imageIds.length === 0 ? undefined : digestsOf(canary));
  return pinned === undefined ? {} : { analysed: pinned };
};

/**
 * Pins the digests of the first ready canary pods. Later it adds those that are the same build, or cannot be compared, so
 * that the nodes need not be read again.
 */
export const withAnalysed = (rollout: Rollout, observed: Observation): Rollout => {
  const { analysed, phase, stage, committedAt } = rollout;
  const { canary, health, progress } = observed;
  // The user's own canary Deployment has pods of its old version until this stage is done.
  const isNew = phase !== 'preparing' || (stage.name === 'canary' && progress?.kind === 'done');
  const isReady = health?.canary.some((pod) => pod.isReady) === true;
  if (canary === null || canary.imageIds.length === 0 || !isNew || !isReady || committedAt !== null) return rollout;
  if (analysed === undefined) return { ...rollout, analysed: digestsOf(canary) };
  const isKnown = canary.imageIds.every((id) => analysed.imageIds.includes(id));
  if (isKnown || movedCanary(rollout, observed) !== null) return rollout;
  const imageIds = [...new Set([...analysed.imageIds, ...canary.imageIds])];
  return { ...rollout, analysed: digestsOf({ imageIds, platforms: canary.platforms ?? analysed.platforms }) };
};

const words = ({ stable }: Observation, id: string): string => {
  const platforms = stable === null ? [] : platformsOf(stable, id);
  return platforms.length === 0 ? id : `${id} (${platforms.join(', ')})`;
};

/** The first three: a report has to stay short. */
const some = (texts: readonly string[]): string =>
  [...texts.slice(0, 3), ...(texts.length > 3 ? [`${texts.length - 3} more`] : [])].join(', ');

const WHY: Readonly<Record<Drift, string>> = {
  platform: 'the canary did not run on this platform',
  kind: "the canary's nodes report a different kind of digest",
};

/** Images of stable that could not be compared, as a warning for each reason that is reported once. */
export const withUncompared = (rollout: Rollout): Rollout => {
  const { stage, observation, warnings } = rollout;
  if (stage.name !== 'stable-ready' || observation === null) return rollout;
  const all = strangers(observation.stable, observation, rollout.analysed);
  const told = (['platform', 'kind'] as const).flatMap((why) => {
    const others = all.filter(({ doubt }) => doubt === why);
    return others.length === 0
      ? []
      : [
          `Image digests were not compared because ${WHY[why]}: ${some(others.map(({ id }) => words(observation, id)))}`,
        ];
  });
  const news = told.filter((text) => !warnings.includes(text));
  return news.length === 0 ? rollout : { ...rollout, warnings: [...warnings, ...news] };
};
