import { follow } from '../../kube/client/follow-object.ts';
import {
  COMMAND,
  COMMAND_BY,
  COMMAND_ID,
  commandIn,
  heardText,
  isHeard,
  lineOf,
  rawOf,
  textOf,
} from '../../kube/objects/command-annotation.ts';
import { annotationPath, jsonPatch, type Operation } from '../../kube/objects/json-patch.ts';
import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import type { Clock } from '../../ports/clock.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import type { Command, StateStore } from '../../ports/state-store.ts';
import type { Ms } from '../../util/units.ts';

const MOST_CONFLICTS = 5;
const AGAIN_MS: Ms = 500;
const OURS = [COMMAND, COMMAND_BY, COMMAND_ID] as const;

export type CommandChannel = Pick<StateStore, 'commands' | 'pending' | 'hand' | 'acknowledge'>;

interface Channel {
  readonly cluster: Cluster;
  readonly ref: ObjectRef;
}

/** Commands are annotations on the ConfigMap: one at a time, and the last write wins. */
export const commandChannel = (cluster: Cluster, ref: ObjectRef, clock: Clock): CommandChannel => {
  const channel = { cluster, ref };
  return {
    commands: (signal) => commands(channel, clock, signal),
    pending: async (signal) => {
      const heard = await receive(channel, null, signal);
      return heard.kind === 'missing' ? { kind: 'ok', value: null } : heard;
    },
    hand: (command, signal) => hand(channel, command, signal),
    acknowledge: async (command, signal) => {
      const removed = await remove(channel, command, signal);
      return removed.kind === 'ok' || removed.kind === 'missing'
        ? { kind: 'saved' }
        : { kind: 'failed', problem: removed };
    },
  };
};

/** Yields each command once. Whoever sees one that another look saw too knows it by its id. */
async function* commands(channel: Channel, clock: Clock, signal: AbortSignal): AsyncGenerator<Command> {
  let last: string | null = null;
  for await (const object of follow({ ...channel, clock, signal })) {
    const given = object === null ? null : commandIn(object);
    if (given?.raw === last) continue;
    last = given?.raw ?? null;
    if (given === null) continue;
    let heard = await receive(channel, object, signal);
    while (isAway(heard) && !signal.aborted) {
      await clock.sleepUntil(clock.now() + AGAIN_MS, signal).catch(() => undefined);
      heard = await receive(channel, null, signal);
    }
    // Where the write is refused it is known by its text alone: nobody is kept from stopping a rollout.
    const command = heard.kind === 'ok' ? heard.value : heard.kind === 'missing' ? null : given;
    last = command?.raw ?? null;
    if (command !== null) yield command;
  }
}

/** Asking again can help. */
const isAway = ({ kind }: CallResult<unknown>): boolean =>
  kind === 'unreachable' || kind === 'throttled' || kind === 'conflict';

/** No operations: there is nothing to do. */
interface Change<Value> {
  readonly operations: readonly Operation[];
  readonly done: Value;
}

/** Conflicts are read and planned again. `seen`: as the object was a moment ago, for the first attempt. */
const change = async <Value>(
  { cluster, ref }: Channel,
  plan: (found: KubeObject) => Change<Value>,
  signal: AbortSignal,
  seen: KubeObject | null = null,
): Promise<CallResult<Value>> => {
  let found: CallResult<KubeObject> = seen === null ? await cluster.read(ref, signal) : { kind: 'ok', value: seen };
  for (let conflicts = 0; conflicts < MOST_CONFLICTS; conflicts += 1) {
    if (found.kind !== 'ok') return found;
    const { operations, done } = plan(found.value);
    if (operations.length === 0) return { kind: 'ok', value: done };
    const answer = await cluster.send(jsonPatch(ref, operations), { dryRun: false, signal });
    if (answer.kind === 'ok') return { kind: 'ok', value: done };
    if (answer.kind !== 'conflict') return answer;
    found = await cluster.read(ref, signal);
  }
  return { kind: 'conflict', message: 'too many conflicts while updating the commands in the state ConfigMap' };
};

/** Gives the pending command a unique id, and writes it back as received; null: there is none. */
const receive = (
  channel: Channel,
  seen: KubeObject | null,
  signal: AbortSignal,
): Promise<CallResult<Command | null>> => {
  const plan = (found: KubeObject): Change<Command | null> => {
    const given = commandIn(found);
    if (given === null || isHeard(found)) return { operations: [], done: given };
    const { resourceVersion = '', annotations } = found.metadata;
    const command = { ...given, id: (given.id ?? `by-hand-${resourceVersion}`).replaceAll(/\s/gu, '_') };
    const raw = heardText(command);
    const operations: readonly Operation[] = [
      { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
      { op: 'add', path: annotationPath(COMMAND), value: raw },
      ...[COMMAND_BY, COMMAND_ID].flatMap((key) =>
        annotations?.[key] === undefined ? [] : [{ op: 'remove', path: annotationPath(key) } as const],
      ),
    ];
    return { operations, done: { ...command, raw } };
  };
  return change(channel, plan, signal, seen);
};

/** A pending command is overwritten, whatever it is. */
const hand = (channel: Channel, command: Omit<Command, 'raw'>, signal: AbortSignal): Promise<CallResult<Command>> => {
  const [by, id] = [lineOf(command.by), lineOf(command.id)];
  const wanted = { [COMMAND]: textOf(command), [COMMAND_BY]: by, [COMMAND_ID]: id };
  const written = Object.entries(wanted).flatMap(([key, value]) => (value === null ? [] : [[key, value] as const]));
  const done = { ...command, by, id, raw: rawOf(textOf(command), id) };
  const plan = ({ metadata }: KubeObject): Change<Command> => ({
    operations: [
      { op: 'test', path: '/metadata/uid', value: metadata.uid ?? '' },
      ...(metadata.annotations === undefined ? [{ op: 'add', path: '/metadata/annotations', value: {} } as const] : []),
      ...OURS.filter((key) => wanted[key] === null && metadata.annotations?.[key] !== undefined).map(
        (key) => ({ op: 'remove', path: annotationPath(key) }) as const,
      ),
      ...written.map(([key, value]) => ({ op: 'add', path: annotationPath(key), value }) as const),
    ],
    done,
  });
  return change(channel, plan, signal);
};

/** Takes the annotations away together, unless they are another command by now. */
const remove = (channel: Channel, { raw, id }: Command, signal: AbortSignal): Promise<CallResult<null>> => {
  const plan = (found: KubeObject): Change<null> => {
    const standing = commandIn(found);
    // A job's own command is not stored, and may have the same name as one that a user wrote.
    if (standing?.raw !== raw || standing.id !== id) return { operations: [], done: null };
    const operations = OURS.flatMap((key) => {
      const value = found.metadata.annotations?.[key];
      if (value === undefined) return [];
      return [
        { op: 'test', path: annotationPath(key), value } as const,
        { op: 'remove', path: annotationPath(key) } as const,
      ];
    });
    return { operations, done: null };
  };
  return change(channel, plan, signal);
};
