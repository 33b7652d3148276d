/**
 * The phase in the first release's saved state. It is `checking` before there is a state, and `over` once the run has
 * ended.
 */
export type TriggerPhase =
  'checking' | 'preparing' | 'progressing' | 'promoting' | 'committed' | 'rolling-back' | 'over';

export type FaultyServer = 'api' | 'metrics' | 'github';

export type ExternalChange =
  | 'weights edited'
  | 'entry removed'
  | 'template edited'
  | 'stable scaled'
  | 'stable shrunk'
  | 'canary deleted'
  | 'canary pod dies'
  | 'canary evicted'
  | 'stable pod evicted'
  | 'nodes are slow'
  | 'image is late'
  | 'tag moved'
  | 'stable paused'
  | 'stable restarted'
  | 'incident'
  | 'router stands still';

/** What a busy cluster does by itself. None of it is the fault of a version. */
export const CLUSTER_CHANGES: readonly ExternalChange[] = [
  'canary evicted',
  'stable pod evicted',
  'stable scaled',
  'nodes are slow',
  'image is late',
];

export type EventAction =
  | { readonly kind: 'trouble'; readonly side: FaultyServer; readonly fault: string; readonly forMs: number }
  | { readonly kind: 'cancel' }
  /** With `hasPost`, the runner survives the kill and runs the post step. */
  | { readonly kind: 'kill'; readonly hasPost: boolean }
  | {
      readonly kind: 'command';
      readonly word: CommandWord;
      readonly by: 'annotation' | 'job' | 'comment' | 'job of an older run';
    }
  | { readonly kind: 'change'; readonly change: ExternalChange }
  /** Starts another run. If `as` is unset, it is a later job of the first workflow run. */
  | { readonly kind: 'run'; readonly image: 'same' | 'other'; readonly as?: 'older push' | 're-run' }
  | { readonly kind: 'sweep' };

export type CommandWord = 'pause' | 'resume' | 'promote' | 'abort';

/**
 * An event that fires once, `afterMs` after the first release reaches a phase. It never fires if the phase is not
 * reached.
 */
export interface ScheduledEvent {
  readonly moment: TriggerPhase;
  readonly afterMs: number;
  readonly action: EventAction;
}

/** The way in which the new version behaves towards its users. */
export type NewVersionBehaviour = 'good' | 'fails half' | 'fails a fifth' | 'slow' | 'crashes';

export interface ReleaseShape {
  readonly route: 'httproute' | 'grpcroute' | 'replicas' | 'selector';
  readonly metrics: 'counted' | 'latency' | 'query' | 'scrape' | 'none';
  /** The steps' weights in percent, in ascending order. */
  readonly weights: readonly number[];
  readonly intervalMs: number;
  readonly promoteAt: '100' | 'last-step';
  readonly until: 'promotion' | 'first weight' | null;
  /** `until: verdict`, which unlike the other values needs no `resume`. */
  readonly endsAtVerdict?: true;
  /** True if the first step needs an approval. */
  readonly approval: boolean;
  readonly onCancel: 'rollback' | 'keep';
  /** Set if the release uses `on-failure: hold`. */
  readonly holdsFailed?: true;
  /** Set if the release uses the `load` input. */
  readonly hasLoad?: true;
  readonly sticky?: true;
  /** The way in which the new version gets traffic before the first weight, if any. */
  readonly earlyExposure: 'preview' | 'match' | 'mirror' | null;
  /** The method that also releases config, a worker and a migration. If unset, only the Deployment is released. */
  readonly whole?: 'apply' | 'helm' | 'helm with its route' | 'followers';
  /** Set if the step also names a second service, whose new version is always good. It needs `apply` or Helm. */
  readonly hasSecondService?: true;
}

/** The one-way network latency of each part of a request or response. */
export interface NetworkLatency {
  readonly usualMs: number;
  /** The share of parts that are delayed by up to two seconds. */
  readonly spikes: number;
}

/** Everything that distinguishes one simulated release from another. The same schedule always gives the same trace. */
export interface Schedule {
  readonly seed: number;
  readonly app: NewVersionBehaviour;
  readonly shape: ReleaseShape;
  readonly latency: NetworkLatency;
  /** The time that the router takes to confirm a route change. */
  readonly confirmsMs: number;
  readonly events: readonly ScheduledEvent[];
}

/** The confirmation delay of a router that is not under load. */
export const FAST_CONFIRMATION_MS = 30;

export const BASIC_RELEASE_SHAPE: ReleaseShape = {
  route: 'httproute',
  metrics: 'counted',
  weights: [20, 60],
  intervalMs: 2_000,
  promoteAt: '100',
  until: null,
  approval: false,
  onCancel: 'rollback',
  earlyExposure: null,
};

export const hasBadVersion = ({ app }: Schedule): boolean => app !== 'good';

export const listScheduledActions = <Kind extends EventAction['kind']>(
  { events }: Schedule,
  kind: Kind,
): readonly Extract<EventAction, { kind: Kind }>[] =>
  events.flatMap(({ action }) => (action.kind === kind ? [action as Extract<EventAction, { kind: Kind }>] : []));
