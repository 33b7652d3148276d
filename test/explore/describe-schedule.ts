import {
  type EventAction,
  FAST_CONFIRMATION_MS,
  type ReleaseShape,
  type Schedule,
  type ScheduledEvent,
} from './schedule.ts';

const formatSeconds = (ms: number): string => `${ms / 1000} s`;

const describeEventAction = (action: EventAction): string => {
  switch (action.kind) {
    case 'trouble':
      return `${action.side} fault: ${action.fault}, for ${formatSeconds(action.forMs)}`;
    case 'cancel':
      return 'the run is cancelled';
    case 'kill':
      return `the run is killed, ${action.hasPost ? 'but its runner survives and runs the post step' : 'and its runner dies with it'}`;
    case 'command':
      return `${action.word} command, sent by ${action.by}`;
    case 'change':
      return action.change;
    case 'run':
      return `${action.as ?? 'another run'}, of ${action.image === 'same' ? 'the same image' : 'another image'}`;
    case 'sweep':
      return 'a sweep';
  }
};

const describeScheduledEvent = ({ moment, afterMs, action }: ScheduledEvent): string =>
  `${afterMs === 0 ? 'at' : `${formatSeconds(afterMs)} after`} ${moment}: ${describeEventAction(action)}`;

const describeReleaseShape = ({ route, metrics, weights, intervalMs, ...options }: ReleaseShape): string => {
  const { promoteAt, until, approval, onCancel, earlyExposure, whole } = options;
  return [
    `${route}, ${metrics === 'none' ? 'without metrics' : `analysed with ${metrics} metrics`}`,
    `weights ${weights.join(', ')}% for ${formatSeconds(intervalMs)} each`,
    ...(whole === undefined ? [] : [`a whole release with ${whole}`]),
    ...(earlyExposure === null ? [] : [`with ${earlyExposure}`]),
    ...(options.hasSecondService ? ['with a second service'] : []),
    ...(options.hasLoad ? ['with load'] : []),
    ...(promoteAt === '100' ? [] : [`promote-at: ${promoteAt}`]),
    ...(until === null ? [] : [`until: ${until}`]),
    ...(options.endsAtVerdict ? ['until: verdict'] : []),
    ...(options.sticky ? ['sticky'] : []),
    ...(options.holdsFailed ? ['on-failure: hold'] : []),
    ...(approval ? ['the first step needs an approval'] : []),
    ...(onCancel === 'rollback' ? [] : [`on-cancel: ${onCancel}`]),
  ].join('; ');
};

/** Describes a schedule in plain words, one line for each aspect and event. */
export const describeSchedule = ({ app, shape, latency, confirmsMs, events }: Schedule): readonly string[] => [
  `a version that ${app === 'good' || app === 'slow' ? `is ${app}` : app}: ${describeReleaseShape(shape)}`,
  ...(latency.spikes === 0 ? [] : [`${latency.spikes * 100}% of network packets are delayed by up to 2 s`]),
  ...(confirmsMs === FAST_CONFIRMATION_MS
    ? []
    : [`the router confirms a route change after ${formatSeconds(confirmsMs)}`]),
  ...events.map(describeScheduledEvent),
];
