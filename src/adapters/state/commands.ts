import {
  COMMAND_ANNOTATION,
  COMMAND_BY_ANNOTATION,
  COMMAND_ID_ANNOTATION,
  formatCommandAcknowledgement,
  formatCommandAnnotation,
  isCommandAcknowledged,
  joinCommandTextAndId,
  readCommandAnnotation,
  sanitizeAnnotationText,
} from '../../base/kube/command-annotation.ts';
import { buildAnnotationPointer, JsonPatch, type PatchOperation } from '../../base/kube/json-patch.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import type { ObjectRef } from '../../base/kube/refs.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import type { RolloutCommand, StateStore } from '../../base/ports/state-store.ts';
import type { Ms } from '../../base/util/units.ts';
import { followObjectChanges } from '../cluster/follow-object.ts';

const MAX_CONFLICTS = 5;
const RETRY_DELAY_MS: Ms = 500;
const COMMAND_ANNOTATIONS = [COMMAND_ANNOTATION, COMMAND_BY_ANNOTATION, COMMAND_ID_ANNOTATION] as const;

export type CommandChannel = Pick<StateStore, 'watchCommands' | 'takePendingCommand' | 'submitCommand' | 'acknowledge'>;

interface ConfigMapAccess {
  readonly cluster: Cluster;
  readonly ref: ObjectRef;
}

/**
 * Creates the channel for commands, which are annotations on the state ConfigMap. Only one can be pending, and the last
 * write wins.
 */
export const createCommandChannel = (cluster: Cluster, ref: ObjectRef, clock: Clock): CommandChannel => {
  const channel = { cluster, ref };
  return {
    watchCommands: (signal) => streamPendingCommands(channel, clock, signal),
    takePendingCommand: async (signal) => {
      const received = await receivePendingCommand(channel, null, signal);
      return received.kind === 'missing' ? { kind: 'ok', value: null } : received;
    },
    submitCommand: (command, signal) => writePendingCommand(channel, command, signal),
    acknowledge: async (command, signal) => {
      const result = await removeCommandAnnotations(channel, command, signal);
      if (result.kind === 'ok' || result.kind === 'missing') return { kind: 'saved' };
      return { kind: 'failed', problem: result };
    },
  };
};

/**
 * Watches the state ConfigMap and yields each command once. If a job that takes over has also read the command, the
 * command's id identifies the duplicate.
 */
async function* streamPendingCommands(
  channel: ConfigMapAccess,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<RolloutCommand> {
  let lastRaw: string | null = null;
  for await (const object of followObjectChanges({ ...channel, clock, signal })) {
    const pendingCommand = object === null ? null : readCommandAnnotation(object);
    if (pendingCommand?.annotationValue === lastRaw) continue;
    lastRaw = pendingCommand?.annotationValue ?? null;
    if (pendingCommand === null) continue;
    let received = await receivePendingCommand(channel, object, signal);
    while (isRetryableResult(received) && !signal.aborted) {
      await clock.sleepUntil(clock.now() + RETRY_DELAY_MS, signal).catch(() => undefined);
      received = await receivePendingCommand(channel, null, signal);
    }
    // If the command cannot be marked as received, it is still yielded and is identified by its text. A rejected write
    // must not keep a user from stopping a rollout.
    let command: RolloutCommand | null = pendingCommand;
    if (received.kind === 'ok') command = received.value;
    if (received.kind === 'missing') command = null;
    lastRaw = command?.annotationValue ?? null;
    if (command !== null) yield command;
  }
}

/** True for a temporary API error, which a retry may resolve. */
const isRetryableResult = ({ kind }: CallResult<unknown>): boolean =>
  kind === 'unreachable' || kind === 'throttled' || kind === 'conflict';

/** A JSON Patch, and the value to return once it is applied. If there are no operations, nothing is sent. */
interface PlannedPatch<Value> {
  readonly operations: readonly PatchOperation[];
  readonly resultOnSuccess: Value;
}

/**
 * Patches the state ConfigMap, and reads and plans again after each conflict. If `cachedObject` is set, the first
 * attempt uses it instead of a read.
 */
const patchWithConflictRetry = async <Value>(
  { cluster, ref }: ConfigMapAccess,
  planPatch: (configMap: KubeObject) => PlannedPatch<Value>,
  signal: AbortSignal,
  cachedObject: KubeObject | null = null,
): Promise<CallResult<Value>> => {
  let readResult: CallResult<KubeObject> =
    cachedObject === null ? await cluster.read(ref, signal) : { kind: 'ok', value: cachedObject };
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    if (readResult.kind !== 'ok') return readResult;
    const { operations, resultOnSuccess } = planPatch(readResult.value);
    if (operations.length === 0) return { kind: 'ok', value: resultOnSuccess };
    const response = await cluster.send(JsonPatch.request(ref, operations), { dryRun: false, signal });
    if (response.kind === 'ok') return { kind: 'ok', value: resultOnSuccess };
    if (response.kind !== 'conflict') return response;
    readResult = await cluster.read(ref, signal);
  }
  return { kind: 'conflict', message: 'too many conflicts while updating the commands in the state ConfigMap' };
};

