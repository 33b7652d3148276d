import type { Plan } from '../../../../src/base/model/plan.ts';
import type { Effect, Rollout, WriteIntent } from '../../../../src/base/model/rollout.ts';
import type { RolloutEvent } from '../../../../src/base/model/rollout-events.ts';
import { formatDuration, formatWeight } from '../../../../src/base/util/format.ts';
import { buildEventLogEntries } from '../../../../src/core/rollout/machine/describe.ts';
import { runSimulatedRollout, type WalkOptions, type WalkTraceEntry } from './walk.ts';
import { SIMULATION_START, type SimulatedFaults, type SimulatedWorld } from './world.ts';

/** The transcripts name a write after its stage, and these stages keep the names under which they are stored. */
const STAGE_BY_WRITE: Record<string, string> = {
  rollback: 'way-back',
  copies: 'companions',
  'remove-copies': 'remove-companions',
};
const formatWrite = (kind: string): string => `write ${STAGE_BY_WRITE[kind] ?? kind}`;

const formatWriteIntent = (intent: WriteIntent): string => {
  if (intent.kind === 'traffic') return `write weight ${formatWeight(intent.desired.canary)}`;
  if (intent.kind !== 'workload') return formatWrite(intent.kind);
  return intent.stage.kind === 'canary' ? `write canary of ${intent.stage.replicas}` : formatWrite(intent.stage.kind);
};

const formatEffect = (effect: Effect): string => {
  if (effect.kind === 'write')
    return `${formatWriteIntent(effect.intent)}${effect.isSuperseded ? ' (superseded)' : ''}`;
  if (effect.kind === 'query') return `query ${effect.metrics.join(', ')}`;
  if (effect.kind === 'workflow') return effect.cancels ? 'cancel workflow' : 'ask workflow';
  return effect.kind === 'observe' ? `look (${effect.pollDepth})` : effect.kind;
};

const formatEvent = (event: RolloutEvent, before: Rollout): string => {
  if (event.kind === 'cancel-requested') return 'cancel-requested';
  if (event.kind === 'lock-lost') return 'lock-lost';
  if (event.kind !== 'written') return event.kind;
  const effect = before.effects.pending.find(({ id }) => id === event.effect);
  const writeText = effect === undefined ? 'an old write' : formatEffect(effect).replace('write ', '');
  return event.outcome.kind === 'done' ? `written ${writeText}` : `${event.outcome.kind} ${writeText}`;
};

const listOpenedEffects = ({ before, after }: WalkTraceEntry): readonly string[] => {
  const fresh = after.effects.pending
    .filter(({ id, kind }) => id >= before.effects.nextId && kind !== 'wake')
    .map(formatEffect);
  const superseded = after.effects.pending.filter(
    (effect) =>
      effect.kind === 'write' &&
      effect.isSuperseded &&
      before.effects.pending.some((old) => old.id === effect.id && old.kind === 'write' && !old.isSuperseded),
  );
  return [...superseded.map(formatEffect), ...fresh];
};

/**
 * Formats one turn as a line with the time, event, new stage, desired weight and opened effects. The turn's log entries
 * follow below it.
 */
export const formatTranscriptTurn = (trace: WalkTraceEntry): string => {
  const { event, before, after } = trace;
  const time = `${((event.now - SIMULATION_START) / 1000).toFixed(1)} s`.padStart(8);
  const position = `${after.phase}/${after.stage.name}`;
  const waits = after.control.waits.map(({ kind }) => ` waiting: ${kind}`).join('');
  const line = [
    time,
    formatEvent(event, before).padEnd(24),
    `${position} ${formatWeight(after.traffic.desired.canary)}${waits}`.padEnd(34),
    listOpenedEffects(trace).join(' + '),
  ]
    .join('  ')
    .trimEnd();
  const logLines = buildEventLogEntries(before, event, after).map(({ level, text }) => {
    const sign = { debug: '.', info: '-', warning: '!', error: 'x' }[level];
    return `${' '.repeat(10)}${sign} ${text}`;
  });
  return [line, ...logLines].join('\n');
};

/**
 * False for polls, queries and timers that change nothing visible, because they repeat for as long as a weight is held.
 */
const isNotableTurn = (trace: WalkTraceEntry): boolean => {
  const { before, after, event } = trace;
  if (before === after) return false;
  const isMove = before.stage.name !== after.stage.name || before.phase !== after.phase;
  const isWait = JSON.stringify(before.control.waits) !== JSON.stringify(after.control.waits);
  const isWrite = event.kind === 'written' || listOpenedEffects(trace).some((text) => text.startsWith('write'));
  const isLogged = buildEventLogEntries(before, event, after).some(({ level }) => level !== 'debug');
  return isMove || isWait || isWrite || isLogged || event.kind === 'cancel-requested';
};

const describeFinalCanary = ({ plan }: Rollout, world: SimulatedWorld): string => {
  if (world.canary !== null) return String(world.canary.replicas);
  return plan.target.existingCanary === null ? 'gone' : `${world.pair} again`;
};

const formatFinalState = (rollout: Rollout, world: SimulatedWorld): string =>
  [
    `end: ${rollout.phase}, ${rollout.reason?.code ?? 'no reason'}: ${rollout.reason?.text ?? ''}`,
    `cluster: weight ${formatWeight(world.weight)}, entry ${world.hasEntry ? 'left' : 'gone'}, canary ${describeFinalCanary(rollout, world)}, Service ${world.hasService ? 'left' : 'gone'}, marks ${world.holder === null ? 'gone' : 'left'}, stable ${world.stableImage}`,
    ...rollout.record.steps.map(
      ({ weight, verdict, heldMs, verification, observedShare }) =>
        `step ${formatWeight(weight)}: ${verdict}, held ${Math.round(heldMs / 1000)} s, ${verification ?? 'not verified'}, share ${observedShare === null ? 'not seen' : formatWeight(observedShare)}`,
    ),
    ...rollout.analysis.metrics.flatMap(({ name, dryRunFailure }) =>
      dryRunFailure === null
        ? []
        : [
            `would have rolled back at ${formatDuration(dryRunFailure.at - SIMULATION_START)}: ${name}: ${dryRunFailure.explanation}`,
          ],
    ),
    ...rollout.record.warnings.map((text) => `warning: ${text}`),
  ].join('\n');

/** Simulates a rollout and renders it as a transcript, which can be read as the state machine's specification. */
export const renderRolloutTranscript = (plan: Plan, faults: SimulatedFaults, options: WalkOptions = {}): string => {
  const lines: string[] = [];
  const { rollout, world } = runSimulatedRollout(plan, faults, {
    ...options,
    each: (trace) => {
      options.each?.(trace);
      if (isNotableTurn(trace)) lines.push(formatTranscriptTurn(trace));
    },
  });
  return `${[...lines, '', formatFinalState(rollout, world)].join('\n')}\n`;
};
