import {
  DEPLOYMENT,
  type KubeObject,
  listRef,
  objectIn,
  objectRef,
  type ReadRef,
  refKey,
} from '../kube/objects/objects.ts';
import { mergeCaches, readAll } from '../kube/objects/read.ts';
import type { CallProblem, CallResult } from '../ports/cluster.ts';
import type { ExternalController } from '../ports/external-controller.ts';
import type { Ms } from '../util/units.ts';
import { podLists } from './arms.ts';
import { deadline, type Following, type PollResult, untilCancel } from './context.ts';

type Poller = Pick<Following, 'engines' | 'cluster' | 'clock' | 'cancelled'>;

/** Of the engine's object alone. */
const glance = (engine: ExternalController, object: KubeObject): PollResult => {
  const ref = objectRef(engine.kind, object.metadata.namespace ?? '', object.metadata.name);
  return { engine, ref, object, seen: { objects: new Map([[refKey(ref), object]]), lists: new Map() }, at: 0 };
};

export const holderIn = (look: PollResult): KubeObject | null => objectIn(look.seen, look.engine.holder(look));

export interface Listed {
  readonly looks: readonly PollResult[];
  /** Kinds that the cluster has, and that could not be listed. */
  readonly unread: readonly { readonly engine: ExternalController; readonly problem: CallProblem }[];
}

/** The objects of all engines in a namespace; `''`: in all. */
export const listControllers = async (
  { engines, cluster }: Poller,
  namespace: string,
  signal: () => AbortSignal = deadline,
): Promise<Listed> => {
  const byKind = [...new Map(engines.map((engine) => [engine.kind.plural, engine])).values()];
  const served = await cluster.discover(
    byKind.map(({ kind }) => kind),
    signal(),
  );
  const there = byKind.filter((_, index) => served.kind !== 'ok' || served.value[index]?.length !== 0);
  const answers = await Promise.all(
    there.map(async (engine) => ({ engine, answer: await cluster.list(listRef(engine.kind, namespace), signal()) })),
  );
  const ownerOf = (listed: ExternalController, object: KubeObject): ExternalController =>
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
  { cluster }: Poller,
  looks: readonly PollResult[],
  name: string,
  isKindNamed = false,
): Promise<PollResult | null> => {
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

const completed = async (input: Poller, look: PollResult): Promise<CallResult<PollResult>> => {
  const { engine, seen } = look;
  const isNew = (ref: ReadRef): boolean => !seen.objects.has(refKey(ref)) && !seen.lists.has(refKey(ref));
  const refs = [engine.holder(look), ...engine.reads(look), ...podLists(look)].filter(isNew);
  if (refs.length === 0) {
    const details = await readAll(input.cluster, engine.details(look), untilCancel(input));
    return { kind: 'ok', value: details.kind === 'read' ? { ...look, seen: mergeCaches(seen, details.seen) } : look };
  }
  const read = await readAll(input.cluster, refs, untilCancel(input));
  return read.kind === 'failed' ? read.problem : completed(input, { ...look, seen: mergeCaches(seen, read.seen) });
};

/** The engine's object first, so that nothing that its status names is older than it. */
export const lookAgain = async (input: Poller, last: PollResult): Promise<CallResult<PollResult>> => {
  const at = input.clock.now();
  const read = await input.cluster.read(last.ref, untilCancel(input));
  if (read.kind !== 'ok') return read;
  const isSame = read.value.metadata.resourceVersion === last.object.metadata.resourceVersion;
  if (isSame && at - last.at < WHOLE_MS) return { kind: 'ok', value: last };
  return completed(input, { ...glance(last.engine, read.value), at });
};

/** The next look reads everything. */
export const outdated = (look: PollResult): PollResult => ({ ...look, at: 0 });