/**
 * Gives the pending command a unique id, and marks it as received in the ConfigMap. The result is null if no command is
 * pending.
 */
const receivePendingCommand = (
  channel: ConfigMapAccess,
  cachedObject: KubeObject | null,
  signal: AbortSignal,
): Promise<CallResult<RolloutCommand | null>> => {
  const planPatch = (configMap: KubeObject): PlannedPatch<RolloutCommand | null> => {
    const pendingCommand = readCommandAnnotation(configMap);
    if (pendingCommand === null || isCommandAcknowledged(configMap))
      return { operations: [], resultOnSuccess: pendingCommand };
    const { resourceVersion = '', annotations } = configMap.metadata;
    const command = {
      ...pendingCommand,
      id: (pendingCommand.id ?? `by-hand-${resourceVersion}`).replaceAll(/\s/gu, '_'),
    };
    const annotationValue = formatCommandAcknowledgement(command);
    const operations: PatchOperation[] = [
      { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
      { op: 'add', path: buildAnnotationPointer(COMMAND_ANNOTATION), value: annotationValue },
    ];
    for (const key of [COMMAND_BY_ANNOTATION, COMMAND_ID_ANNOTATION]) {
      if (annotations?.[key] !== undefined) operations.push({ op: 'remove', path: buildAnnotationPointer(key) });
    }
    return { operations, resultOnSuccess: { ...command, annotationValue } };
  };
  return patchWithConflictRetry(channel, planPatch, signal, cachedObject);
};

/** Writes a command to the state ConfigMap's annotations, overwriting any pending one. */
const writePendingCommand = (
  channel: ConfigMapAccess,
  command: Omit<RolloutCommand, 'annotationValue'>,
  signal: AbortSignal,
): Promise<CallResult<RolloutCommand>> => {
  const sender = sanitizeAnnotationText(command.sender);
  const id = sanitizeAnnotationText(command.id);
  const desiredAnnotations = {
    [COMMAND_ANNOTATION]: formatCommandAnnotation(command),
    [COMMAND_BY_ANNOTATION]: sender,
    [COMMAND_ID_ANNOTATION]: id,
  };
  const resultOnSuccess = {
    ...command,
    sender,
    id,
    annotationValue: joinCommandTextAndId(formatCommandAnnotation(command), id),
  };
  const planPatch = ({ metadata: { uid, annotations } }: KubeObject): PlannedPatch<RolloutCommand> => {
    const operations: PatchOperation[] = [{ op: 'test', path: '/metadata/uid', value: uid ?? '' }];
    if (annotations === undefined) operations.push({ op: 'add', path: '/metadata/annotations', value: {} });
    for (const key of COMMAND_ANNOTATIONS) {
      const isLeftOver = desiredAnnotations[key] === null && annotations?.[key] !== undefined;
      if (isLeftOver) operations.push({ op: 'remove', path: buildAnnotationPointer(key) });
    }
    for (const [key, value] of Object.entries(desiredAnnotations)) {
      if (value !== null) operations.push({ op: 'add', path: buildAnnotationPointer(key), value });
    }
    return { operations, resultOnSuccess };
  };
  return patchWithConflictRetry(channel, planPatch, signal);
};

/** Removes a command's annotations in one patch, unless they hold a different command by now. */
const removeCommandAnnotations = (
  channel: ConfigMapAccess,
  { annotationValue, id }: RolloutCommand,
  signal: AbortSignal,
): Promise<CallResult<null>> => {
  const planPatch = (configMap: KubeObject): PlannedPatch<null> => {
    const pendingCommand = readCommandAnnotation(configMap);
    // The command's id is compared as well as its text. A job's own command is never stored in the annotations, and
    // must not remove a user's pending command that has the same text.
    if (pendingCommand?.annotationValue !== annotationValue || pendingCommand.id !== id)
      return { operations: [], resultOnSuccess: null };
    const operations: PatchOperation[] = [];
    for (const key of COMMAND_ANNOTATIONS) {
      const value = configMap.metadata.annotations?.[key];
      const path = buildAnnotationPointer(key);
      if (value !== undefined) operations.push({ op: 'test', path, value }, { op: 'remove', path });
    }
    return { operations, resultOnSuccess: null };
  };
  return patchWithConflictRetry(channel, planPatch, signal);
};
