import { startAction } from '../harness/action.ts';
import { claimNoneLost, claimRestored, claimStatus } from '../harness/case.ts';
import { annotate } from '../harness/command.ts';
import { during, NEW, openRelease, UNTOUCHED } from '../harness/interrupted.ts';
import type { Context } from '../harness/shop.ts';
import { median, spread } from '../harness/statistics.ts';
import type { Suite } from '../harness/suite.ts';

const NAMESPACE = 'blue-green';
const REPETITIONS = { full: 10, short: 3 } as const;
/** The new version serves all traffic for this long before the test aborts the rollout. */
const ABORT_AFTER_SWITCH_MS = 3000;

const runBlueGreenSuite = async (context: Context): Promise<void> => {
  const { claims, full } = context;
  const { opened, inputs, weights } = await openRelease(context, NAMESPACE, 200);
  const abortLatencies: number[] = [];
  for (let attempt = 0; attempt < REPETITIONS[full ? 'full' : 'short']; attempt += 1) {
    const blueGreenInputs = { ...inputs, strategy: 'blue-green', weights: '5', interval: '3s', 'keep-stable': '10m' };
    const action = startAction(blueGreenInputs, context.github.url);
    await during(context, action, 'the switch', async () => {
      const { weight, from } = weights.held().at(-1) ?? { weight: 0, from: 0 };
      return weight === 1 && Date.now() - from > ABORT_AFTER_SWITCH_MS;
    });
    const abortedAt = Date.now();
    await annotate(context.kube, NAMESPACE, 'abort');
    claimStatus(context, await action.done, 'aborted', 'aborted-by-user', 1);
    const lastCanaryResponseAt =
      opened.traffic.answers.findLast(({ version }) => version === NEW)?.endedAt ?? Number.NaN;
    abortLatencies.push(Math.round(lastCanaryResponseAt - abortedAt));
    await claimRestored(context, opened, UNTOUCHED);
  }
  weights.stop();
  claims.claim(
    'an abort after the switch has the old version back within a second',
    median(abortLatencies) < 1000,
    spread(abortLatencies, 'ms'),
  );
  claimNoneLost(context, await opened.traffic.end());
};

export const blueGreen: Suite = {
  name: 'blue-green',
  title: 'everything moves at once, and is back on the old version within a second of an abort',
  alone: false,
  run: runBlueGreenSuite,
};
