import { type Act, type Happening, QUICK_MS, type Schedule, type Shape } from './schedule.ts';

const seconds = (ms: number): string => `${ms / 1000} s`;

const actText = (act: Act): string => {
  switch (act.kind) {
    case 'trouble':
      return `trouble with ${act.side}: ${act.fault}, for ${seconds(act.forMs)}`;
    case 'cancel':
      return 'the run is cancelled';
    case 'kill':
      return `the run is killed, ${act.hasPost ? 'its machine lives and runs the post step' : 'and its machine with it'}`;
    case 'command':
      return `${act.word}, by ${act.by}`;
    case 'change':
      return act.what;
    case 'run':
      return `${act.as ?? 'another run'}, of ${act.image === 'same' ? 'the same image' : 'another image'}`;
    case 'sweep':
      return 'a sweep';
  }
};

const happeningText = ({ moment, afterMs, act }: Happening): string =>
  `${afterMs === 0 ? 'at' : `${seconds(afterMs)} after`} ${moment}: ${actText(act)}`;

const shapeText = ({ route, metrics, weights, intervalMs, ...special }: Shape): string => {
  const { promoteAt, until, approval, onCancel, ahead, whole } = special;
  return [
    `${route}, ${metrics === 'none' ? 'without metrics' : `judged by ${metrics}`}`,
    `${weights.join(', ')} % for ${seconds(intervalMs)} each`,
    ...(whole === undefined ? [] : [`the whole application, by ${whole}`]),
    ...(ahead === null ? [] : [`with ${ahead}`]),
    ...(special.hasLoad ? ['with load'] : []),
    ...(promoteAt === '100' ? [] : [`promote-at: ${promoteAt}`]),
    ...(until === null ? [] : [`until: ${until}`]),
    ...(special.sticky ? ['sticky'] : []),
    ...(special.holdsFailed ? ['on-failure: hold'] : []),
    ...(approval ? ['the first step needs an approval'] : []),
    ...(onCancel === 'rollback' ? [] : [`on-cancel: ${onCancel}`]),
  ].join('; ');
};

/** A schedule as a person would tell it, line by line. */
export const linesOf = ({ app, shape, latency, confirmsMs, happenings }: Schedule): readonly string[] => [
  `a version that ${app === 'good' ? 'is good' : app === 'slow' ? 'is slow' : app}: ${shapeText(shape)}`,
  ...(latency.spikes === 0 ? [] : [`${latency.spikes * 100} % of all pieces take up to 2 s`]),
  ...(confirmsMs === QUICK_MS ? [] : [`the router confirms after ${seconds(confirmsMs)}`]),
  ...happenings.map(happeningText),
];
