import type { ObjectCache } from '../../kube/objects/objects.ts';
import { mailbox } from '../../util/mailbox.ts';
import type { Ms } from '../../util/units.ts';
import { readsArrivals } from '../machine/arrivals.ts';
import { transition } from '../machine/decide.ts';
import { isTerminal } from '../machine/stage.ts';
import { isJob } from '../model/checks.ts';
import type { Command } from '../model/command.ts';
import type { Effect, Event, Rollout, WriteOutcome } from '../model/rollout.ts';
import { advanceApplication } from './application.ts';
import type { ReconcileContext } from './context.ts';
import { type Left, leftOnceDone, leftOnceSent } from './foreign-change.ts';
import { pollJob, pollWorkflow } from './jobs.ts';
import { holdsLock, keepLease, lostAsleep } from './lease.ts';
import { createLoadGenerator, type LoadGenerator } from './load.ts';
import { cacheWithNodes, EMPTY_CACHE, mergeCaches, observe, readAll, refsOf, watchCanary } from './observe.ts';
import { progressLog } from './progress-log.ts';
import { bindQueries, counted } from './sampling.ts';
import { askPods } from './smoke.ts';
import { keepWatchdog, watchdogStartup } from './watchdog.ts';
import { write } from './write.ts';

/** What effects under way share: what was seen last, and which of them are still wanted. */
interface Memory {
  seen: ObjectCache;
  open: readonly Effect[];
  left: Left;
  readonly load: LoadGenerator | null;
}

/** No answer may take longer; then it is a failure and the next one is asked for. */
const READ_DEADLINE_MS: Ms = 10_000;
const WRITE_DEADLINE_MS: Ms = 15_000;
const ACKNOWLEDGE_PAUSE_MS: Ms = 5_000;

/**
 * The loop around `transition`: runs what is newly open, drops what no longer is (reads and timers; a write that was sent
 * cannot be dropped), feeds the answers back. Yields the rollout after every event and ends when it is terminal. `first`
 * is what is known already: a command that was found when the rollout was taken over.
 */
export async function* reconcile(
  context: ReconcileContext,
  start: Rollout,
  first: readonly Event[] = [],
): AsyncGenerator<Rollout> {
  const { clock } = context;
  const events = mailbox<Event>();
  const running: Running = new Map();
  const over = new AbortController();
  const load = createLoadGenerator(context, start.plan, over.signal);
  const memory: Memory = { seen: EMPTY_CACHE, open: [], left: null, load };
  let rollout = start;
  let turnedAt = clock.now();
  const logEvent = progressLog(context.log, turnedAt);

  const cancel = (): void => {
    events.push({ kind: 'cancel-requested', now: clock.now(), wayBackSent: false });
  };
  context.cancelled.addEventListener('abort', cancel, { once: true });
  if (context.cancelled.aborted) cancel();
  const background = [
    keepLease(context, over.signal, (how) => events.push({ kind: 'lock-lost', now: clock.now(), how })),
    watchCommands(context, over.signal, (command) => events.push({ kind: 'commanded', now: clock.now(), command })),
    watchCanary(context, start.plan.target, over.signal, () => events.push({ kind: 'pods-lost', now: clock.now() })),
    keepWatchdog(
      context,
      () => rollout,
      over.signal,
      (text) => context.log({ at: clock.now(), group: 'Watchdog', level: 'warning', text }),
    ),
  ];
  for (const event of first) events.push(event);
  events.push({ kind: 'started', now: clock.now() });
  try {
    while (!isTerminal(rollout.phase)) {
      const next = await events.next();
      const how = await lostAsleep(context, turnedAt);
      turnedAt = clock.now();
      const event: Event = how === null ? next : { kind: 'lock-lost', now: turnedAt, how };
      const before = rollout;
      rollout = transition(before, event);
      // A response to an effect that is no longer open changes nothing.
      if (rollout !== before) logEvent(before, event, rollout);
      memory.open = rollout.open;
      dropClosed(running, rollout.open);
      for (const effect of rollout.open.filter(({ id }) => !running.has(id))) {
        const stop = new AbortController();
        running.set(effect.id, stop);
        void carryOut(context, rollout, effect, memory, stop.signal).then((answer) => {
          if (running.has(effect.id)) running.set(effect.id, null);
          if (answer !== null) events.push(answer);
        });
      }
      yield rollout;
    }
  } finally {
    context.cancelled.removeEventListener('abort', cancel);
    over.abort();
    memory.open = [];
    for (const stop of running.values()) stop?.abort();
    await Promise.all(background);
  }
}

