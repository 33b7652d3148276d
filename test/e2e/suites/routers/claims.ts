import { isDeepStrictEqual } from 'node:util';
import { auditOf, writesOf } from '../../harness/audit.ts';
import { kindName } from '../../harness/kinds.ts';
import { claimNothingLeft, claimUntouched } from '../../harness/remains.ts';
import type { Context } from '../../harness/shop.ts';
import { percent } from '../../harness/traffic.ts';
import type { Journal, Version } from './journal.ts';
import { shareIn } from './journal.ts';
import { kindsOf, type Opened } from './open.ts';

const WITHIN = 0.0006;
const isOneOf = (share: number, weights: readonly number[]): boolean =>
  weights.some((weight) => Math.abs(weight - share) < WITHIN);

const textOf = ({ splits }: Version): string =>
  splits.map(({ place, stable, canary, others }) => `${place} ${stable}/${canary} others ${others}`).join(', ');

/** What others get of each place, as a share. */
const othersOf = ({ splits }: Version): readonly string[] =>
  splits.map(({ place, stable, canary, others }) => `${place} ${(others / (stable + canary + others)).toFixed(4)}`);

/** Whether the weights were held in this order, whatever was held between them. */
const inOrder = (shares: readonly number[], weights: readonly number[]): boolean => {
  let next = 0;
  for (const share of shares) if (isOneOf(share, weights.slice(next, next + 1))) next += 1;
  return next === weights.length;
};

const measured = (wrong: readonly Version[], fine: string): unknown => (wrong.length === 0 ? fine : wrong.map(textOf));

/**
 * Each weight was written in one patch: no version of the objects shows anything that was not asked for. `weights`: 0 to 1, in
 * order; 0 at both ends, and what a promotion passes through (all, then 80 % on the way back to stable), are nobody's wish.
 */
export const claimJournal = ({ claims }: Context, journal: Journal, weights: readonly number[]): void => {
  const versions = journal.versions();
  const zero = versions.filter(({ splits }) => splits.some(({ stable, canary }) => stable + canary <= 0));
  claims.claim(
    'there is never a version with all weights at 0',
    zero.length === 0,
    measured(zero, `${versions.length} versions`),
  );
  const allowed = [0, ...weights, 1, 0.8];
  const strange = versions.filter(({ splits }) => !isOneOf(shareIn(splits), allowed));
  const shares = versions.map(({ splits }) => shareIn(splits));
  const held = shares.map(percent).join(', ');
  claims.claim('each weight is there after one patch', strange.length === 0, measured(strange, held));
  claims.claim(`the weights are ${weights.map(percent).join(', ')}`, inOrder(shares, weights), held);
  const start = versions[0];
  const moved = versions.filter((version) => !isDeepStrictEqual(othersOf(version), start && othersOf(start)));
  claims.claim(
    'what others get stays what it was',
    moved.length === 0,
    measured(moved, start ? textOf(start) : 'nothing seen'),
  );
};

/** The action's own writes, from the audit log. */
export const claimStrict = ({ claims, stack }: Context, { shop }: Opened): void => {
  const writes = writesOf(auditOf(stack.auditLog, shop.user)).filter(({ verb }) => verb !== 'delete');
  const lax = writes
    .filter(({ uri }) => !uri.includes('fieldValidation=Strict'))
    .map(({ verb, uri }) => `${verb} ${uri}`);
  claims.claim(
    'every write asks for strict validation',
    lax.length === 0 && writes.length > 0,
    lax.length === 0 ? `${writes.length} writes` : lax,
  );
  const refused = writes.filter(({ status }) => status === 400 || status === 422 || status === 403);
  const texts = refused.map(({ verb, uri, status }) => `${status} ${verb} ${uri}`);
  claims.claim(
    'the API server accepts every write',
    texts.length === 0,
    texts.length === 0 ? `${writes.length} writes` : texts,
  );
};

/** Every object of the case is deep-equal to what it was, but for a promoted Deployment, and nothing else is there. */
export const claimBack = async (context: Context, opened: Opened, isPromoted: boolean): Promise<void> => {
  const { one, shop, before } = opened;
  for (const object of one.objects(shop.namespace)) {
    if (isPromoted && object.kind === 'Deployment' && object.metadata.name === 'checkout') continue;
    await claimUntouched(context, shop, before, `${kindName(object)}/${object.metadata.name}`);
  }
  await claimNothingLeft(context, shop, before, shop.namespace, kindsOf(one, shop.namespace));
};
