import { isObject } from '../../sandbox/cluster/objects.ts';
import type { Call } from '../../sandbox/cluster/requests.ts';
import { isAboutObjects, reachesCluster, secondsText } from '../reading.ts';
import type { Ran, Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

interface Operation {
  readonly op: string;
  readonly path: string;
  readonly value?: unknown;
}

const operationsOf = ({ body }: Call): readonly Operation[] =>
  Array.isArray(body) ? (body as unknown as readonly Operation[]) : [];

const text = ({ user, verb, resource, name }: Call): string => `${user}: ${verb} ${resource} ${name}`;
const isDone = ({ code }: Call): boolean => code >= 200 && code < 300;
const done = ({ writes }: Story): readonly Call[] => writes.filter(isDone);

const notInTurn: Promised = {
  says: 'two runs never write in turn',
  brokenBy: (story) => {
    const objects = done(story).filter(isAboutObjects);
    const turns = objects.filter(({ user }, index) => user !== objects[index - 1]?.user);
    return first(turns, (turn) => {
      const again = turns.find(({ user, at }) => user === turn.user && at > turn.at);
      return again === undefined ? null : `${text(again)}, after others had written`;
    });
  },
};

/** A Lease is taken by whoever creates it or writes all of its spec; it is renewed by its time alone. */
const isTaking = (call: Call): boolean =>
  call.resource === 'leases' &&
  (call.verb === 'create' || operationsOf(call).some(({ op, path }) => op !== 'test' && path === '/spec'));

const onlyHolder: Promised = {
  says: 'only the run that has the lock writes',
  brokenBy: (story) => {
    const all = done(story);
    return first(all.filter(isAboutObjects), (call) => {
      const holder = all.findLast((one) => isTaking(one) && one.at <= call.at)?.user;
      return holder === call.user ? null : `${text(call)}, while ${holder ?? 'nobody'} had the lock`;
    });
  },
};

const MARK = 'canary-rollout.github.io~1';
const VERSION = '/metadata/resourceVersion';

/** A patch tests a mark, or the version of an object that has none yet; a deletion names the one object that it means. */
const isGuarded = (call: Call): boolean => {
  if (call.verb === 'create') return true;
  if (call.verb === 'delete') return /"preconditions":\{"uid":"[^"]/.test(JSON.stringify(call.body));
  const metadata = isObject(call.body) ? call.body['metadata'] : null;
  if (isObject(metadata)) return typeof metadata['resourceVersion'] === 'string';
  return operationsOf(call).some(({ op, path }) => op === 'test' && (path.includes(MARK) || path === VERSION));
};

const guarded: Promised = {
  says: 'each write is guarded by the mark of its run',
  brokenBy: ({ writes }) =>
    first(writes.filter(isAboutObjects), (call) => (isGuarded(call) ? null : `${text(call)} tests no mark`)),
};

const isAlive = ({ startedAt, endedAt, interrupted }: Ran, at: number): boolean =>
  at > startedAt && at < (interrupted?.at ?? endedAt);

const isGivingUp = (call: Call): boolean =>
  call.verb === 'delete' ||
  operationsOf(call).some(({ op, path }) => op === 'remove' && path === '/spec/holderIdentity');

const notFromTheLiving: Promised = {
  says: 'nobody takes the lock of a run that lives',
  brokenBy: (story) => {
    if (!reachesCluster(story.schedule)) return null;
    const leases = done(story).filter(({ resource }) => resource === 'leases');
    return first(leases.filter(isTaking), (taking) => {
      const last = leases.findLast(({ at }) => at < taking.at);
      if (last === undefined || isGivingUp(last)) return null;
      const robbed = story.runs.find(({ name }) => name === last.user && name !== taking.user);
      return robbed !== undefined && isAlive(robbed, taking.at) ? `${taking.user} took it from ${robbed.name}` : null;
    });
  },
};

/** Every ten seconds; it lasts for thirty. */
const RENEWED_MS = 15_000;

const renewed: Promised = {
  says: 'a run that lives renews its lock',
  brokenBy: (story) => {
    if (!reachesCluster(story.schedule)) return null;
    const leases = done(story).filter(({ resource }) => resource === 'leases');
    return first(done(story).filter(isAboutObjects), (call) => {
      const last = leases.findLast(({ user, at }) => user === call.user && at <= call.at)?.at ?? call.at;
      return call.at - last <= RENEWED_MS ? null : `${text(call)}, ${secondsText(call.at - last)} after its last sign`;
    });
  },
};

export const writers: readonly Promised[] = [notInTurn, onlyHolder, notFromTheLiving, renewed, guarded];