/** Effects that were begun and are still open, with what stops them; null: the answer is there. */
type Running = Map<number, AbortController | null>;

const dropClosed = (running: Running, open: readonly Effect[]): void => {
  const alive = new Set(open.map(({ id }) => id));
  for (const [id, stop] of running) {
    if (alive.has(id)) continue;
    stop?.abort();
    running.delete(id);
  }
};

/** Commands come from the cluster; a cluster that does not tell them keeps nothing else from going on. */
const watchCommands = async (
  { store }: ReconcileContext,
  signal: AbortSignal,
  heard: (command: Command) => void,
): Promise<void> => {
  try {
    for await (const command of store.commands(signal)) heard(command);
  } catch {
    // The signal fired, or the stream broke for good: the next run finds the command.
  }
};

/** One effect, one answer. null: it was dropped. Nothing here throws: what goes wrong is an event. */
const carryOut = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: Effect,
  memory: Memory,
  dropped: AbortSignal,
): Promise<Event | null> => {
  try {
    return await answerTo(context, rollout, effect, memory, dropped);
  } catch (error) {
    if (dropped.aborted) return null;
    return failed(effect, context.clock.now(), error instanceof Error ? error.message : String(error));
  }
};

const answerTo = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: Effect,
  memory: Memory,
  dropped: AbortSignal,
): Promise<Event> => {
  const { clock, cluster, store } = context;
  const answered = { effect: effect.id } as const;
  switch (effect.kind) {
    case 'wake':
      await clock.sleepUntil(effect.at, dropped);
      return { ...answered, kind: 'woke', now: Math.max(clock.now(), effect.at) };
    case 'save': {
      const saved = await store.save(rollout, AbortSignal.timeout(READ_DEADLINE_MS));
      if (saved.kind === 'lost') return { kind: 'lock-lost', now: clock.now(), how: saved.how };
      if (saved.kind === 'failed') {
        const cause = saved.problem.kind === 'unauthorised' && ({ code: 'cluster-unreachable' } as const);
        return { ...answered, kind: 'save-failed', now: clock.now(), reason: saved.problem.message, ...cause };
      }
      return { ...answered, kind: 'saved', now: clock.now(), revision: effect.revision };
    }
    case 'acknowledge': {
      const removed = await store.acknowledge(effect.command, AbortSignal.timeout(READ_DEADLINE_MS));
      // It is tried again: not at once.
      if (removed.kind !== 'saved') await clock.sleepUntil(clock.now() + ACKNOWLEDGE_PAUSE_MS, dropped);
      return { ...answered, kind: 'acknowledged', now: clock.now(), done: removed.kind === 'saved' };
    }
    case 'observe': {
      const at = clock.now();
      const signal = AbortSignal.any([dropped, AbortSignal.timeout(READ_DEADLINE_MS)]);
      const { routes } = rollout.plan.target;
      const read = await readAll(cluster, refsOf(context, rollout.plan, effect.depth), signal, routes);
      if (read.kind === 'failed') {
        const code = read.problem.kind === 'forbidden' ? 'forbidden' : 'cluster-unreachable';
        return {
          ...answered,
          kind: 'observe-failed',
          now: clock.now(),
          code,
          reason: `${read.what}: ${read.problem.message}`,
        };
      }
      memory.seen = mergeCaches(memory.seen, read.seen);
      const first = observe(context, rollout, effect, memory.seen, at);
      const withNodes = await cacheWithNodes(cluster, rollout, first, effect, memory.seen, signal);
      const observation = withNodes === null ? first : observe(context, rollout, effect, withNodes, at);
      const progress =
        rollout.stage.name === 'watchdog'
          ? await watchdogStartup(context, rollout.plan, memory.seen, signal)
          : observation.progress;
      return { ...answered, kind: 'observed', now: clock.now(), observation: { ...observation, progress } };
    }
    case 'query': {
      const now = clock.now();
      const samples = await sample(context, rollout, effect, memory.seen, dropped);
      return { ...answered, kind: 'sampled', now, samples: samples.map((one) => memory.load?.annotate(one) ?? one) };
    }
    case 'load': {
      const rounds = (await memory.load?.next(effect.share, memory.seen, dropped)) ?? [];
      return { ...answered, kind: 'loaded', now: clock.now(), rounds };
    }
    case 'smoke': {
      const { plan, smoked } = rollout;
      const isAsleep = smoked?.why === null && context.workload.isAsleep?.(memory.seen, plan.target, 'canary') === true;
      // What it answered before still holds: it has no pods because nobody has asked it anything since. An answer is later
      // than its question.
      if (isAsleep) await clock.sleepUntil(clock.now() + 1, dropped);
      const outcome = isAsleep
        ? ({ kind: 'passed' } as const)
        : await askPods(context, plan, 'canary', memory.seen, dropped);
      return { ...answered, kind: 'smoked', now: clock.now(), outcome };
    }
    case 'workflow': {
      const outcome = await (isJob(effect) ? pollJob : pollWorkflow)(context, rollout, effect, dropped);
      return { ...answered, kind: 'workflow-seen', now: clock.now(), outcome };
    }
    case 'write':
    case 'resize':
      return {
        ...answered,
        kind: 'written',
        outcome: await written(context, rollout, effect, memory),
        now: clock.now(),
      };
  }
};

