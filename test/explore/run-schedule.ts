import { auditRecord } from '../audit/index.ts';
import { startFaultProxy } from '../e2e/harness/fault-proxy.ts';
import type { Sandbox } from '../sandbox/index.ts';
import { createRandomStream } from '../sandbox/random.ts';
import type { VirtualEnvironment } from '../sandbox/virtual/index.ts';
import { applyExternalChange } from './changes.ts';
import { findHarmLimit } from './invariants/analysis.ts';
import { type ObjectJournal, startJournal } from './journal.ts';
import { listRolloutLeftovers } from './leftovers.ts';
import { type ActiveRun, type ExploreRunRequest, postCommandComment, startExploreRun } from './runs.ts';
import {
  type CommandWord,
  type EventAction,
  listScheduledActions,
  type NetworkLatency,
  type Schedule,
  type TriggerPhase,
} from './schedule.ts';
import { type FaultableServers, injectServerFault } from './server-faults.ts';
import {
  buildInputsForShape,
  getImageForBehaviour,
  RECOVERY_IMAGE,
  SECOND_RUN_IMAGE,
  SHOP_NAMESPACE,
  type ShopSandbox,
  startShopSandbox,
} from './shop.ts';
import type { FiredEvent, RunRecord, ScheduleTrace } from './trace.ts';

/** The state of a schedule that is being run. */
interface ScheduleRun {
  readonly sandbox: ShopSandbox;
  readonly journal: ObjectJournal;
  readonly schedule: Schedule;
  readonly servers: FaultableServers;
  readonly runs: ActiveRun[];
  readonly firedEvents: FiredEvent[];
  /** The events that have been scheduled but have not finished. */
  readonly pendingEvents: Set<Promise<void>>;
}

const STATE_CONFIGMAP = 'canary-rollout-checkout';

const createLatencySampler = ({ usualMs, spikes }: NetworkLatency, seed: number): (() => number) => {
  const random = createRandomStream(seed);
  return () => (random() < spikes ? Math.ceil(2_000 * random()) : 1 + Math.floor(usualMs * random()));
};

const startNumberedRun = (scheduleRun: ScheduleRun, request: Omit<ExploreRunRequest, 'name'>): ActiveRun => {
  const running = startExploreRun(scheduleRun.sandbox, { ...request, name: `run ${scheduleRun.runs.length + 1}` });
  scheduleRun.runs.push(running);
  return running;
};

/** Builds the inputs of a command job, which names the Deployment and the metrics provider but no weights or image. */
const buildCommandInputs = ({ sandbox, schedule }: ScheduleRun, command: string): ExploreRunRequest['inputs'] => {
  const releaseInputs = buildInputsForShape(schedule.shape, sandbox.prometheus.url);
  const keptNames = ['deployment', 'namespace', 'prometheus', 'prometheus-headers', 'scrape'];
  return { ...Object.fromEntries(Object.entries(releaseInputs).filter(([name]) => keptNames.includes(name))), command };
};

/** Sends a command, as `kubectl annotate --overwrite configmap` would. */
const annotateCommand = ({ sandbox: { cluster } }: ScheduleRun, word: CommandWord): void => {
  const configMap = cluster.get('v1', 'ConfigMap', SHOP_NAMESPACE, STATE_CONFIGMAP);
  if (configMap === null) return;
  const annotations = { ...configMap.metadata.annotations, 'canary-rollout.github.io/command': word };
  cluster.apply([{ ...configMap, metadata: { ...configMap.metadata, annotations } }]);
};

const performEventAction = async (scheduleRun: ScheduleRun, action: EventAction): Promise<unknown> => {
  const { sandbox, schedule, servers, runs } = scheduleRun;
  switch (action.kind) {
    case 'trouble':
      return injectServerFault(servers, action);
    case 'cancel':
      return runs[0]?.cancel();
    case 'kill':
      return runs[0]?.kill(action.hasPost);
    case 'change':
      return scheduleRun.journal.byHand(() => applyExternalChange(sandbox, schedule, action.change));
    case 'sweep':
      return startNumberedRun(scheduleRun, { inputs: buildCommandInputs(scheduleRun, 'sweep') }).ended;
    case 'run': {
      const image = action.image === 'same' ? getImageForBehaviour(schedule.app) : SECOND_RUN_IMAGE;
      return startNumberedRun(scheduleRun, {
        inputs: { ...buildInputsForShape(schedule.shape, sandbox.prometheus.url), image },
        as: action.as,
      }).ended;
    }
    case 'command': {
      if (action.by === 'annotation') return annotateCommand(scheduleRun, action.word);
      const event = action.by === 'comment' ? { event: postCommandComment(sandbox, action.word) } : {};
      const as = action.by === 'job of an older run' ? 'older push' : undefined;
      return startNumberedRun(scheduleRun, {
        inputs: buildCommandInputs(scheduleRun, action.word),
        checkout: getImageForBehaviour(schedule.app),
        as,
        ...event,
      }).ended;
    }
  }
};

/** Starts the timers of the events that are scheduled for this phase. */
const startPhaseEvents = (scheduleRun: ScheduleRun, moment: TriggerPhase): void => {
  for (const event of scheduleRun.schedule.events) {
    if (event.moment !== moment) continue;
    const fireEvent = async (): Promise<void> => {
      await new Promise((resolve) => setTimeout(resolve, event.afterMs));
      scheduleRun.firedEvents.push({ at: Date.now(), action: event.action });
      await performEventAction(scheduleRun, event.action);
    };
    const work = fireEvent().finally(() => scheduleRun.pendingEvents.delete(work));
    scheduleRun.pendingEvents.add(work);
  }
};

