import type { ActionRun, Inputs } from '../../harness/action.ts';
import { collectionOf, kindName } from '../../harness/kinds.ts';
import type { Path } from '../../harness/kube.ts';
import { imageOf } from '../../harness/objects.ts';
import { KINDS, type Snapshot, snapshot } from '../../harness/remains.ts';
import { type Context, openShop, releaseInputs, type Shop } from '../../harness/shop.ts';
import { type RouterCase, STABLE } from './case.ts';
import { followSplits, type Journal } from './journal.ts';
import { type Player, startPlayer } from './player.ts';

/** A shop of the case, with its objects as they were before the release. */
export interface Opened {
  readonly one: RouterCase;
  readonly shop: Shop;
  readonly before: Snapshot;
}

/** What the case has, and what a release may touch. */
export const kindsOf = (
  { objects, watched }: RouterCase,
  namespace: string,
): Readonly<Record<string, (namespace: string) => Path>> => {
  const names = [...objects(namespace).map(kindName), ...watched];
  return { ...KINDS, ...Object.fromEntries(names.map((name) => [name, (ns: string) => collectionOf(name, ns)])) };
};

export const before = (context: Context, one: RouterCase, shop: Shop): Promise<Snapshot> =>
  snapshot(context.kube, shop, kindsOf(one, shop.namespace));

/** Every object is created with strict validation. */
export const openIn = (context: Context, one: RouterCase, namespace: string): Promise<Shop> =>
  openShop(context, namespace, one.objects(namespace), { validation: 'Strict' });

export const inputsOf = (one: RouterCase, shop: Shop, version: string): Inputs => ({
  ...releaseInputs(shop, imageOf(STABLE, version), STABLE),
  route: one.route,
  ...one.inputs,
});

/** Of one that is not, nothing more needs to be claimed. */
export const isPromoted = ({ outputs }: ActionRun): boolean => outputs['status'] === 'promoted';

/** Runs something while the splits are recorded and, where no controller runs, its part is played. */
export const beside = async <T>(
  context: Context,
  one: RouterCase,
  namespace: string,
  run: (journal: Journal, player: Player) => Promise<T>,
): Promise<T> => {
  const player = await startPlayer(context.kube, one, namespace);
  const journal = await followSplits(context.kube, one, namespace);
  try {
    return await run(journal, player);
  } finally {
    journal.stop();
    player.stop();
  }
};
