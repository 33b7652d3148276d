import { type ActionInputs, type ActionRun, formatLogTail } from '../harness/action.ts';
import { type AuditEvent, readAuditEvents } from '../harness/audit.ts';
import {
  type E2eCase,
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  expectTrafficSplits,
  openCase,
  runActionOnStack,
  runActionWatchingWeights,
} from '../harness/case.ts';
import { getArrayAtPath, getNumberAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildPresetMetricsInput, expectTraefikPresetResults } from '../harness/presets.ts';
import { createAccountWithPermissions, parsePrintedPermissions } from '../harness/roles.ts';
import { buildShortReleaseInputs, HTTP_METRICS, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import type { WeightSpan } from '../harness/weight-watch.ts';

const WEIGHTS = [5, 20, 50] as const;
/** The next weight needs no more pods, so this step has only the requests that recur. */
const LONG_STEP = { weight: 5, interval: '62s' } as const;
/** The budget for API requests during a step, from docs/decisions/rollout.md. */
const MAX_API_REQUESTS_PER_MINUTE = 60;

/** Returns the shop with a ServiceAccount that has only the Role that `plan` prints. */
const grantPlannedRole = async (
  context: SuiteContext,
  { shop }: E2eCase,
  inputs: ActionInputs,
): Promise<E2eCase['shop']> => {
  const plan = await runActionOnStack(context, { ...inputs, command: 'plan' });
  const permissions = parsePrintedPermissions(plan.summary);
  if (permissions.length === 0) throw new Error(`\`command: plan\` printed no Role: ${formatLogTail(plan)}`);
  const kubeconfig = await createAccountWithPermissions(context, shop.namespace, 'least', permissions);
  return { ...shop, kubeconfig, user: `system:serviceaccount:${shop.namespace}:least` };
};

/**
 * Counts the API requests in one whole minute of the long step, from a second after its weight was written. Polls,
 * saves and Lease renewals are seconds apart, so a shorter step can hold all of them or none.
 */
const countApiRequestsInOneMinute = (events: readonly AuditEvent[], held: readonly WeightSpan[]): number => {
  const from = (held.find(({ weight }) => Math.abs(weight - LONG_STEP.weight / 100) < 0.0005)?.from ?? 0) + 1_000;
  return events.filter(({ at }) => at >= from && at < from + 60_000).length;
};

/** Asserts that no RBAC permission was missing, and that the steps stayed within the API request budget. */
const expectApiRequestsWithinBudget = (
  { claims, stack }: SuiteContext,
  user: string,
  held: readonly WeightSpan[],
): void => {
  const events = readAuditEvents(stack.auditLog, user);
  const forbiddenRequests = events.filter(({ status }) => status === 403).map(({ verb, uri }) => `${verb} ${uri}`);
  claims.claim(
    'with the Role that `plan` printed, no API request is forbidden',
    forbiddenRequests.length === 0 && events.length > 0,
    forbiddenRequests,
  );
  const rate = countApiRequestsInOneMinute(events, held);
  claims.claim(
    `at most ${MAX_API_REQUESTS_PER_MINUTE} API requests a minute during a step`,
    rate > 0 && rate <= MAX_API_REQUESTS_PER_MINUTE,
    rate,
  );
};

/** Traefik splits by weighted round-robin, so clients see each weight exactly, even while the canary scales up. */
const expectTrueObservedShares = ({ claims }: SuiteContext, { result }: ActionRun): void => {
  const shares = getArrayAtPath(result, 'steps').map((step) => getNumberAtPath(step, 'observedShare'));
  claims.claim(
    'each observed share is within 2 points of its weight, or was not measured',
    shares.some((share) => share > 0) &&
      WEIGHTS.every((weight, index) => !(Math.abs((shares[index] ?? weight) - weight) > 2)),
    shares,
  );
};

const runGoodRelease = async (context: SuiteContext, namespace: string): Promise<void> => {
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];
  const image = buildImageRef('checkout', '2.0');

  const opened = await openCase(context, { namespace, objects, rps: 200 });
  const { weights: _weights, interval, ...shortInputs } = buildShortReleaseInputs(opened.shop, image, 'checkout');
  const inputs = {
    ...shortInputs,
    metrics: `${HTTP_METRICS}${buildPresetMetricsInput('traefik')}`,
    steps: JSON.stringify(WEIGHTS.map((weight) => (weight === LONG_STEP.weight ? LONG_STEP : { weight, interval }))),
    // A trickle would shorten the long step, whose API requests are counted for a whole minute.
    trickle: 'false',
    route: 'httproute/checkout',
  };
  const shop = await grantPlannedRole(context, opened, inputs);
  const inputsWithRole = { ...inputs, kubeconfig: shop.kubeconfig };
  const { run, held } = await runActionWatchingWeights(context, shop, inputsWithRole, route, 'checkout-canary');
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'promoted', 'completed', 0);
  const finalWeight = run.outputs['final-weight'];
  const steps = getArrayAtPath(run.result, 'steps').map((step) => getNumberAtPath(step, 'weight'));
  context.claims.claim(
    "the outputs report a final weight of 100, and every step's weight",
    finalWeight === '100' && steps.join() === WEIGHTS.join(),
    {
      final: finalWeight,
      steps,
    },
  );
  expectNoLostRequests(context, report);
  expectTrafficSplits(
    context,
    held,
    opened.traffic.answers,
    '2.0',
    WEIGHTS.map((weight) => weight / 100),
  );
  expectTrueObservedShares(context, run);
  expectApiRequestsWithinBudget(context, shop.user, held);
  expectTraefikPresetResults(context, run, opened.traffic.answers);
  await expectStablePromoted(context, opened, 'checkout', image);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

export const goodSuite: E2eSuite = {
  name: 'good',
  title:
    'a good release under load loses no requests, needs only the Role that `plan` prints, and leaves no objects behind',
  runsAlone: false,
  releases: 2,
  run: async (context) => {
    for (let attempt = 1; attempt <= (context.full ? 5 : 1); attempt += 1)
      await runGoodRelease(context, `good-${attempt}`);
  },
};