const written = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: Extract<Effect, { kind: 'write' | 'resize' }>,
  memory: Memory,
): Promise<WriteOutcome> => {
  const remember = (seen: ObjectCache): void => {
    memory.seen = seen;
  };
  const isWanted = (): boolean =>
    holdsLock(context) &&
    memory.open.some((open) => open.id === effect.id && !(open.kind === 'write' && open.superseded));
  const advanced = effect.kind === 'write' ? await advanceApplication(context, rollout, effect.intent, isWanted) : null;
  if (advanced !== null) return advanced;
  const signal = AbortSignal.timeout(WRITE_DEADLINE_MS);
  const { left, seen } = memory;
  if (effect.kind === 'resize') {
    const intent = { kind: 'workload', stage: { kind: 'raise-autoscaler' } } as const;
    return write(context, rollout, intent, seen, { signal, remember: () => undefined, isWanted });
  }
  memory.left = leftOnceSent(left, effect.intent);
  const outcome = await write(context, rollout, effect.intent, seen, { signal, remember, isWanted, left });
  if (outcome.kind === 'done') memory.left = leftOnceDone(left, effect.intent);
  return outcome;
};

const sample = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: Extract<Effect, { kind: 'query' }>,
  seen: ObjectCache,
  dropped: AbortSignal,
) => {
  if (context.source === null) return [];
  const { metrics, target } = rollout.plan;
  const asked = metrics.filter(({ name }) => effect.metrics.includes(name));
  const raw = effect.points === true ? 'points' : readsArrivals(rollout) ? 'counters' : null;
  const now = context.clock.now();
  const options = { windowMs: effect.windowMs, raw, during: { rollout, now } } as const;
  const queries = bindQueries(asked, context.workload, seen, target, options);
  const signal = AbortSignal.any([dropped, AbortSignal.timeout(READ_DEADLINE_MS)]);
  const samples = await context.source.sample(queries, effect.from, now, signal);
  return samples.map((one) => counted(one, asked, context.workload.isAsleep?.(seen, target, one.arm) === true));
};

const failed = (effect: Effect, now: Ms, reason: string): Event => {
  const answered = { effect: effect.id, now } as const;
  switch (effect.kind) {
    case 'write':
    case 'resize':
      return { ...answered, kind: 'written', outcome: { kind: 'failed', code: 'cluster-unreachable', reason } };
    case 'observe':
      return { ...answered, kind: 'observe-failed', code: 'cluster-unreachable', reason };
    case 'save':
      return { ...answered, kind: 'save-failed', reason };
    case 'query':
      return { ...answered, kind: 'sampled', samples: [] };
    case 'smoke':
      return { ...answered, kind: 'smoked', outcome: { kind: 'unasked', code: 'cluster-unreachable', why: reason } };
    case 'load':
      return { ...answered, kind: 'loaded', rounds: [{ at: now, results: [], trouble: reason }] };
    case 'workflow':
      return { ...answered, kind: 'workflow-seen', outcome: { kind: 'unasked', why: reason, final: false } };
    case 'wake':
      return { ...answered, kind: 'woke' };
    case 'acknowledge':
      return { ...answered, kind: 'acknowledged', done: false };
  }
};
