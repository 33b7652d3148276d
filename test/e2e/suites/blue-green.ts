import { startAction } from '../harness/action.ts';
import { expectClusterRestored, expectNoLostRequests, expectRunStatus } from '../harness/case.ts';
import { annotateStateWithCommand } from '../harness/command.ts';
import { APP_OBJECT_NAMES, NEW_VERSION, prepareWatchedRelease, waitWhileActionRuns } from '../harness/interrupted.ts';
import type { SuiteContext } from '../harness/shop.ts';
import { computeSampleMedian, formatMedianAndRange } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';

const NAMESPACE = 'blue-green';
const REPETITIONS = { full: 10, short: 3 } as const;
/** The new version serves all traffic for this long before the test aborts the rollout. */
const ABORT_AFTER_SWITCH_MS = 3000;

const runBlueGreenSuite = async (context: SuiteContext): Promise<void> => {
  const { claims, full } = context;
  const { opened, inputs, weights } = await prepareWatchedRelease(context, NAMESPACE, 200);
  const abortLatencies: number[] = [];
  for (let attempt = 0; attempt < REPETITIONS[full ? 'full' : 'short']; attempt += 1) {
    const blueGreenInputs = { ...inputs, strategy: 'blue-green', weights: '5', interval: '3s', 'keep-stable': '10m' };
    const action = startAction(blueGreenInputs, context.github.url);
    await waitWhileActionRuns(context, action, 'the switch of all traffic to the new version', async () => {
      const { weight, from } = weights.held().at(-1) ?? { weight: 0, from: 0 };
      return weight === 1 && Date.now() - from > ABORT_AFTER_SWITCH_MS;
    });
    const abortedAt = Date.now();
    await annotateStateWithCommand(context.kube, NAMESPACE, 'abort');
    expectRunStatus(context, await action.done, 'aborted', 'aborted-by-user', 1);
    const lastCanaryResponseAt =
      opened.traffic.answers.findLast(({ version }) => version === NEW_VERSION)?.endedAt ?? Number.NaN;
    abortLatencies.push(Math.round(lastCanaryResponseAt - abortedAt));
    await expectClusterRestored(context, opened, APP_OBJECT_NAMES);
  }
  weights.stop();
  claims.claim(
    "the median time from an abort to the new version's last response is under 1 s",
    computeSampleMedian(abortLatencies) < 1000,
    formatMedianAndRange(abortLatencies, 'ms'),
  );
  expectNoLostRequests(context, await opened.traffic.end());
};

export const blueGreenSuite: E2eSuite = {
  name: 'blue-green',
  title: 'blue-green switches all traffic at once, and an abort returns it to the old version within a second',
  runsAlone: false,
  run: runBlueGreenSuite,
};
