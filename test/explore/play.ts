import { startFaultProxy } from '../e2e/harness/fault-proxy.ts';
import { MAIL_KEY } from '../sandbox/application.ts';
import type { Sandbox } from '../sandbox/index.ts';
import { randomStream } from '../sandbox/random.ts';
import type { Virtual } from '../sandbox/virtual/index.ts';
import { changeWorld } from './changes.ts';
import { type Journal, keepJournal } from './journal.ts';
import { remainsIn } from './remains.ts';
import { type Asked, type Running, saidBy, startRun } from './runs.ts';
import { type Act, actsOf, type Latency, type Moment, type Schedule, type Word } from './schedule.ts';
import { imageOf, inputsOf, NAMESPACE, OTHER, openShop, RESCUE, SECRET, type Shop } from './shop.ts';
import type { Happened, Ran, Story } from './story.ts';
import { bringTrouble, type Servers } from './troubles.ts';

/** A schedule under way. */
interface Stage {
  readonly sandbox: Shop;
  readonly journal: Journal;
  readonly schedule: Schedule;
  readonly servers: Servers;
  readonly runs: Running[];
  readonly happened: Happened[];
  /** What has begun and is not over. */
  readonly under: Set<Promise<void>>;
}

const LOCK = 'canary-rollout-checkout';

const latencyOf = ({ usualMs, spikes }: Latency, seed: number): (() => number) => {
  const random = randomStream(seed);
  return () => (random() < spikes ? Math.ceil(2_000 * random()) : 1 + Math.floor(usualMs * random()));
};

const begin = (stage: Stage, asked: Omit<Asked, 'name'>): Running => {
  const running = startRun(stage.sandbox, { ...asked, name: `run ${stage.runs.length + 1}` });
  stage.runs.push(running);
  return running;
};

/** Another job that knows the Deployment and where the metrics are, and nothing of weights and images. */
const commandInputs = ({ sandbox, schedule }: Stage, command: string): Asked['inputs'] => {
  const all = inputsOf(schedule.shape, sandbox.prometheus.url);
  const kept = ['deployment', 'namespace', 'prometheus', 'prometheus-headers', 'scrape'];
  return { ...Object.fromEntries(Object.entries(all).filter(([name]) => kept.includes(name))), command };
};

/** What `kubectl annotate --overwrite configmap` does. */
const annotate = ({ sandbox: { cluster } }: Stage, word: Word): void => {
  const found = cluster.get('v1', 'ConfigMap', NAMESPACE, LOCK);
  if (found === null) return;
  const annotations = { ...found.metadata.annotations, 'canary-rollout.github.io/command': word };
  cluster.apply([{ ...found, metadata: { ...found.metadata, annotations } }]);
};

const carryOut = async (stage: Stage, act: Act): Promise<unknown> => {
  const { sandbox, schedule, servers, runs } = stage;
  switch (act.kind) {
    case 'trouble':
      return bringTrouble(servers, act);
    case 'cancel':
      return runs[0]?.cancel();
    case 'kill':
      return runs[0]?.kill(act.hasPost);
    case 'change':
      return stage.journal.byHand(() => changeWorld(sandbox, schedule, act.what));
    case 'sweep':
      return begin(stage, { inputs: commandInputs(stage, 'sweep') }).ended;
    case 'run': {
      const image = act.image === 'same' ? imageOf(schedule.app) : OTHER;
      return begin(stage, { inputs: { ...inputsOf(schedule.shape, sandbox.prometheus.url), image }, as: act.as }).ended;
    }
    case 'command': {
      if (act.by === 'annotation') return annotate(stage, act.word);
      const event = act.by === 'comment' ? { event: saidBy(sandbox, act.word) } : {};
      const as = act.by === 'job of an older run' ? 'older push' : undefined;
      return begin(stage, { inputs: commandInputs(stage, act.word), checkout: imageOf(schedule.app), as, ...event })
        .ended;
    }
  }
};

