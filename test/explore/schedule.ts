/** What the first release's saved state says, `checking` before there is any, `over` once its run has ended. */
export type Moment = 'checking' | 'preparing' | 'progressing' | 'promoting' | 'committed' | 'rolling-back' | 'over';

export type Side = 'api' | 'metrics' | 'github';

export type Change =
  | 'weights edited'
  | 'entry removed'
  | 'template edited'
  | 'stable scaled'
  | 'stable shrunk'
  | 'canary deleted'
  | 'canary pod dies'
  | 'canary evicted'
  | 'tag moved'
  | 'stable paused'
  | 'stable restarted'
  | 'incident'
  | 'router stands still';

export type Act =
  | { readonly kind: 'trouble'; readonly side: Side; readonly fault: string; readonly forMs: number }
  | { readonly kind: 'cancel' }
  /** With its machine alive the post step runs. */
  | { readonly kind: 'kill'; readonly hasPost: boolean }
  | {
      readonly kind: 'command';
      readonly word: Word;
      readonly by: 'annotation' | 'job' | 'comment' | 'job of an older run';
    }
  | { readonly kind: 'change'; readonly what: Change }
  /** `as`: absent for a later job of the first run. */
  | { readonly kind: 'run'; readonly image: 'same' | 'other'; readonly as?: 'older push' | 're-run' }
  | { readonly kind: 'sweep' };

export type Word = 'pause' | 'resume' | 'promote' | 'abort';

/** Something that happens once, so long after the first release came to a moment; never when it does not come there. */
export interface Happening {
  readonly moment: Moment;
  readonly afterMs: number;
  readonly act: Act;
}

/** What becomes of the new version's users. */
export type App = 'good' | 'fails half' | 'fails a fifth' | 'slow' | 'crashes';

export interface Shape {
  readonly route: 'httproute' | 'grpcroute' | 'replicas' | 'selector';
  readonly metrics: 'counted' | 'latency' | 'query' | 'scrape' | 'none';
  /** In percent, rising. */
  readonly weights: readonly number[];
  readonly intervalMs: number;
  readonly promoteAt: '100' | 'last-step';
  readonly until: 'promotion' | 'first weight' | null;
  /** The first step needs somebody's word. */
  readonly approval: boolean;
  readonly onCancel: 'rollback' | 'keep';
  /** `on-failure: hold`. */
  readonly holdsFailed?: true;
  /** With `load`. */
  readonly hasLoad?: true;
  readonly sticky?: true;
  /** How the new version is met before the first weight. */
  readonly ahead: 'preview' | 'match' | 'mirror' | null;
  /** How config, a worker and a migration are released with it; absent: the Deployment alone. */
  readonly whole?: 'apply' | 'helm' | 'helm with its route' | 'followers';
}

/** How long pieces of requests and answers take one way. */
export interface Latency {
  readonly usualMs: number;
  /** Share of pieces that take up to two seconds. */
  readonly spikes: number;
}

/** Everything that makes one release differ from another. A value: the same one is the same story. */
export interface Schedule {
  readonly seed: number;
  readonly app: App;
  readonly shape: Shape;
  readonly latency: Latency;
  /** How long the router takes to confirm what it was asked. */
  readonly confirmsMs: number;
  readonly happenings: readonly Happening[];
}

/** Of a router that is at ease. */
export const QUICK_MS = 30;

export const PLAIN: Shape = {
  route: 'httproute',
  metrics: 'counted',
  weights: [20, 60],
  intervalMs: 2_000,
  promoteAt: '100',
  until: null,
  approval: false,
  onCancel: 'rollback',
  ahead: null,
};

export const isBad = ({ app }: Schedule): boolean => app !== 'good';

export const actsOf = <Kind extends Act['kind']>(
  { happenings }: Schedule,
  kind: Kind,
): readonly Extract<Act, { kind: Kind }>[] =>
  happenings.flatMap(({ act }) => (act.kind === kind ? [act as Extract<Act, { kind: Kind }>] : []));
