// Releases two apps without a `metrics` input. The counters of one are unusable, and the other has none.
import type { ActionInputs } from '../harness/action.ts';
import { getValueAtPath } from '../harness/json.ts';
import { expectReleaseOutcome, formatReleaseOutcome } from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import type { CaseNamespace, RealNodeSetup } from './scene.ts';

const USERS = { rps: 12, payShare: 0.1 } as const;

const FLASK: RealNodeSetup = { app: 'flask', workers: 4, loads: [USERS] };
const FLASK_INPUTS: ActionInputs = { metrics: '', interval: '30s' };
const PHP: RealNodeSetup = { app: 'php', replicas: 3, loads: [{ ...USERS, direct: true, keepAlive: false }] };
const PHP_INPUTS: ActionInputs = { metrics: '', prometheus: '', route: 'replicas', weights: '25, 50' };

const createGoodCase = (inputs: ActionInputs) => async (scene: CaseNamespace) => {
  const release = await scene.release('v2', inputs);
  expectReleaseOutcome(scene, release, 'promoted, completed');
  const cause = getValueAtPath(release.run.result, 'notAnalysedCause');
  scene.claim('the canary is analysed', getValueAtPath(release.run.result, 'analysed') === true, String(cause));
};

const createFailingCase = (inputs: ActionInputs) => async (scene: CaseNamespace) =>
  expectReleaseOutcome(scene, await scene.release('fail-pay', inputs), 'rolled-back, metric-failed');

/** Requests that hang use up the workers, so the readiness probe may fail before a metric does. */
const createHangingCase = (tag: string, inputs: ActionInputs) => async (scene: CaseNamespace) => {
  const outcome = formatReleaseOutcome(await scene.release(tag, inputs));
  scene.claim(`${tag} is rolled back`, outcome.startsWith('rolled-back'), outcome);
};

export const DEFAULT_SOURCE_CASES: readonly RealNodeCase[] = [
  { name: 'flask-good', title: 'no `metrics`; four gunicorn workers', ...FLASK, play: createGoodCase(FLASK_INPUTS) },
  { name: 'flask-500', title: 'no `metrics`; one route fails', ...FLASK, play: createFailingCase(FLASK_INPUTS) },
  {
    name: 'flask-hang',
    title: 'no `metrics`; one route hangs',
    ...FLASK,
    play: createHangingCase('hang-pay', FLASK_INPUTS),
  },
  { name: 'php-good', title: "only Apache's access log", ...PHP, play: createGoodCase(PHP_INPUTS) },
  { name: 'php-500', title: 'only the access log; one route fails', ...PHP, play: createFailingCase(PHP_INPUTS) },
  {
    name: 'php-hang',
    title: "only the access log; users' requests hang",
    ...PHP,
    play: createHangingCase('hang', PHP_INPUTS),
  },
];
