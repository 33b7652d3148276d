import { isDeepStrictEqual } from 'node:util';
import { auditOf, writesOf } from '../../harness/audit.ts';
import { kindName } from '../../harness/kinds.ts';
import { claimNothingLeft, claimUntouched } from '../../harness/remains.ts';
import type { Context } from '../../harness/shop.ts';
import { percent } from '../../harness/traffic.ts';
import type { Journal, Version } from './journal.ts';
import { shareIn } from './journal.ts';
import { kindsOf, type Opened } from './open.ts';

const WEIGHT_TOLERANCE = 0.0006;
const matchesAnyWeight = (share: number, weights: readonly number[]): boolean =>
  weights.some((weight) => Math.abs(weight - share) < WEIGHT_TOLERANCE);

const formatSplitSnapshot = ({ splits }: Version): string =>
  splits.map(({ place, stable, canary, others }) => `${place} ${stable}/${canary} others ${others}`).join(', ');

/** Formats the share that other backends get in each split. */
const formatOtherBackendShares = ({ splits }: Version): readonly string[] =>
  splits.map(({ place, stable, canary, others }) => `${place} ${(others / (stable + canary + others)).toFixed(4)}`);

/** True if the weights were held in this order, whatever was held between them. */
const containsWeightsInOrder = (shares: readonly number[], weights: readonly number[]): boolean => {
  let next = 0;
  for (const share of shares) if (matchesAnyWeight(share, weights.slice(next, next + 1))) next += 1;
  return next === weights.length;
};

const describeWrongSnapshots = (wrongSnapshots: readonly Version[], successText: string): unknown =>
  wrongSnapshots.length === 0 ? successText : wrongSnapshots.map(formatSplitSnapshot);

/**
 * Asserts that each weight was written in one patch, so that the objects never show an unrequested weight. `weights`
 * are from 0 to 1, in order. Also allowed are 0 at both ends, and a promotion's 100% and then 80% as traffic returns to
 * stable.
 */
export const claimJournal = ({ claims }: Context, journal: Journal, weights: readonly number[]): void => {
  const snapshots = journal.versions();
  const allZeroSnapshots = snapshots.filter(({ splits }) => splits.some(({ stable, canary }) => stable + canary <= 0));
  claims.claim(
    'there is never a version with all weights at 0',
    allZeroSnapshots.length === 0,
    describeWrongSnapshots(allZeroSnapshots, `${snapshots.length} versions`),
  );
  const allowed = [0, ...weights, 1, 0.8];
  const unexpectedSnapshots = snapshots.filter(({ splits }) => !matchesAnyWeight(shareIn(splits), allowed));
  const shares = snapshots.map(({ splits }) => shareIn(splits));
  const sharesText = shares.map(percent).join(', ');
  claims.claim(
    'each weight is there after one patch',
    unexpectedSnapshots.length === 0,
    describeWrongSnapshots(unexpectedSnapshots, sharesText),
  );
  claims.claim(
    `the weights are ${weights.map(percent).join(', ')}`,
    containsWeightsInOrder(shares, weights),
    sharesText,
  );
  const start = snapshots[0];
  const changedSnapshots = snapshots.filter(
    (snapshot) => !isDeepStrictEqual(formatOtherBackendShares(snapshot), start && formatOtherBackendShares(start)),
  );
  claims.claim(
    'what others get stays what it was',
    changedSnapshots.length === 0,
    describeWrongSnapshots(changedSnapshots, start ? formatSplitSnapshot(start) : 'nothing seen'),
  );
};

/** Checks in the audit log that the action's writes request strict validation, and are accepted. */
export const claimStrict = ({ claims, stack }: Context, { shop }: Opened): void => {
  const writes = writesOf(auditOf(stack.auditLog, shop.user)).filter(({ verb }) => verb !== 'delete');
  const nonStrictWrites = writes
    .filter(({ uri }) => !uri.includes('fieldValidation=Strict'))
    .map(({ verb, uri }) => `${verb} ${uri}`);
  claims.claim(
    'every write asks for strict validation',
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
export const claimBack = async (context: Context, opened: Opened, isPromoted: boolean): Promise<void> => {
  const { one: routerCase, shop, before } = opened;
  for (const object of routerCase.objects(shop.namespace)) {
    if (isPromoted && object.kind === 'Deployment' && object.metadata.name === 'checkout') continue;
    await claimUntouched(context, shop, before, `${kindName(object)}/${object.metadata.name}`);
  }
  await claimNothingLeft(context, shop, before, shop.namespace, kindsOf(routerCase, shop.namespace));
};
