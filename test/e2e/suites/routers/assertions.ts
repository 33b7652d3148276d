import { isDeepStrictEqual } from 'node:util';
import { readAuditEvents, selectWriteEvents } from '../../harness/audit.ts';
import { getQualifiedKindName } from '../../harness/kinds.ts';
import { expectNoLeftoverObjects, expectObjectUnchanged } from '../../harness/leftovers.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import { formatSharePercent } from '../../harness/traffic.ts';
import type { SplitJournal, SplitSnapshot } from './journal.ts';
import { computeCommonCanaryShare } from './journal.ts';
import { getRouterCaseKinds, type OpenedRouterCase } from './open.ts';

const WEIGHT_TOLERANCE = 0.0006;
const matchesAnyWeight = (share: number, weights: readonly number[]): boolean =>
  weights.some((weight) => Math.abs(weight - share) < WEIGHT_TOLERANCE);

const formatSplitSnapshot = ({ splits }: SplitSnapshot): string =>
  splits.map(({ place, stable, canary, others }) => `${place} ${stable}/${canary} others ${others}`).join(', ');

/** Formats the share that other backends get in each split. */
const formatOtherBackendShares = ({ splits }: SplitSnapshot): readonly string[] =>
  splits.map(({ place, stable, canary, others }) => `${place} ${(others / (stable + canary + others)).toFixed(4)}`);

/** True if the weights were held in this order, whatever was held between them. */
const containsWeightsInOrder = (shares: readonly number[], weights: readonly number[]): boolean => {
  let next = 0;
  for (const share of shares) if (matchesAnyWeight(share, weights.slice(next, next + 1))) next += 1;
  return next === weights.length;
};

const describeWrongSnapshots = (wrongSnapshots: readonly SplitSnapshot[], successText: string): unknown =>
  wrongSnapshots.length === 0 ? successText : wrongSnapshots.map(formatSplitSnapshot);

/**
 * Asserts that each weight was written in one patch, so that the objects never show an unrequested weight. `weights`
 * are from 0 to 1, in order. Also allowed are 0 at both ends, and a promotion's 100% and then 80% as traffic returns to
 * stable. After those 80%, a stable whose new pods are slow gets the rest in further steps.
 */
export const expectAtomicWeightChanges = (
  { claims }: SuiteContext,
  journal: SplitJournal,
  weights: readonly number[],
  primingWeights: readonly number[] = [],
): void => {
  const snapshots = journal.versions();
  const allZeroSnapshots = snapshots.filter(({ splits }) => splits.some(({ stable, canary }) => stable + canary <= 0));
  claims.claim(
    'the route never has weight 0 for both stable and the canary',
    allZeroSnapshots.length === 0,
    describeWrongSnapshots(allZeroSnapshots, `${snapshots.length} snapshots`),
  );
  const allowed = [0, ...weights, 1, 0.8, ...primingWeights];
  const shares = snapshots.map(({ splits }) => computeCommonCanaryShare(splits));
  const unexpectedSnapshots = snapshots.filter(({ splits }, index) => {
    const slowStartWeights = containsWeightsInOrder(shares.slice(0, index), [1, 0.8]) ? [0.6, 0.4, 0.2] : [];
    return !matchesAnyWeight(computeCommonCanaryShare(splits), [...allowed, ...slowStartWeights]);
  });
  const sharesText = shares.map(formatSharePercent).join(', ');
  claims.claim(
    'each weight change is atomic, so the route never has an unrequested weight',
    unexpectedSnapshots.length === 0,
    describeWrongSnapshots(unexpectedSnapshots, sharesText),
  );
  claims.claim(
    `the route has the weights ${weights.map(formatSharePercent).join(', ')}, in that order`,
    containsWeightsInOrder(shares, weights),
    sharesText,
  );
  const start = snapshots[0];
  const changedSnapshots = snapshots.filter(
    (snapshot) => !isDeepStrictEqual(formatOtherBackendShares(snapshot), start && formatOtherBackendShares(start)),
  );
  claims.claim(
    "the other backends' shares never change",
    changedSnapshots.length === 0,
    describeWrongSnapshots(changedSnapshots, start ? formatSplitSnapshot(start) : 'no snapshot'),
  );
};

/** Checks in the audit log that the action's writes request strict validation, and are accepted. */
export const expectStrictlyValidatedWrites = ({ claims, stack }: SuiteContext, { shop }: OpenedRouterCase): void => {
  const writes = selectWriteEvents(readAuditEvents(stack.auditLog, shop.user)).filter(({ verb }) => verb !== 'delete');
  const nonStrictWrites = writes
    .filter(({ uri }) => !uri.includes('fieldValidation=Strict'))
    .map(({ verb, uri }) => `${verb} ${uri}`);
  claims.claim(
    'every write uses fieldValidation=Strict',
    nonStrictWrites.length === 0 && writes.length > 0,
    nonStrictWrites.length === 0 ? `${writes.length} writes` : nonStrictWrites,
  );
  const rejectedWrites = writes.filter(({ status }) => status === 400 || status === 422 || status === 403);
  const texts = rejectedWrites.map(({ verb, uri, status }) => `${status} ${verb} ${uri}`);
  claims.claim(
    'the API server accepts every write',
    texts.length === 0,
    texts.length === 0 ? `${writes.length} writes` : texts,
  );
};

/**
 * Asserts that every object of the case is unchanged, apart from a promoted Deployment, and that nothing is left
 * behind.
 */
export const expectRouterObjectsRestored = async (
  context: SuiteContext,
  opened: OpenedRouterCase,
  isPromoted: boolean,
): Promise<void> => {
  const { routerCase, shop, before } = opened;
  for (const object of routerCase.objects(shop.namespace)) {
    if (isPromoted && object.kind === 'Deployment' && object.metadata.name === 'checkout') continue;
    await expectObjectUnchanged(context, shop, before, `${getQualifiedKindName(object)}/${object.metadata.name}`);
  }
  await expectNoLeftoverObjects(context, shop, before, shop.namespace, getRouterCaseKinds(routerCase, shop.namespace));
};