/** More releases than recovery ever needs. Each finishes the work that the previous one had to leave. */
const MAX_RECOVERY_RELEASES = 4;

/**
 * Runs further releases until nothing is left behind. They must cope with any leftovers, including a halted rollout.
 */
const runRecoveryReleases = async (scheduleRun: ScheduleRun): Promise<readonly RunRecord[]> => {
  const { sandbox, schedule } = scheduleRun;
  const rescues: RunRecord[] = [];
  const { shape } = schedule;
  const baseInputs = {
    ...buildInputsForShape({ ...shape, approval: false, metrics: 'none', earlyExposure: null }, sandbox.prometheus.url),
    until: '',
  };
  const release = {
    ...baseInputs,
    weights: shape.route === 'selector' ? '' : '50',
    interval: '1s',
    image: RECOVERY_IMAGE,
  };
  while (listRolloutLeftovers(sandbox).length > 0 && rescues.length < MAX_RECOVERY_RELEASES) {
    rescues.push(await startExploreRun(sandbox, { name: `rescue ${rescues.length + 1}`, inputs: release }).ended);
  }
  return rescues;
};

const setUpScheduleRun = async (schedule: Schedule): Promise<ScheduleRun> => {
  const sandbox = await startShopSandbox(schedule);
  const servers = {
    api: await startFaultProxy({ upstream: sandbox.cluster.url }),
    metrics: await startFaultProxy({ upstream: sandbox.prometheus.url }),
    github: sandbox.github,
  };
  const journal = startJournal(sandbox, (moment) => startPhaseEvents(scheduleRun, moment));
  const scheduleRun: ScheduleRun = {
    sandbox,
    journal,
    schedule,
    servers,
    runs: [],
    firedEvents: [],
    pendingEvents: new Set(),
  };
  return scheduleRun;
};

const runAllReleases = async (
  scheduleRun: ScheduleRun,
): Promise<Pick<ScheduleTrace, 'runs' | 'open' | 'recoveryRuns'>> => {
  const { schedule, sandbox, journal, servers, pendingEvents, runs } = scheduleRun;
  const hasFaultOn = (side: string): boolean =>
    listScheduledActions(schedule, 'trouble').some((trouble) => trouble.side === side);
  const metricsUrl = hasFaultOn('metrics') ? servers.metrics.url : sandbox.prometheus.url;
  const inputs = { ...buildInputsForShape(schedule.shape, metricsUrl), image: getImageForBehaviour(schedule.app) };
  const firstRun = startNumberedRun(scheduleRun, { inputs, ...(hasFaultOn('api') && { through: servers }) });
  journal.enter('checking');
  await firstRun.ended;
  journal.enter('over');
  while (pendingEvents.size > 0) await Promise.all(pendingEvents);
  const runRecords = await Promise.all(runs.map((run) => run.ended));
  await waitForPodCleanup(sandbox);
  return {
    runs: runRecords,
    open: listRolloutLeftovers(sandbox),
    recoveryRuns: await runRecoveryReleases(scheduleRun),
  };
};

/** Waits briefly for the canary's pods to be garbage-collected, so that any effect on users is recorded. */
const waitForPodCleanup = (sandbox: Sandbox): Promise<void> =>
  sandbox.until('garbage collection', () => listRolloutLeftovers(sandbox, 'pods').length === 0, 3_000).catch(() => {});

const collectTrace = (
  scheduleRun: ScheduleRun,
  startedAt: number,
): Omit<ScheduleTrace, 'runs' | 'open' | 'recoveryRuns' | 'auditFaults'> => {
  const { schedule, sandbox, journal, firedEvents } = scheduleRun;
  const { cluster, github, traffic } = sandbox;
  return {
    schedule,
    startedAt,
    firedEvents,
    moments: journal.moments,
    versions: journal.versions,
    users: traffic.records.filter(({ at }) => at >= startedAt),
    writes: cluster.writes(),
    leftovers: listRolloutLeftovers(sandbox),
    comments: github.comments,
    reactions: github.reactions,
    statuses: github.statuses,
    violations: github.violations,
  };
};

/** Runs a schedule from a clean start, whatever ran before it. */
export const runSchedule = async (virtual: VirtualEnvironment, schedule: Schedule): Promise<ScheduleTrace> => {
  await virtual.restart(schedule.seed);
  virtual.latency(createLatencySampler(schedule.latency, schedule.seed));
  return virtual.during(async () => {
    const scheduleRun = await setUpScheduleRun(schedule);
    const startedAt = Date.now();
    try {
      const releases = await runAllReleases(scheduleRun);
      await waitForPodCleanup(scheduleRun.sandbox);
      const auditFaults = auditRecord(scheduleRun.sandbox.recorder.read(), findHarmLimit(schedule));
      return { ...releases, ...collectTrace(scheduleRun, startedAt), auditFaults };
    } finally {
      scheduleRun.servers.api.stop();
      scheduleRun.servers.metrics.stop();
      scheduleRun.sandbox.whole?.close();
      await scheduleRun.sandbox.close();
    }
  });
};