/** Starts what belongs to a moment. */
const enter = (stage: Stage, moment: Moment): void => {
  for (const happening of stage.schedule.happenings) {
    if (happening.moment !== moment) continue;
    const happen = async (): Promise<void> => {
      await new Promise((resolve) => setTimeout(resolve, happening.afterMs));
      stage.happened.push({ at: Date.now(), act: happening.act });
      await carryOut(stage, happening.act);
    };
    const work = happen().finally(() => stage.under.delete(work));
    stage.under.add(work);
  }
};

/** More than it ever takes: each finishes what the one before had to leave. */
const MOST_RESCUES = 4;

/** The next release of the day, which has to get through whatever was left, halted or not. */
const rescue = async (stage: Stage): Promise<readonly Ran[]> => {
  const { sandbox, schedule } = stage;
  const rescues: Ran[] = [];
  const { shape } = schedule;
  const plain = {
    ...inputsOf({ ...shape, approval: false, metrics: 'none', ahead: null }, sandbox.prometheus.url),
    until: '',
  };
  const release = { ...plain, weights: shape.route === 'selector' ? '' : '50', interval: '1s', image: RESCUE };
  while (remainsIn(sandbox).length > 0 && rescues.length < MOST_RESCUES) {
    rescues.push(await startRun(sandbox, { name: `rescue ${rescues.length + 1}`, inputs: release }).ended);
  }
  return rescues;
};

const openStage = async (schedule: Schedule): Promise<Stage> => {
  const sandbox = await openShop(schedule);
  const servers = {
    api: await startFaultProxy({ upstream: sandbox.cluster.url }),
    metrics: await startFaultProxy({ upstream: sandbox.prometheus.url }),
    github: sandbox.github,
  };
  const journal = keepJournal(sandbox, (moment) => enter(stage, moment));
  const stage: Stage = { sandbox, journal, schedule, servers, runs: [], happened: [], under: new Set() };
  return stage;
};

const playAll = async (stage: Stage): Promise<Pick<Story, 'runs' | 'open' | 'rescues'>> => {
  const { schedule, sandbox, journal, servers, under, runs } = stage;
  const meets = (side: string): boolean => actsOf(schedule, 'trouble').some((trouble) => trouble.side === side);
  const store = meets('metrics') ? servers.metrics.url : sandbox.prometheus.url;
  const inputs = { ...inputsOf(schedule.shape, store), image: imageOf(schedule.app) };
  const first = begin(stage, { inputs, ...(meets('api') && { through: servers }) });
  journal.enter('checking');
  await first.ended;
  journal.enter('over');
  while (under.size > 0) await Promise.all(under);
  const ended = await Promise.all(runs.map((run) => run.ended));
  await settle(sandbox);
  return { runs: ended, open: remainsIn(sandbox), rescues: await rescue(stage) };
};

/** Pods end, and users notice, a moment later. */
const settle = (sandbox: Sandbox): Promise<void> =>
  sandbox.until('the collector', () => remainsIn(sandbox, 'pods').length === 0, 3_000).catch(() => {});

const storyOf = (stage: Stage, startedAt: number): Omit<Story, 'runs' | 'open' | 'rescues'> => {
  const { schedule, sandbox, journal, happened } = stage;
  const { cluster, github, traffic } = sandbox;
  return {
    schedule,
    startedAt,
    happened,
    moments: journal.moments,
    versions: journal.versions,
    users: traffic.records.filter(({ at }) => at >= startedAt),
    writes: cluster.writes(),
    remains: remainsIn(sandbox),
    comments: github.comments,
    reactions: github.reactions,
    statuses: github.statuses,
    violations: github.violations,
    secrets: [SECRET, github.token, MAIL_KEY, btoa(MAIL_KEY)],
  };
};

/** Plays a schedule from the same start, whatever was played before it. */
export const play = async (virtual: Virtual, schedule: Schedule): Promise<Story> => {
  await virtual.restart(schedule.seed);
  virtual.latency(latencyOf(schedule.latency, schedule.seed));
  return virtual.during(async () => {
    const stage = await openStage(schedule);
    const startedAt = Date.now();
    try {
      const played = await playAll(stage);
      await settle(stage.sandbox);
      return { ...played, ...storyOf(stage, startedAt) };
    } finally {
      stage.servers.api.stop();
      stage.servers.metrics.stop();
      stage.sandbox.whole?.close();
      await stage.sandbox.stop();
    }
  });
};
