import {
  type EventAction,
  FAST_CONFIRMATION_MS,
  type ReleaseShape,
  type Schedule,
  type ScheduledEvent,
} from './schedule.ts';

const formatSeconds = (ms: number): string => `${ms / 1000} s`;

const describeEventAction = (act: EventAction): string => {
  switch (act.kind) {
    case 'trouble':
      return `${act.side} fault: ${act.fault}, for ${formatSeconds(act.forMs)}`;
    case 'cancel':
      return 'the run is cancelled';
    case 'kill':
      return `the run is killed, ${act.hasPost ? 'but its runner survives and runs the post step' : 'and its runner dies with it'}`;
    case 'command':
      return `${act.word} command, sent by ${act.by}`;
    case 'change':
      return act.what;
    case 'run':
      return `${act.as ?? 'another run'}, of ${act.image === 'same' ? 'the same image' : 'another image'}`;
    case 'sweep':
      return 'a sweep';
  }
};

const describeScheduledEvent = ({ moment, afterMs, act }: ScheduledEvent): string =>
  `${afterMs === 0 ? 'at' : `${formatSeconds(afterMs)} after`} ${moment}: ${describeEventAction(act)}`;

const describeReleaseShape = ({ route, metrics, weights, intervalMs, ...options }: ReleaseShape): string => {
  const { promoteAt, until, approval, onCancel, ahead, whole } = options;
  return [
    `${route}, ${metrics === 'none' ? 'without metrics' : `analysed with ${metrics} metrics`}`,
    `weights ${weights.join(', ')}% for ${formatSeconds(intervalMs)} each`,
    ...(whole === undefined ? [] : [`a whole release with ${whole}`]),
    ...(ahead === null ? [] : [`with ${ahead}`]),
    ...(options.hasLoad ? ['with load'] : []),
    ...(promoteAt === '100' ? [] : [`promote-at: ${promoteAt}`]),
    ...(until === null ? [] : [`until: ${until}`]),
    ...(options.sticky ? ['sticky'] : []),
    ...(options.holdsFailed ? ['on-failure: hold'] : []),
    ...(approval ? ['the first step needs an approval'] : []),
    ...(onCancel === 'rollback' ? [] : [`on-cancel: ${onCancel}`]),
  ].join('; ');
};

/** Describes a schedule in plain words, one line for each aspect and event. */
export const describeSchedule = ({ app, shape, latency, confirmsMs, happenings }: Schedule): readonly string[] => [
  `a version that ${app === 'good' || app === 'slow' ? `is ${app}` : app}: ${describeReleaseShape(shape)}`,
  ...(latency.spikes === 0 ? [] : [`${latency.spikes * 100}% of network packets are delayed by up to 2 s`]),
  ...(confirmsMs === FAST_CONFIRMATION_MS
    ? []
    : [`the router confirms a route change after ${formatSeconds(confirmsMs)}`]),
  ...happenings.map(describeScheduledEvent),
];
