import {
  DEPLOYMENT,
  type KubeObject,
  listRef,
  objectIn,
  objectRef,
  type ReadRef,
  refKey,
} from '../kube/objects/objects.ts';
import { mergeSeen, readAll } from '../kube/objects/read.ts';
import type { CallProblem, CallResult } from '../ports/cluster.ts';
import type { Engine } from '../ports/external-controller.ts';
import type { Ms } from '../util/units.ts';
import { podLists } from './arms.ts';
import { deadline, type Following, type Look, untilCancel } from './context.ts';

type Looker = Pick<Following, 'engines' | 'cluster' | 'clock' | 'cancelled'>;

/** Of the engine's object alone. */
const glance = (engine: Engine, object: KubeObject): Look => {
  const ref = objectRef(engine.kind, object.metadata.namespace ?? '', object.metadata.name);
  return { engine, ref, object, seen: { objects: new Map([[refKey(ref), object]]), lists: new Map() }, at: 0 };
};

export const holderIn = (look: Look): KubeObject | null => objectIn(look.seen, look.engine.holder(look));

export interface Listed {
  readonly looks: readonly Look[];
  /** Kinds that the cluster has, and that could not be listed. */
  readonly unread: readonly { readonly engine: Engine; readonly problem: CallProblem }[];
}

/** The objects of all engines in a namespace; `''`: in all. */
export const listEngines = async ({ engines, cluster }: Looker, namespace: string): Promise<Listed> => {
  const byKind = [...new Map(engines.map((engine) => [engine.kind.plural, engine])).values()];
  const served = await cluster.discover(
    byKind.map(({ kind }) => kind),
    deadline(),
  );
  const there = byKind.filter((_, index) => served.kind !== 'ok' || served.value[index]?.length !== 0);
  const answers = await Promise.all(
    there.map(async (engine) => ({ engine, answer: await cluster.list(listRef(engine.kind, namespace), deadline()) })),
  );
  const ownerOf = (listed: Engine, object: KubeObject): Engine =>
    engines.find((one) => one.kind.plural === listed.kind.plural && one.owns(object)) ?? listed;
  return {
    looks: answers.flatMap(({ engine, answer }) =>
      answer.kind === 'ok' ? answer.value.map((object) => glance(ownerOf(engine, object), object)) : [],
    ),
    unread: answers.flatMap(({ engine, answer }) =>
      answer.kind === 'ok' || answer.kind === 'missing' ? [] : [{ engine, problem: answer }],
    ),
  };
};

/**
 * The object that releases the Deployment of this name, else the one of this name. A Deployment that only shares its name
 * with one is not an engine's, unless the user has named the kind.
 */
export const meantAmong = async (
  { cluster }: Looker,
  looks: readonly Look[],
  name: string,
  isKindNamed = false,
): Promise<Look | null> => {
  const byHolder = looks.find((look) => {
    const holder = look.engine.holder(look);
    return holder.kind === DEPLOYMENT.kind && holder.name === name;
  });
  const byName = looks.find(({ ref }) => ref.name === name);
  if (isKindNamed) return byName ?? byHolder ?? null;
  if (byHolder !== undefined || byName === undefined) return byHolder ?? null;
  const namesake = await cluster.read(objectRef(DEPLOYMENT, byName.ref.namespace, name), deadline());
  return namesake.kind === 'missing' || namesake.kind === 'forbidden' ? byName : null;
};

/** While the engine's object stays as it is, the rest is read this often. */
const WHOLE_MS: Ms = 15_000;

const completed = async (input: Looker, look: Look): Promise<CallResult<Look>> => {
  const { engine, seen } = look;
  const isNew = (ref: ReadRef): boolean => !seen.objects.has(refKey(ref)) && !seen.lists.has(refKey(ref));
  const refs = [engine.holder(look), ...engine.reads(look), ...podLists(look)].filter(isNew);
  if (refs.length === 0) {
    const details = await readAll(input.cluster, engine.details(look), untilCancel(input));
    return { kind: 'ok', value: details.kind === 'read' ? { ...look, seen: mergeSeen(seen, details.seen) } : look };
  }
  const read = await readAll(input.cluster, refs, untilCancel(input));
  return read.kind === 'failed' ? read.problem : completed(input, { ...look, seen: mergeSeen(seen, read.seen) });
};

/** The engine's object first, so that nothing that its status names is older than it. */
export const lookAgain = async (input: Looker, last: Look): Promise<CallResult<Look>> => {
  const at = input.clock.now();
  const read = await input.cluster.read(last.ref, untilCancel(input));
  if (read.kind !== 'ok') return read;
  const isSame = read.value.metadata.resourceVersion === last.object.metadata.resourceVersion;
  if (isSame && at - last.at < WHOLE_MS) return { kind: 'ok', value: last };
  return completed(input, { ...glance(last.engine, read.value), at });
};

/** The next look reads everything. */
export const outdated = (look: Look): Look => ({ ...look, at: 0 });
